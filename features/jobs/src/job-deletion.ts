// Deletes one job, whose state may change meanwhile.

import { hasCode, jobError } from './errors.ts'
import type { JobParts } from './job-parts.ts'
import type { WaitOptions } from './options.ts'

/** Throws `JOB_CONFLICT` for a job that runs. */
export async function deleteJob(
  { id, backend, retrier }: JobParts,
  options: WaitOptions,
): Promise<void> {
  const status = () => retrier.call(backend, () => backend.status(id), options)
  let { state } = await status()
  while (state !== 'running') {
    if ((await retrier.call(backend, () => backend.delete([{ id, state }]), options)) > 0) return
    // The job has changed its state meanwhile, or the answer to its deletion was lost.
    const now = await status().catch((error: unknown) => {
      if (!hasCode(error, 'JOB_UNKNOWN')) throw error
    })
    if (now === undefined) return
    if (now.state === state)
      throw jobError('JOB_CONFLICT', `the job ${id} keeps changing; cancel it first`)
    state = now.state
  }
  throw jobError('JOB_CONFLICT', `the job ${id} is running; cancel it first`)
}
