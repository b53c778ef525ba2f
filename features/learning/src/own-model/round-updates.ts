// The updates of one round, from their arrival until they are combined. Large ones wait on disk, because a worker that
// fails halfway, or whose last piece is NaN, must leave nothing in the mean.

import type { AgentId } from '@myelin/identity'
import { metricValueMax, modelSmallBytesMax } from '../limits.ts'
import type { CountedUpdate } from './model-arithmetic.ts'
import { ArrivingFile } from './transfer/arriving-file.ts'
import type { UnnamedFiles } from './transfer/unnamed-file.ts'

interface Accepted {
  readonly file: ArrivingFile
  readonly examples: number
  readonly loss: number | undefined
}

export class RoundUpdates implements AsyncDisposable {
  readonly #disk: UnnamedFiles
  readonly #accepted = new Map<AgentId, Accepted>()

  constructor(disk: UnnamedFiles) {
    this.#disk = disk
  }

  /** In an order that does not depend on who was fastest, so that a round gives the same weights again. */
  get counted(): CountedUpdate[] {
    return this.#inOrder().map(({ file, examples }) => ({ update: file.stored, examples }))
  }

  /** The mean by examples of the losses that there are. */
  get loss(): number | undefined {
    const known = this.#inOrder().filter(
      ({ loss = Number.NaN }) => Math.abs(loss) <= metricValueMax,
    )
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

  #inOrder(): Accepted[] {
    return [...this.#accepted.keys()].sort().map((worker) => this.#accepted.get(worker)!)
  }
}
