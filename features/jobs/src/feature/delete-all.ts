// Deletes many jobs, with the calls that every backend has.

import { isEnd, type JobInState, type JobStatus, jobStates } from '../backend.ts'
import { hasCode } from '../errors.ts'
import type { ManagedBackend } from '../keeper/queue-operations.ts'
import { listedMax } from '../limits.ts'
import type { DeleteOptions } from '../options.ts'
import type { Retrier } from '../retrier.ts'

/** A deletion makes NATS list all jobs anew, so this many are found before any is deleted. */
const foundMax = 100_000
/** A broker deletes so many jobs well within the time limit of a call. */
const batchLength = 250

/** Resolves with the number of jobs that it has deleted. */
export async function deleteAll(
  backend: ManagedBackend,
  retrier: Retrier,
  options: DeleteOptions,
): Promise<number> {
  const { queue, olderThanMs = 0 } = options
  const beforeMs = olderThanMs === 0 ? Infinity : retrier.clock.wallMs() - olderThanMs
  const isOld = ({ endedMs, createdMs }: JobStatus) => (endedMs ?? createdMs) <= beforeMs
  const found: JobInState[] = []
  let deleted = 0
  const deleteFound = async () => {
    while (found.length > 0) {
      const batch = found.splice(-batchLength)
      deleted += await retrier.call(backend, () => backend.delete(batch), options)
    }
  }
  for (const state of options.state === undefined ? jobStates.filter(isEnd) : [options.state])
    for (let before: string | undefined; ; ) {
      const filter = { queue, state, before, limit: listedMax }
      const page: readonly JobStatus[] | undefined = await retrier
        .call(backend, () => backend.operations.list(filter), options)
        .catch((error: unknown) => {
          // The last job of the page before has gone, so the listing begins again.
          if (filter.before === undefined || !hasCode(error, 'JOB_UNKNOWN')) throw error
          return undefined
        })
      if (page === undefined || found.length >= foundMax) await deleteFound()
      for (const { id } of page?.filter(isOld) ?? []) found.push({ id, state })
      if (page !== undefined && page.length < listedMax) break
      before = page?.at(-1)?.id
    }
  await deleteFound()
  return deleted
}
