// What a long history costs a newcomer, between two agents with homes: a board of 100 tasks, on which
// thousands have come and gone.

import { execFile } from 'node:child_process'
import { copyFileSync, cpSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { releasedTree } from '../../faults/storm/released.ts'
import type { Contest } from '../harness.ts'
import { temporaryFolder } from '../peers/temporary.ts'
import { type Library, liveTasks } from './libraries.ts'

/** Runs newcomer.mjs with some version of Myelin. Resolves with the numbers that it prints. */
type Program = (...words: string[]) => Promise<readonly number[]>

const release = '4a23c4cd'
const script = join(import.meta.dirname, 'newcomer.mjs')
const tree = programOf(['--conditions=@myelin/source', script])

export interface HistoryOptions {
  readonly others: readonly Library[]
  readonly isQuick: boolean
  readonly only: string
}

export async function* historyContests(options: HistoryOptions): AsyncGenerator<Contest> {
  const { isQuick, only } = options
  const tasks = isQuick ? 300 : 10_000
  if (cleanedTitle(tasks).includes(only) || cleanedTitle(10 * tasks).includes(only))
    yield* cleanedContests(tasks, options)
  const title = `an uncleaned history of ${tasks.toLocaleString('en-US')} changes`
  if (title.includes(only)) yield await uncleanedContest(title, (tasks + liveTasks) / 2, options)
}

function cleanedTitle(tasks: number): string {
  return `after ${tasks.toLocaleString('en-US')} tasks and a clean`
}

async function* cleanedContests(
  tasks: number,
  { others }: HistoryOptions,
): AsyncGenerator<Contest> {
  let smaller: (() => Promise<readonly number[]>) | undefined
  for (const count of [tasks, 10 * tasks]) {
    const home = await filledHome(tree, count)
    await tree('clean', home)
    const sample = async () => {
      const [bytes = Number.NaN] = await tree('join', copyOf(home))
      const [cleaningMs = Number.NaN] = await tree('clean', copyOf(home))
      return [bytes, cleaningMs, bytesOnDisk(home)]
    }
    const title = cleanedTitle(count)
    const peer = `${tasks.toLocaleString('en-US')} tasks`
    const goals = [smaller ? { peer, atMost: 1.5 } : { atMost: 100_000 }]
    const saved = smaller
      ? []
      : others.map(({ name, board }) => [name, board(count).saved] as const)
    yield {
      title,
      isCold: true,
      metrics: [
        { metric: `fetched by a newcomer ${title}`, unit: 'bytes', goals },
        { metric: `cleaning again ${title}`, unit: 'ms' },
        { metric: `on disk ${title}`, unit: 'bytes' },
      ],
      contenders: [
        { name: 'myelin', sample },
        ...(smaller ? [{ name: peer, sample: smaller }] : []),
        ...saved.map(([name, { length }]) => ({ name, sample: async () => [length] })),
      ],
    }
    smaller = sample
  }
}

async function uncleanedContest(
  title: string,
  tasks: number,
  { others, isQuick }: HistoryOptions,
): Promise<Contest> {
  const programs = new Map([['myelin', tree]])
  if (!isQuick) programs.set(release, await releasedProgram())
  const contenders = []
  for (const [name, program] of programs) {
    const home = await filledHome(program, tasks)
    contenders.push({ name, sample: async () => (await program('join', copyOf(home))).slice(1) })
  }
  for (const { name, board } of others) {
    const { load } = board(tasks)
    const sample = async () => {
      const before = process.cpuUsage()
      if (load() !== liveTasks) throw new Error(`${name} has lost tasks`)
      const { user, system } = process.cpuUsage(before)
      return [(user + system) / 1000]
    }
    contenders.push({ name, sample })
  }
  const goals = [{ peer: release, atMost: 0.25 }]
  const metrics = [{ metric: `processor time of syncing ${title}`, unit: 'ms', goals }]
  return { title, metrics, contenders, isCold: true }
}

async function filledHome(program: Program, tasks: number): Promise<string> {
  const home = join(temporaryFolder(), 'home')
  await program('fill', home, String(tasks))
  return home
}

function bytesOnDisk(home: string): number {
  const folder = join(home, 'vaults')
  return readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)
}

function copyOf(home: string): string {
  const copy = join(temporaryFolder(), 'home')
  cpSync(home, copy, { recursive: true })
  return copy
}

async function releasedProgram(): Promise<Program> {
  const folder = await releasedTree(release)
  if (folder === undefined) throw new Error(`this clone lacks ${release}; fetch its whole history`)
  // Inside the tree, the name `myelin` refers to its sources.
  const copy = join(folder, 'newcomer.mjs')
  copyFileSync(script, copy)
  return programOf(['--conditions=@myelin/source', copy])
}

function programOf(start: readonly string[]): Program {
  return async (...words) => {
    const { stdout } = await promisify(execFile)(process.execPath, [...start, ...words])
    return JSON.parse(stdout || '[]')
  }
}
