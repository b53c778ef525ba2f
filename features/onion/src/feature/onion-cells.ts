// Cells in a stream of a session: each is written after its delay, in order.

import { atEndOfTurn, type Clock, concatBytes, type Random, sleep } from '@myelin/base'
import type { TunnelBase } from '@myelin/fabric'
import { DelayLine } from '../delay-line.ts'
import { padCell } from '../layer.ts'

export interface CellWriterParts {
  readonly stream: TunnelBase
  readonly clock: Clock
  readonly random: Random
  /** The mean time for which cells are held back. */
  readonly delayMs: number
}

/** Cells that may wait before the other side is held up. */
const waitingMax = 64
/** So many fill about one record. */
const gatheredMax = 31

export class CellWriter {
  readonly #parts: CellWriterParts
  readonly #delays: DelayLine
  #last: Promise<void> = Promise.resolve()
  #waiting = 0
  /** The cells of this turn. One by one, each would get a record and packets of its own. */
  readonly #gathered: Uint8Array[] = []
  #hasRoom = true
  #failure: { readonly error: unknown } | undefined

  constructor(parts: CellWriterParts) {
    this.#parts = parts
    this.#delays = new DelayLine(parts.delayMs, parts.random)
  }

  /** Resolves when there is room for more. Rejects when the stream has ended. */
  async write(cell: Uint8Array): Promise<void> {
    const { stream, clock, random, delayMs } = this.#parts
    const padded = padCell(cell, random)
    if (delayMs === 0) return await this.#gather(padded)
    const waitMs = this.#delays.next(clock.monotonicMs())
    const leaving = sleep(clock, waitMs)
    this.#waiting += 1
    this.#last = Promise.all([this.#last, leaving]).then(async () => {
      // A cell counts until the stream has room again, so a side that does not read holds up the other.
      if (!stream.write(padded)) await stream.drained()
      this.#waiting -= 1
    })
    // The failure is reported with the next cell, or by the stream.
    this.#last.catch(() => {})
    if (this.#waiting >= waitingMax) await this.#last
  }

  /** Ends the stream behind the cells that are still held back. */
  finish(): void {
    this.#flush()
    this.#last.then(() => this.#parts.stream.finish()).catch(() => {})
  }

  async #gather(cell: Uint8Array): Promise<void> {
    const { stream, clock } = this.#parts
    const count = this.#gathered.push(cell)
    if (count >= gatheredMax) this.#flush()
    else if (count === 1) atEndOfTurn(clock, () => this.#flush())
    if (this.#failure !== undefined) throw this.#failure.error
    if (this.#hasRoom) return
    await stream.drained()
    this.#hasRoom = true
  }

  #flush(): void {
    if (this.#gathered.length === 0) return
    try {
      this.#hasRoom = this.#parts.stream.write(concatBytes(...this.#gathered.splice(0)))
    } catch (error) {
      this.#failure = { error }
    }
  }
}
