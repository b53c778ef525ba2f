// The line between a coordinator and its sites, in virtual time.

import { emptyBytes, silentLogger, utf8Decode } from '@myelin/base'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import type { TaskAssignment } from '@myelin/wire'
import {
  encodeJson,
  encodePresence,
  type Presence,
  protocolVersion,
  taskKinds,
} from '../../../src/tables/training/protocol.ts'
import type { RosterParts } from '../../../src/tables/training/site-roster.ts'
import type { SumsParts } from '../../../src/tables/training/site-sums.ts'
import { ScriptedWorkers } from '../../scripted-workers.ts'

export type Answer = (site: string, task: TaskAssignment) => Uint8Array | Promise<Uint8Array>

interface Behaviour extends Partial<Presence> {
  readonly columns?: readonly string[]
  readonly isStalled?: boolean
  readonly fault?: string
}

/** The letters of `names` are the sites. While one is in `present`, it asks for a task and reports progress every second. */
export function siteLine(names: string, answer: Answer) {
  const [clock, notes, failures] = [new VirtualClock(0), [] as string[], [] as string[]]
  const present = new Map<string, Behaviour>(Array.from(names, (name) => [name, {}]))
  const workers = new ScriptedWorkers()
  const working = new Set<string>()
  const ask = (site: string, action: string, body = emptyBytes) =>
    workers.call(site, 'coordination', { action, body })
  const register = (site: string, more = present.get(site)) => {
    const { version = protocolVersion, name = site, run = '' } = more ?? {}
    return ask(site, 'register', encodePresence({ version, name, run }))
  }
  const resultOf = (site: string, task: TaskAssignment) =>
    task.kind === taskKinds.columns
      ? encodeJson({ columns: present.get(site)?.columns ?? ['x', 'y'] })
      : answer(site, task)
  const work = async (site: string) => {
    let next = await ask(site, 'request-task').catch(() => register(site))
    while (present.has(site)) {
      const task = next as TaskAssignment | undefined
      if (task?.kind === 'failed') failures.push(utf8Decode(task.body) ?? '')
      if (task === undefined || task.taskId === 'end') next = await ask(site, 'request-task')
      else next = await ask(site, 'report-task', await resultOf(site, task))
    }
  }
  const pass = async (site: string) => {
    const { isStalled, fault } = present.get(site) ?? {}
    if (!present.has(site)) return workers.lose(site)
    const status = fault === undefined ? { state: 'busy' } : { state: 'failed', detail: fault }
    if (!isStalled) await workers.call(site, 'status-update', status)
    if (working.has(site)) return void (await ask(site, 'still-working'))
    working.add(site)
    await work(site).finally(() => working.delete(site))
  }
  /** Lets time pass until the work has ended. */
  const run = async <Value>(ending: Promise<Value>): Promise<Value> => {
    const ended = Promise.allSettled([ending])
    for (let seconds = 0; seconds < 600; seconds += 1) {
      for (const site of names) pass(site).catch(() => {})
      await clock.advance(1000)
      if (await Promise.race([ended, undefined])) return await ending
    }
    throw new Error('the work has no end')
  }
  const parts: Omit<RosterParts, 'wanted' | 'isPrivate'> & Pick<SumsParts, 'random'> = {
    agent: workers.agent,
    clock,
    logger: silentLogger,
    signal: new AbortController().signal,
    random: new SeededRandom('sites'),
    patienceMs: 10_000,
    onNote: (note: string) => notes.push(note),
    tell() {},
  }
  return { parts, clock, notes, failures, present, register, run }
}
