// The updates of one round, from their arrival until they are combined. Large ones wait on disk, because a worker that
// fails halfway, or whose last piece is NaN, must leave nothing in the mean.

import type { AgentId } from '@myelin/identity'
import { modelSmallBytesMax } from '../limits.ts'
import type { SentUpdate } from '../rounds/events.ts'
import { ArrivingFile } from '../transfer/arriving-file.ts'
import type { UnnamedFiles } from '../transfer/unnamed-file.ts'
import { isMetric } from './metric-means.ts'
import type { CountedUpdate } from './model-arithmetic.ts'
import type { Figures } from './site-figures.ts'

interface Accepted {
  readonly file: ArrivingFile
  /** The SHA-256 of the file. For one that came in a stream, it is the word of its worker. */
  readonly commitment: Uint8Array
  readonly examples: number
  readonly loss: number | undefined
  readonly metrics: Readonly<Record<string, number>>
}

export interface WorkerUpdate extends CountedUpdate {
  /** Missing for the mean of a masked sum. */
  readonly worker?: AgentId
  readonly loss?: number | undefined
}

export class RoundUpdates implements AsyncDisposable {
  readonly #disk: UnnamedFiles
  readonly #accepted = new Map<AgentId, Accepted>()

  constructor(disk: UnnamedFiles) {
    this.#disk = disk
  }

  /** In an order that does not depend on who was fastest, so that a round gives the same weights again. */
  get counted(): WorkerUpdate[] {
    return this.#inOrder().map(({ file, worker, examples, loss }) => {
      return { update: file.stored, worker, examples, loss }
    })
  }

  get sent(): SentUpdate[] {
    return this.#inOrder().map(({ worker, commitment }) => ({ worker, commitment }))
  }

  get sites(): ReadonlyMap<AgentId, Figures> {
    const all = this.#inOrder().map(({ worker, examples, loss, metrics }) => {
      return [worker, { trained: { examples, ...(isMetric(loss) && { loss }), metrics } }] as const
    })
    return new Map(all)
  }

  /** The mean by examples of the losses that there are. */
  get loss(): number | undefined {
    const known = this.#inOrder().filter(({ loss }) => isMetric(loss))
    const examples = known.reduce((sum, one) => sum + one.examples, 0)
    const sum = known.reduce((total, one) => total + one.examples * one.loss!, 0)
    return known.length === 0 ? undefined : sum / examples
  }

  diskFor(bytes: number): UnnamedFiles | undefined {
    return bytes > modelSmallBytesMax ? this.#disk : undefined
  }

  /** For an update that has come in messages. The caller disposes of it. */
  async fileOf(data: Uint8Array): Promise<ArrivingFile> {
    const file = new ArrivingFile('', data.length, this.diskFor(data.length))
    try {
      await file.append(data)
      return file
    } catch (error) {
      await file[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Takes over the file. */
  add(worker: AgentId, accepted: Accepted): void {
    this.#accepted.set(worker, accepted)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#accepted.values().map(({ file }) => file[Symbol.asyncDispose]()))
  }

  #inOrder(): (Accepted & { readonly worker: AgentId })[] {
    const workers = [...this.#accepted.keys()].sort()
    return workers.map((worker) => ({ worker, ...this.#accepted.get(worker)! }))
  }
}
