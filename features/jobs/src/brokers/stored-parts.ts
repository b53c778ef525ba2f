// The parts of a job in a broker. Each report is one batch, under the fence of its attempt and a number,
// so what a stale attempt writes is never in the way. Only the record says which batches count.

import { RecentMap } from '@myelin/base'
import { jobError } from '../errors.ts'
import { batchLength } from '../job-rules.ts'
import { batchBytes } from '../limits.ts'
import { decodeField, encodeField, record, whole } from '../rpc/fields.ts'
import { partsField } from '../rpc/records.ts'
import type { JobRecord, Stretch } from './job-record.ts'
import { pageBatchesMax } from './limits.ts'
import type { Fetch } from './stored-journal.ts'

interface Batch {
  readonly index: number
  readonly parts: readonly Uint8Array[]
}

const batchField = record<Batch>({ index: whole(), parts: partsField })

export const batchKey = (fence: number, number: number): string => `parts-${fence}-${number}`
export const encodeBatch = (batch: Batch): Uint8Array => encodeField(batchField, batch)

export class StoredParts {
  /** The numbers of the batches at which readers will go on, so that they need not search. */
  readonly #next = new RecentMap<string, number>(4096)

  /** At least one part, if the job has any from the index on. */
  async read(job: JobRecord, index: number, fetch: Fetch): Promise<readonly Uint8Array[]> {
    const { entry, stretches } = job
    const at = stretches.findLastIndex((one) => one.index <= index)
    const stretch = stretches[at]
    if (stretch === undefined || index >= entry.parts) return []
    const placeOf = (part: number) => `${job.group} ${stretch.fence} ${part}`
    const batches = async (first: number, length: number) => {
      const keys = Array.from({ length }, (_, i) => batchKey(stretch.fence, first + i))
      return (await fetch(keys)).map((value) => decodeField(batchField, value) ?? broken(job))
    }
    const first = this.#next.peek(placeOf(index)) ?? (await search(stretch, index, batches))
    const fitting = Math.ceil((batchBytes * stretch.batches) / entry.partBytes)
    const found = await batches(first, Math.min(stretch.batches - first, fitting, pageBatchesMax))
    const start = found[0]?.index ?? broken(job)
    const all = found.flatMap(({ parts }) => parts)
    const rest = all.slice(index - start, (stretches[at + 1]?.index ?? entry.parts) - start)
    if (start > index || rest.length === 0) broken(job)
    const parts = rest.slice(0, batchLength(rest))
    const end = index + parts.length
    const next = end === start + all.length ? found.length : found.findLastIndex(by(end))
    this.#next.take(placeOf(end), () => first + next)
    return parts
  }
}

const by = (index: number) => (batch: Batch) => batch.index <= index

/** The number of the batch that has the part. */
async function search(
  stretch: Stretch,
  index: number,
  batches: (first: number, length: number) => Promise<readonly Batch[]>,
): Promise<number> {
  let [low, high] = [0, index === stretch.index ? 0 : stretch.batches - 1]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if ((await batches(middle, 1)).some(by(index))) low = middle
    else high = middle - 1
  }
  return low
}

function broken({ entry }: JobRecord): never {
  throw jobError('JOB_PROTOCOL', `the stored parts of the job ${entry.id} do not fit its record`)
}
