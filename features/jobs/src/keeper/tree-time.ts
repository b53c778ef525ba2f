// Skipped time for a job with a parent or children. The whole tree skips together, when all its jobs
// have nothing to do, and only up to its earliest deadline. So deadlines keep their order across jobs.
// A job that no worker takes, or that runs until it is cancelled, holds the others back only for a while.

import { type Clock, sleep } from '@myelin/base'
import { isEnd } from '../backend.ts'
import { skippedWaitMs, treeLookMs, treeStallMs } from '../limits.ts'
import { limitRemark } from '../steps/step-calls.ts'
import type { JobEntry } from './job-entry.ts'

export interface TreeStore {
  readonly clock: Clock
  find(id: string): JobEntry | undefined | Promise<JobEntry | undefined>
  /** How long all jobs must stay as they are, because another agent may be skipping their time. */
  readonly settleMs: number
  /** Resolves with false if the job is no longer as it was. */
  skip(job: JobEntry, skippedMs: number): boolean | Promise<boolean>
}

/** Resolves with the id of the root, or with undefined if that has ended. */
export async function skipTreeTime(store: TreeStore, id: string): Promise<string | undefined> {
  const root = await rootOf(store, id)
  if (root === undefined || isEnd(root.state)) return undefined
  const jobs = await idleTree(store, root)
  const delayed = jobs.filter(({ state }) => state === 'delayed')
  const dueMs = delayed.reduce((least, job) => Math.min(least, job.dueMs ?? Infinity), Infinity)
  const settleMs = jobs.some(({ state }) => state === 'waiting')
    ? treeStallMs.waiting
    : store.settleMs
  if (dueMs === Infinity || !(await staysUnchanged(store, jobs, settleMs))) return root.id
  const skippedMs = dueMs - Math.floor(store.clock.wallMs())
  // Those that wake come last, because their runs change the others.
  const ordered = delayed.toSorted((a, b) => Number(a.dueMs === dueMs) - Number(b.dueMs === dueMs))
  if (skippedMs > 0) for (const job of ordered) if (!(await store.skip(job, skippedMs))) break
  return root.id
}

export function isUnchanged(job: JobEntry | undefined, seen: JobEntry): job is JobEntry {
  return (
    job?.state === seen.state &&
    job.fence === seen.fence &&
    job.dueMs === seen.dueMs &&
    job.journal?.length === seen.journal?.length
  )
}

/** The child of a schedule is a root. */
export function parentOf({ journal }: JobEntry): string | undefined {
  return journal?.parent?.depth ? journal.parent.id : undefined
}

async function rootOf(store: TreeStore, id: string): Promise<JobEntry | undefined> {
  const job = await store.find(id)
  const parentId = job && parentOf(job)
  const root = parentId === undefined ? undefined : await rootOf(store, parentId)
  return root === undefined || isEnd(root.state) ? job : root
}

async function staysUnchanged(
  store: TreeStore,
  jobs: readonly JobEntry[],
  spanMs: number,
): Promise<boolean> {
  for (let passedMs = 0; passedMs < spanMs; ) {
    const pauseMs = Math.min(Math.max(passedMs, treeLookMs.first), treeLookMs.max)
    await sleep(store.clock, pauseMs)
    passedMs += pauseMs
    const same = await Promise.all(
      jobs.map(async (job) => isUnchanged(await store.find(job.id), job)),
    )
    if (same.includes(false)) return false
  }
  return true
}

/** Copies of its jobs. It is empty while one of them has begun to run or to wait for a message only recently. */
async function idleTree(store: TreeStore, root: JobEntry): Promise<readonly JobEntry[]> {
  const jobs = [{ ...root }]
  for (const { state, journal, error, startedMs = 0 } of jobs) {
    const ageMs = store.clock.wallMs() - startedMs
    const mayGetMessage = journal?.sleep?.messages.length && ageMs < skippedWaitMs
    const isBusy = state === 'running' ? ageMs < treeStallMs.running : isEnd(state)
    if (isBusy || mayGetMessage || error?.startsWith(limitRemark)) return []
    const children = await Promise.all((journal?.children ?? []).map(({ id }) => store.find(id)))
    if (children.includes(undefined)) return []
    jobs.push(...(children as JobEntry[]).map((child) => ({ ...child })))
  }
  return jobs
}
