// Requests that wait for their response, by message id. They share one timer, which is set to the
// earliest deadline and then checks what has expired. Most answers arrive long before, and would
// otherwise each cancel a timer.

import type { Clock, Timer } from '@myelin/base'
import { encodeFrame, requestNotes } from '@myelin/wire'
import { SessionError } from '../errors.ts'
import {
  noDeadline,
  partCreditBytes,
  partsCreditFirst,
  requestsPendingMax,
  requestTimeoutMs,
} from '../limits.ts'
import type { IncomingMessage } from './incoming.ts'

/** Options of a request. */
export interface RequestOptions {
  /**
   * How long to wait for the response, in ms. The default is 60 s, because the peer may be a
   * language model. The handler learns this deadline, and its `signal` aborts when it has passed.
   */
  readonly timeoutMs?: number | undefined
  /** Cancels the request when it aborts, also at its handler. */
  readonly signal?: AbortSignal | undefined
  /**
   * Set this if the payload combines texts of several senders, or contains several secrets. It is
   * then not compressed, so that its length does not reveal how similar they are.
   */
  readonly isJoined?: boolean | undefined
}

/**
 * Takes the parts of a streamed answer. `grant` lets the peer send more: a part has cost its payload
 * and `partCreditBytes`.
 */
export type PartSink = (part: IncomingMessage, grant: (credit: number) => void) => void

/** Tells the peer something about a request. `note` is one of `requestNotes`. */
export type TellPeer = (note: number, id: number, value: number) => void

const earlyMsMax = 1

interface Pending {
  readonly resolve: (response: IncomingMessage) => void
  readonly reject: (error: unknown) => void
  readonly timeoutMs: number
  readonly dueMs: number
  readonly signal: AbortSignal | undefined
  readonly onAbort: (() => void) | undefined
  readonly parts: { readonly sink: PartSink; credit: number } | undefined
}

export class Requests {
  // Created with the first request.
  #pending: Map<number, Pending> | undefined
  readonly #clock: Clock
  readonly #tell: TellPeer
  #timer: Timer | undefined
  #timerMs = Number.POSITIVE_INFINITY

  constructor(clock: Clock, tell: TellPeer) {
    this.#clock = clock
    this.#tell = tell
  }

  get pendingCount(): number {
    return this.#pending?.size ?? 0
  }

  get isFull(): boolean {
    return this.pendingCount >= requestsPendingMax
  }

  /** Whether a request that was made by `madeMs` still has time, and not for ever. */
  awaitsSince(madeMs: number): boolean {
    for (const { dueMs, timeoutMs } of this.#pending?.values() ?? [])
      if (timeoutMs !== Infinity && dueMs - timeoutMs <= madeMs) return true
    return false
  }

  /** Waits for the response to the message `id`. */
  wait(id: number, options: RequestOptions, sink?: PartSink): Promise<IncomingMessage> {
    const { signal, timeoutMs = requestTimeoutMs } = options
    const dueMs = this.#clock.monotonicMs() + timeoutMs
    return new Promise((resolve, reject) => {
      const onAbort = signal === undefined ? undefined : () => this.giveUp(id, signal.reason)
      const parts = sink && { sink, credit: partsCreditFirst }
      if (onAbort !== undefined) signal?.addEventListener('abort', onAbort, { once: true })
      this.#pending ??= new Map()
      this.#pending.set(id, { resolve, reject, timeoutMs, dueMs, signal, onAbort, parts })
      if (dueMs < this.#timerMs) this.#wakeAt(dueMs)
    })
  }

  /** The time that is left, as a note has it. */
  remainingMs(id: number): number {
    const leftMs = (this.#pending?.get(id)?.dueMs ?? 0) - this.#clock.monotonicMs()
    return leftMs < noDeadline ? Math.max(0, Math.ceil(leftMs)) : noDeadline
  }

  /** The note that goes in front of a request. */
  noteOf(id: number): Uint8Array {
    const isStreamed = this.#pending?.get(id)?.parts !== undefined
    const note = isStreamed ? requestNotes.streamed : requestNotes.deadline
    return encodeFrame.requestNote(note, id, this.remainingMs(id))
  }

  /** Takes a part of a streamed answer. Returns false if the peer had no credit for it. */
  takePart(id: number, part: IncomingMessage): boolean {
    const pending = this.#pending?.get(id)
    if (pending === undefined) return true
    const { parts } = pending
    if (parts === undefined || parts.credit <= 0) return false
    parts.credit -= partCreditBytes + part.payload.length
    parts.sink(part, (credit) => {
      parts.credit += credit
      if (this.#pending?.has(id)) this.#tell(requestNotes.credit, id, credit)
    })
    return true
  }

  /** Stops waiting, and tells the peer. A deadline that is passed on stays a deadline. */
  giveUp(id: number, reason: unknown): void {
    this.#settle(id)?.reject(reason)
    const isLate = reason instanceof SessionError && reason.code === 'SESSION_REQUEST_TIMEOUT'
    this.#tell(requestNotes.cancel, id, isLate ? 1 : 0)
  }

  /** Returns false if the request is not waiting, or no longer. */
  resolve(id: number, response: IncomingMessage): boolean {
    const pending = this.#settle(id)
    pending?.resolve(response)
    return pending !== undefined
  }

  reject(id: number, error: unknown): boolean {
    const pending = this.#settle(id)
    pending?.reject(error)
    return pending !== undefined
  }

  /** Nothing is waiting, so the timer, which may belong to an answered request, is cancelled. */
  rest(): void {
    this.#timer?.cancel()
    this.#timerMs = Number.POSITIVE_INFINITY
  }

  /** Called when the session is over. */
  rejectAll(error: SessionError): void {
    this.#timer?.cancel()
    this.#timerMs = Number.POSITIVE_INFINITY
    for (const id of [...(this.#pending?.keys() ?? [])]) {
      this.#settle(id)?.reject(
        new SessionError(error.code, error.message, { cause: error, kind: 'recoverable' }),
      )
    }
  }

  #wakeAt(dueMs: number): void {
    this.#timer?.cancel()
    this.#timerMs = dueMs
    const delayMs = Math.max(0, dueMs - this.#clock.monotonicMs())
    this.#timer = this.#clock.setTimer(delayMs, () => this.#expire())
  }

  #expire(): void {
    const nowMs = this.#clock.monotonicMs()
    let nextMs = Number.POSITIVE_INFINITY
    this.#timerMs = nextMs
    for (const [id, { dueMs, timeoutMs }] of this.#pending ?? []) {
      // Timers of Node.js may fire a little early.
      if (dueMs > nowMs + earlyMsMax) nextMs = Math.min(nextMs, dueMs)
      else this.giveUp(id, timeoutError(timeoutMs))
    }
    if (nextMs < this.#timerMs) this.#wakeAt(nextMs)
  }

  #settle(id: number): Pending | undefined {
    const pending = this.#pending?.get(id)
    if (pending === undefined) return undefined
    this.#pending?.delete(id)
    if (pending.onAbort !== undefined) pending.signal?.removeEventListener('abort', pending.onAbort)
    return pending
  }
}

export function timeoutError(timeoutMs: number): SessionError {
  const message = `there was no response within ${timeoutMs} ms; raise timeoutMs or check the peer's handler`
  return new SessionError('SESSION_REQUEST_TIMEOUT', message, { kind: 'recoverable' })
}
