// What flows to a program on one channel, within the credit that the program gives. Frames that find
// no credit wait in order, and with them the sender of the message, but nothing else. Pure.

import { programGone } from '../protocol/door-faults.ts'
import type { FrameParts } from '../protocol/door-frame.ts'
import { doorCreditBytesMax } from '../protocol/limits.ts'
import type { ArrivedMessage, Permitted } from './permitted.ts'

/** Writes a frame and returns its length. */
export type WriteFrame = (parts: FrameParts) => number

/** A frame, or what makes it when it is written. */
type Pending = FrameParts | (() => FrameParts)

type Source = Permitted & Partial<Pick<ArrivedMessage, 'isRequest' | 'input'>>

interface Waiting {
  readonly parts: Pending
  readonly source: Permitted | undefined
  written(): void
  failed(reason: Error): void
}

export class Inflow {
  readonly #write: WriteFrame
  #credit: number
  readonly #waiting = new Set<Waiting>()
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
   * when it is written, or rejects if the program leaves or loses the right to `source` before, or if
   * that is a request and is cancelled.
   */
  deliver(parts: Pending, source?: Source): Promise<void> | undefined {
    if (this.#isClosed) throw programGone()
    if (this.#credit > 0) {
      this.#send(parts)
      return undefined
    }
    const signal = source?.isRequest ? source.input?.signal : undefined
    return new Promise((written, failed) => {
      signal?.throwIfAborted()
      const waiting = { parts, source, written, failed }
      this.#waiting.add(waiting)
      signal?.addEventListener('abort', () => this.#drop(waiting, signal.reason))
    })
  }

  /** Resolves when there is credit, or the channel is closed. */
  room(): Promise<void> | undefined {
    if (this.#credit > 0 || this.#isClosed) return undefined
    this.#room ??= Promise.withResolvers()
    return this.#room.promise
  }

  /** Gives up the waiting frames to which the program has lost the right. */
  review(): void {
    for (const waiting of this.#waiting) {
      try {
        waiting.source?.check()
      } catch {
        this.#drop(waiting, programGone())
      }
    }
  }

  /** Adds credit, in bytes. */
  grant(bytes: number): void {
    this.#credit = Math.min(this.#credit + bytes, doorCreditBytesMax)
    for (const next of this.#waiting) {
      if (this.#credit <= 0) break
      this.#waiting.delete(next)
      this.#send(next.parts)
      next.written()
    }
    if (this.#credit > 0) this.#makeRoom()
  }

  close(): void {
    this.#isClosed = true
    const gone = programGone()
    for (const waiting of this.#waiting) this.#drop(waiting, gone)
    this.#makeRoom()
  }

  #send(parts: Pending): void {
    this.#credit -= this.#write(typeof parts === 'function' ? parts() : parts)
  }

  #drop(waiting: Waiting, reason: Error): void {
    if (this.#waiting.delete(waiting)) waiting.failed(reason)
  }

  #makeRoom(): void {
    this.#room?.resolve()
    this.#room = undefined
  }
}
