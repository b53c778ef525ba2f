// A pool of record buffers that sessions share. A session holds one only while frames wait in it or
// a record arrives in pieces, so an idle session has none. The pool keeps as many buffers as were
// needed at the same time lately: it grows with use, and gives up what nothing has taken for some
// seconds. Its size and its hit rate are metrics.

import { type Clock, choreClock, type Timer } from '@myelin/base'
import { recordBuffersKeptMax, recordBuffersReviewMs } from '../limits.ts'
import { sealedRecordBytesMax } from './record-cipher.ts'

/** A pool of buffers for records. */
export class RecordBuffers {
  readonly #free: Uint8Array[] = []
  readonly #clock: Clock | undefined
  /** The fewest free buffers since the last review, which are those that nothing needed. */
  #unused = 0
  #keptMax = recordBuffersKeptMax
  #timer: Timer | undefined
  hits = 0
  misses = 0

  /** Without a clock, the pool keeps what it has until `tighten`. */
  constructor(clock?: Clock) {
    this.#clock = clock && choreClock(clock)
  }

  /** The bytes of the buffers that are kept for reuse. */
  get keptBytes(): number {
    return this.#free.length * sealedRecordBytesMax
  }

  /** Returns a buffer for one record, encrypted or not. Its content is undefined. */
  take(): Uint8Array {
    const buffer = this.#free.pop()
    if (buffer === undefined) {
      this.misses += 1
      return new Uint8Array(sealedRecordBytesMax)
    }
    this.hits += 1
    if (this.#free.length < this.#unused) this.#unused = this.#free.length
    return buffer
  }

  /**
   * Returns a buffer to the pool. The caller must not use it any more. Plaintext in it is not
   * wiped, but overwritten by the next user.
   */
  give(buffer: Uint8Array): void {
    if (this.#free.length >= this.#keptMax) return
    this.#free.push(buffer)
    if (this.#timer === undefined) this.#reviewLater()
  }

  /** While memory is short, the pool keeps only `keptMax` buffers. Without a number, as usual. */
  tighten(keptMax: number = recordBuffersKeptMax): void {
    this.#keptMax = Math.min(keptMax, recordBuffersKeptMax)
    this.#keep(this.#keptMax)
  }

  #reviewLater(): void {
    this.#timer = this.#clock?.setTimer(recordBuffersReviewMs, () => {
      this.#timer = undefined
      this.#keep(this.#free.length - this.#unused)
      this.#unused = this.#free.length
      if (this.#free.length > 0) this.#reviewLater()
    })
  }

  #keep(count: number): void {
    if (this.#free.length > count) this.#free.length = count
    this.#unused = Math.min(this.#unused, this.#free.length)
  }
}
