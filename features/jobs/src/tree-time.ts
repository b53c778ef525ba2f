// Skipped time for a job with a parent or children. The whole tree skips together, when all its jobs
// have nothing to do, and only up to its earliest deadline. So deadlines keep their order across jobs.

import { isEnd } from './backend.ts'
import type { JobEntry } from './keeper/job-entry.ts'
import { skippedWaitMs } from './limits.ts'
import { limitRemark } from './steps/step-calls.ts'

export interface TreeStore {
  nowMs(): number
  find(id: string): JobEntry | undefined | Promise<JobEntry | undefined>
  /** Resolves with false if another agent may be skipping the time of these jobs. */
  isSettled?(jobs: readonly JobEntry[]): Promise<boolean>
  /** Resolves with false if the job is no longer as it was. */
  skip(job: JobEntry, skippedMs: number): boolean | Promise<boolean>
}

/** Resolves with the id of the root, or with undefined if that has ended. */
export async function skipTreeTime(store: TreeStore, id: string): Promise<string | undefined> {
  const root = await rootOf(store, id)
  if (root === undefined || isEnd(root.state)) return undefined
  const jobs = await idleTree(store, root)
  const dueMs = jobs.reduce((least, job) => Math.min(least, job.dueMs ?? Infinity), Infinity)
  if (dueMs === Infinity || (await store.isSettled?.(jobs)) === false) return root.id
  const skippedMs = dueMs - store.nowMs()
  // Those that wake come last, because their runs change the others.
  const ordered = jobs.toSorted((a, b) => Number(a.dueMs === dueMs) - Number(b.dueMs === dueMs))
  if (skippedMs > 0) for (const job of ordered) if (!(await store.skip(job, skippedMs))) break
  return root.id
}

export function isUnchanged(job: JobEntry | undefined, seen: JobEntry): job is JobEntry {
  return (
    job?.state === 'delayed' &&
    job.fence === seen.fence &&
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

/** It is empty unless each job waits only for time, for a child, or for a message that has not come. */
async function idleTree(store: TreeStore, root: JobEntry): Promise<readonly JobEntry[]> {
  const jobs = [root]
  for (const { state, journal, error, startedMs = 0 } of jobs) {
    const mayGetMessage =
      journal?.sleep?.messages.length && store.nowMs() - startedMs < skippedWaitMs
    if (state !== 'delayed' || mayGetMessage || error?.startsWith(limitRemark)) return []
    const children = await Promise.all((journal?.children ?? []).map(({ id }) => store.find(id)))
    if (children.includes(undefined)) return []
    jobs.push(...(children as JobEntry[]))
  }
  return jobs
}
