// The backlog of each queue and the rate at which its jobs get done, for as long as a page looks at them.

import type { Location, ShownQueue } from './locations.ts'

export interface Sample {
  readonly atMs: number
  readonly queues: ReadonlyMap<string, QueueSample>
}

interface QueueSample {
  readonly waiting: number
  readonly done: number | undefined
  /** Jobs a second. Undefined for a queue that is not shown. */
  readonly rate: number | undefined
}

const everyMs = 5000
/** A page that is open takes a sample at least this often. */
const gapMs = 4 * everyMs
const samplesMax = 120
const windowMs = 60_000
const windowMsMin = 1000
/** Fewer ends than these do not tell since when a queue is busy. */
const fewEnds = 20
const listLengths = [fewEnds, 200]

export class QueueHistory {
  samples: readonly Sample[] = []
  #sampling: Promise<void> | undefined

  /** The rate is measured for the queues that `shown` names. */
  async sample(location: Location, look: Look): Promise<void> {
    if (look.nowMs - (this.samples.at(-1)?.atMs ?? -Infinity) < everyMs) return
    this.#sampling ??= this.#sample(location, look).finally(() => {
      this.#sampling = undefined
    })
    await this.#sampling
  }

  async #sample(location: Location, { queues, shown, nowMs }: Look): Promise<void> {
    const recent = this.samples.filter(({ atMs }) => atMs > nowMs - samplesMax * everyMs)
    const last = recent.at(-1)
    const sampling = queues.map(
      async ({ queue, waiting, done }): Promise<[string, QueueSample]> => {
        if (done === undefined || !shown.has(queue))
          return [queue, { waiting, done, rate: undefined }]
        const before =
          last && nowMs - last.atMs <= windowMs ? last.queues.get(queue)?.done : undefined
        const growth = (1000 * (done - (before ?? done))) / (nowMs - (last?.atMs ?? 0))
        // Old jobs expire, so the count can grow less than jobs end. A list misses old jobs that end late.
        const rate = Math.max(growth, done === 0 ? 0 : await listedRate(location, queue, nowMs))
        return [queue, { waiting, done, rate: Number(rate.toPrecision(2)) }]
      },
    )
    this.samples = [...recent, { atMs: nowMs, queues: new Map(await Promise.all(sampling)) }]
  }
}

/** Adds a point without values wherever samples are missing, so that a chart draws no line there. */
export function withGaps(
  samples: readonly Sample[],
): readonly (Pick<Sample, 'atMs'> & Partial<Sample>)[] {
  return samples.flatMap((sample, index) => {
    const { atMs } = samples[index - 1] ?? sample
    return sample.atMs - atMs > gapMs ? [{ atMs: atMs + everyMs }, sample] : [sample]
  })
}

interface Look {
  readonly queues: readonly ShownQueue[]
  readonly shown: ReadonlySet<string>
  readonly nowMs: number
}

async function listedRate(location: Location, queue: string, nowMs: number): Promise<number> {
  let ends: number[] = []
  for (const limit of listLengths) {
    const jobs = await location.list({ queue, state: 'done', limit })
    ends = jobs.flatMap(({ endedMs = 0 }) => (endedMs > nowMs - windowMs ? [endedMs] : []))
    if (ends.length < limit) break
  }
  if (ends.length < fewEnds) return (1000 * ends.length) / windowMs
  return (1000 * ends.length) / Math.max(windowMsMin, nowMs - Math.min(...ends))
}
