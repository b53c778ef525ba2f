// Cancels or retries many jobs, with the calls that every backend has.

import { isEnd, type JobState, type JobStatus } from '../backend.ts'
import { hasCode } from '../errors.ts'
import { listedMax } from '../limits.ts'
import type { ListOptions } from '../options.ts'
import type { Jobs } from './agent-jobs.ts'

type Step = 'cancel' | 'retry'

/** Jobs change their states meanwhile, so a further pass finds those that the last has missed. */
const cancelPassesMax = 5

/** Resolves with the number of jobs that it has changed. */
export async function changeAll(jobs: Jobs, step: Step, options: ListOptions): Promise<number> {
  // A job that cleans up is still there in the next pass.
  const seen = new Set<string>()
  if (step === 'retry') return await changeState(jobs, step, { ...options, state: 'dead' }, seen)
  let changed = 0
  for (let pass = 0, before = -1; pass < cancelPassesMax && changed > before; pass += 1) {
    before = changed
    // The running ones come last, or waiting ones would take their slots.
    for (const state of ['delayed', 'waiting', 'running'] satisfies JobState[])
      changed += await changeState(jobs, step, { ...options, state }, seen)
  }
  return changed
}

async function changeState(
  jobs: Jobs,
  step: Step,
  filter: ListOptions,
  seen: Set<string>,
): Promise<number> {
  const { at, timeoutMs, signal } = filter
  const change = async ({ id, parent }: JobStatus) => {
    if (seen.has(id)) return false
    const { backend, retrier } = await jobs.partsOf(id, { at })
    try {
      // Its parent has gone on without it, or starts it again in a retry of its own.
      if (step === 'retry' && parent !== undefined) {
        const { schedule } = await retrier.call(backend, () => backend.status(parent), {
          timeoutMs,
        })
        if (schedule === undefined) return false
      }
      const { state } = await retrier.call(backend, () => backend[step](id), { timeoutMs })
      if (step === 'cancel' && !isEnd(state)) seen.add(id)
      return step === 'retry' || (state !== 'done' && state !== 'dead')
    } catch (error) {
      if (hasCode(error, 'JOB_UNKNOWN')) return false
      throw error
    }
  }
  let changed = 0
  for (let page = await jobs.list({ ...filter, limit: listedMax }); page.length > 0; ) {
    signal?.throwIfAborted()
    // The last job of this page may expire soon after its change.
    const before = page.length < listedMax ? undefined : page.at(-1)?.id
    const next =
      before === undefined ? [] : await jobs.list({ ...filter, before, limit: listedMax })
    changed += (await Promise.all(page.map(change))).filter(Boolean).length
    page = next
  }
  return changed
}
