// Requests that wait for their response, by message id. They share one timer, which is set to the
// earliest deadline and then checks what has expired. Most answers arrive long before, and would
// otherwise each cancel a timer.

import type { Clock, Timer } from '@myelin/base'
import { ProgressDeadline } from '@myelin/base/progress'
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
import { RequestProgress, type Transfer } from './request-progress.ts'

/** Options of a request. */
export interface RequestOptions {
  /**
   * How long to wait for the response, in ms, however slow the link is. The handler learns this
   * deadline, and its `signal` aborts when it has passed. Without it, `stallMs` applies.
   */
  readonly timeoutMs?: number | undefined
  /**
   * How long to wait while neither the request nor its answer is moving, in ms. The default is 60 s,
   * because the peer may be a language model. Below 1,000 bytes a second, a transfer counts as stalled.
   * A streamed answer has no default once its request is sent: it waits while the peer is alive.
   */
  readonly stallMs?: number | undefined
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
export interface PartSink {
  (part: IncomingMessage, grant: (credit: number) => void): void
  /** Learns of bytes that have moved for the request or for its next part. */
  progress?: (bytes: number) => void
  /** Learns that the last byte of the request has left. */
  sent?: () => void
}

/** Tells the peer something about a request. `note` is one of `requestNotes`. */
export type TellPeer = (note: number, id: number, value: number) => void

type LimitOption = 'timeoutMs' | 'stallMs'

const earlyMsMax = 1

interface Pending {
  readonly resolve: (response: IncomingMessage) => void
  readonly reject: (error: unknown) => void
  readonly timeoutMs: number
  /** Whether the caller has set `timeoutMs`, which no progress extends. */
  readonly isFixed: boolean
  /** The option that an error suggests. */
  readonly option: LimitOption
  dueMs: number
  readonly signal: AbortSignal | undefined
  readonly onAbort: (() => void) | undefined
  readonly parts: { readonly sink: PartSink; credit: number } | undefined
}

interface Transit {
  readonly pending: Pending
  readonly progress: RequestProgress
  readonly deadline: ProgressDeadline
}

export class Requests {
  // Created with the first request.
  #pending: Map<number, Pending> | undefined
  /** Those that were queued and have not arrived, and those whose answer is on its way. */
  #transits: Map<number, Transit> | undefined
  readonly #transfer: Transfer
  readonly #clock: Clock
  readonly #tell: TellPeer
  #timer: Timer | undefined
  #timerMs = Number.POSITIVE_INFINITY

  constructor(clock: Clock, tell: TellPeer, transfer: Transfer) {
    this.#transfer = transfer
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

  isPending(id: number): boolean {
    return this.#pending?.has(id) === true
  }

  /** Waits for the response to the message `id`. */
  wait(id: number, options: RequestOptions, sink?: PartSink): Promise<IncomingMessage> {
    const { signal, stallMs = requestTimeoutMs, timeoutMs = stallMs } = options
    const isFixed = options.timeoutMs !== undefined
    const option = isFixed || options.stallMs === undefined ? 'timeoutMs' : 'stallMs'
    const dueMs = this.#clock.monotonicMs() + timeoutMs
    return new Promise((resolve, reject) => {
      const onAbort = signal === undefined ? undefined : () => this.giveUp(id, signal.reason)
      const parts = sink && { sink, credit: partsCreditFirst }
      if (onAbort !== undefined) signal?.addEventListener('abort', onAbort, { once: true })
      this.#pending ??= new Map()
      this.#pending.set(id, {
        resolve,
        reject,
        timeoutMs,
        isFixed,
        option,
        dueMs,
        signal,
        onAbort,
        parts,
      })
      if (dueMs < this.#timerMs) this.#wakeAt(dueMs)
    })
  }

  /** The time that is left, as a note has it. */
  remainingMs(id: number): number {
    const leftMs = (this.#pending?.get(id)?.dueMs ?? 0) - this.#clock.monotonicMs()
    return leftMs < noDeadline ? Math.max(0, Math.ceil(leftMs)) : noDeadline
  }

  /**
   * The note that goes in front of a frame of a request, if any. A peer can only shorten a deadline,
   * so one that progress extends is told with the last frame.
   */
  noteOf(id: number, isFirst: boolean, isLast: boolean): Uint8Array | undefined {
    const pending = this.#pending?.get(id)
    const isOpen = pending?.isFixed === false
    if (!isFirst && !(isLast && isOpen)) return undefined
    const note = pending?.parts === undefined ? requestNotes.deadline : requestNotes.streamed
    return encodeFrame.requestNote(note, id, isOpen && !isLast ? noDeadline : this.remainingMs(id))
  }

  /** Called when a request enters the outbox. */
  queued(id: number): void {
    this.#follow(id, Infinity)
  }

  /** Called with the position of its last byte on the wire. */
  left(id: number, endBytes: number): void {
    const transit = this.#transits?.get(id)
    if (transit !== undefined) transit.progress.endBytes = endBytes
    this.#pending?.get(id)?.parts?.sink.sent?.()
  }

  /** Called when the answer has begun to arrive, or the peer says that it waits behind other data. */
  expectAnswer(id: number): void {
    this.#follow(id, 0)?.expectAnswer()
  }

  #follow(id: number, endBytes: number): RequestProgress | undefined {
    const pending = this.#pending?.get(id)
    if (pending === undefined || (pending.isFixed && !pending.parts?.sink.progress))
      return undefined
    this.#transits ??= new Map()
    const known = this.#transits.get(id)
    if (known !== undefined) return known.progress
    const nowMs = this.#clock.monotonicMs()
    const progress = new RequestProgress(this.#transfer, endBytes)
    const deadline = new ProgressDeadline(pending.timeoutMs, nowMs)
    deadline.dueMs = pending.dueMs
    this.#transits.set(id, { pending, progress, deadline })
    if (nowMs + deadline.sampleMs < this.#timerMs) this.#wakeAt(nowMs + deadline.sampleMs)
    return progress
  }

  /** Extends deadlines by the progress since the last call. Returns the time for the next one. */
  #sample(nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY
    for (const [id, { pending, progress, deadline }] of this.#transits ?? []) {
      const bytes = progress.take()
      pending.parts?.sink.progress?.(bytes)
      deadline.advance(bytes, nowMs)
      if (!pending.isFixed) pending.dueMs = deadline.dueMs
      if (progress.isInTransit) nextMs = Math.min(nextMs, nowMs + deadline.sampleMs)
      else this.#transits?.delete(id)
    }
    return nextMs
  }

  /** Takes a part of a streamed answer. Returns false if the peer had no credit for it. */
  takePart(id: number, part: IncomingMessage): boolean {
    const pending = this.#pending?.get(id)
    if (pending === undefined) return true
    const { parts } = pending
    if (parts === undefined || parts.credit <= 0) return false
    this.#transits?.delete(id)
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
    let nextMs = this.#sample(nowMs)
    this.#timerMs = Number.POSITIVE_INFINITY
    for (const [id, { dueMs, timeoutMs, option }] of this.#pending ?? []) {
      // Timers of Node.js may fire a little early.
      if (dueMs > nowMs + earlyMsMax) nextMs = Math.min(nextMs, dueMs)
      else this.giveUp(id, timeoutError(timeoutMs, option))
    }
    if (nextMs < this.#timerMs) this.#wakeAt(nextMs)
  }

  #settle(id: number): Pending | undefined {
    const pending = this.#pending?.get(id)
    if (pending === undefined) return undefined
    this.#pending?.delete(id)
    this.#transits?.delete(id)
    if (pending.onAbort !== undefined) pending.signal?.removeEventListener('abort', pending.onAbort)
    return pending
  }
}

export function timeoutError(timeoutMs: number, option: LimitOption): SessionError {
  const message = `there was no response within ${timeoutMs} ms; raise ${option} or check the peer's handler`
  return new SessionError('SESSION_REQUEST_TIMEOUT', message, { kind: 'recoverable' })
}
