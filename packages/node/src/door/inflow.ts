// What flows to a program on one channel, within the credit that the program gives. Frames that find
// no credit wait in order, and with them the sender of the message, but nothing else. Pure.

import { programGone } from './door-faults.ts'
import type { FrameParts } from './door-frame.ts'
import { doorCreditBytesMax } from './limits.ts'
import type { Permitted } from './narrowed-agent.ts'

/** Writes a frame and returns its length. */
export type WriteFrame = (parts: FrameParts) => number

interface Waiting {
  readonly parts: FrameParts
  readonly source: Permitted | undefined
  written(): void
  failed(reason: Error): void
}

export class Inflow {
  readonly #write: WriteFrame
  #credit: number
  #waiting: Waiting[] = []
  #room: PromiseWithResolvers<void> | undefined
  #isClosed = false

  constructor(credit: number, write: WriteFrame) {
    this.#credit = credit
    this.#write = write
  }

  /** Once it is closed, its number may belong to something else. */
  get isClosed(): boolean {
    return this.#isClosed
  }

  /**
   * Writes the frame if there is credit, and returns undefined then. Otherwise the promise resolves
   * when it is written, or rejects if the program leaves or loses the right to `source` before.
   */
  deliver(parts: FrameParts, source?: Permitted): Promise<void> | undefined {
    if (this.#isClosed) throw programGone()
    if (this.#credit > 0) {
      this.#credit -= this.#write(parts)
      return undefined
    }
    return new Promise((written, failed) => this.#waiting.push({ parts, source, written, failed }))
  }

  /** Resolves when there is credit, or the channel is closed. */
  room(): Promise<void> | undefined {
    if (this.#credit > 0 || this.#isClosed) return undefined
    this.#room ??= Promise.withResolvers()
    return this.#room.promise
  }

  /** Gives up the waiting frames to which the program has lost the right. */
  review(): void {
    this.#waiting = this.#waiting.filter(({ source, failed }) => {
      try {
        source?.check()
        return true
      } catch {
        failed(programGone())
        return false
      }
    })
  }

  /** Adds credit, in bytes. */
  grant(bytes: number): void {
    this.#credit = Math.min(this.#credit + bytes, doorCreditBytesMax)
    let taken = 0
    while (this.#credit > 0 && taken < this.#waiting.length) {
      const next = this.#waiting[taken++] as Waiting
      this.#credit -= this.#write(next.parts)
      next.written()
    }
    this.#waiting = this.#waiting.slice(taken)
    if (this.#credit > 0) this.#makeRoom()
  }

  close(): void {
    this.#isClosed = true
    const gone = programGone()
    for (const { failed } of this.#waiting.splice(0)) failed(gone)
    this.#makeRoom()
  }

  #makeRoom(): void {
    this.#room?.resolve()
    this.#room = undefined
  }
}
