// What the files in a home say about its A2A server, which is a process beside the agent. They are
// only read, and without the SDK, which the agent may not have.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { Database, isLocked } from '@myelin/storage'
import { callerTokens } from './caller-tokens.ts'

/** `TaskState` of the protocol: submitted and working; input and authentication required. */
const [workingStates, waitingStates] = ['1, 2', '6, 8']

export function a2aHealth(home: string): HealthLine[] {
  return [...taskLines(join(home, 'a2a.sqlite')), ...tokenLines(home)]
}

function taskLines(path: string): HealthLine[] {
  if (!existsSync(path)) return []
  const check = 'server'
  try {
    const { working, waiting, damaged } = countTasks(path)
    const isRunning = isLocked(path)
    const figures = { working_tasks: working, waiting_tasks: waiting, damaged_tasks: damaged }
    const tasks = `tasks: ${working} in work, ${waiting} waiting for their clients`
    const aside = damaged === 0 ? '' : `, ${damaged} set aside as damaged`
    const says = `the server is ${isRunning ? 'running' : 'not running'}; ${tasks}${aside}`
    if (isRunning || working + waiting === 0) return [{ check, state: 'ok', says, figures }]
    const mend = 'start it with the assistants and peers that it had: myelin a2a serve'
    return [{ check, state: 'warning', says, mend, figures }]
  } catch (error) {
    const says = `${path} cannot be read: ${describeError(error)}`
    const mend = 'check the disk and the permissions of the file; a backup has a copy of it'
    return [{ check, state: 'fault', says, mend }]
  }
}

function countTasks(path: string): Record<'working' | 'waiting' | 'damaged', number> {
  using database = Database.read(path)
  // A new file has no tables yet, and only a damaged task creates the second.
  const count = (table: string, condition: string) =>
    database.rows('SELECT 1 FROM sqlite_schema WHERE name = ?', [table]).length === 0
      ? 0
      : Number(database.rows(`SELECT count(*) FROM ${table} WHERE ${condition}`)[0]?.[0])
  return {
    working: count('task', `state IN (${workingStates})`),
    waiting: count('task', `state IN (${waitingStates})`),
    damaged: count('damaged_task', 'true'),
  }
}

function tokenLines(home: string): HealthLine[] {
  const check = 'tokens'
  try {
    const tokens = callerTokens(home).names()?.length
    if (tokens === undefined) return []
    return [{ check, state: 'ok', says: `clients with a token: ${tokens}`, figures: { tokens } }]
  } catch {
    const path = join(home, 'a2a-tokens.json')
    const says = `no client with a token gets in, because ${path} cannot be read`
    const mend =
      'check its permissions; if it is damaged, write {} into it, and give each client a new token: myelin a2a token NAME'
    return [{ check, state: 'fault', says, mend }]
  }
}
