// The peer's requests that this side has not finished, with what their caller says about them: a
// deadline, credit for a streamed answer, a cancellation (spec/session-protocol.md §6.1).
//
// The table belongs to one session, so a peer reaches only its own requests. Only a request makes an
// entry, and it holds credit of the session for as long as the entry exists.

import type { Clock, Timer } from '@myelin/base'
import { requestNotes } from '@myelin/wire'
import { SessionError, type SessionErrorCode } from '../errors.ts'
import { noDeadline, partsCreditFirst, requestTimeoutMs, sendHighWaterBytes } from '../limits.ts'

export interface ServedParts {
  readonly clock: Clock
  readonly sender: { readonly queuedBytes: number }
}

/** What a handler needs to know about the caller of a request. */
export class ServedRequest {
  readonly id: number
  /** When the caller stops waiting, in monotonic time. */
  dueMs: number
  /** Whether the caller reads a streamed answer. */
  isStreamed = false
  /** What the parts of the answer may still cost. One more may be sent while it is above 0. */
  credit = 0
  /** Whether `IncomingMessage.release` was called. */
  isFinished = false
  readonly #table: ServedRequests
  #code: SessionErrorCode | undefined
  #listener: (() => void) | undefined
  #timer: Timer | undefined
  #wake: (() => void) | undefined

  constructor(table: ServedRequests, id: number, dueMs: number) {
    this.#table = table
    this.id = id
    this.dueMs = dueMs
  }

  /** Whether the answer is not wanted any more. */
  get isCancelled(): boolean {
    return this.#code !== undefined
  }

  /** Whether the next part of a streamed answer has to wait. */
  get isHeldUp(): boolean {
    return this.credit <= 0 || this.#table.parts.sender.queuedBytes >= sendHighWaterBytes
  }

  /** How long the caller still waits; `Infinity` if that is unknown. */
  get remainingMs(): number {
    return this.dueMs - this.#table.parts.clock.monotonicMs()
  }

  /** Says why it was cancelled. This is made on demand, because a peer can cancel very often. */
  reason(): SessionError {
    const code = this.#code ?? 'SESSION_REQUEST_CANCELLED'
    const message = reasons[code] ?? `the session with the caller has ended with ${code}`
    return new SessionError(code, message, { kind: 'recoverable' })
  }

  /** Calls one listener when the request is cancelled, or overdue although its caller says nothing. */
  watch(listener: () => void): void {
    this.#listener = listener
    this.#arm()
  }

  /** Resolves when `isHeldUp` or `isCancelled` may have changed. */
  changed(): Promise<void> {
    this.#table.waiting.add(this)
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }

  wake(): void {
    this.#table.waiting.delete(this)
    this.#wake?.()
  }

  shorten(dueMs: number): void {
    this.dueMs = Math.min(this.dueMs, dueMs)
    if (this.#listener !== undefined) this.#arm()
  }

  cancel(code: SessionErrorCode): void {
    if (this.isCancelled || this.isFinished) return
    this.#code = code
    this.#timer?.cancel()
    // The listener runs code of the application, which must not find a session that is half closed.
    if (this.#listener !== undefined) this.#table.parts.clock.defer(this.#listener)
    this.wake()
  }

  finish(): void {
    this.isFinished = true
    this.#timer?.cancel()
    this.#table.forget(this)
  }

  #arm(): void {
    this.#timer?.cancel()
    if (this.dueMs === Infinity || this.isCancelled || this.isFinished) return
    this.#timer = this.#table.parts.clock.setTimer(Math.max(0, this.remainingMs), () =>
      this.cancel('SESSION_REQUEST_TIMEOUT'),
    )
  }
}

const reasons: Partial<Record<SessionErrorCode, string>> = {
  SESSION_REQUEST_CANCELLED: 'the caller has cancelled the request',
  SESSION_REQUEST_TIMEOUT: 'the deadline of the request has passed',
}

export class ServedRequests {
  readonly parts: ServedParts
  // The collections are created on first use, because most sessions need none.
  #open: Map<number, ServedRequest> | undefined
  /** Requests of which only some frames have arrived. The reassembly limits their number. */
  #partial: Map<number, ServedRequest> | undefined
  #waiting: Set<ServedRequest> | undefined
  /** The request that a note has announced. It is the next frame. */
  #announced: ServedRequest | undefined
  #ending: SessionErrorCode | undefined

  constructor(parts: ServedParts) {
    this.parts = parts
  }

  get isEmpty(): boolean {
    return (this.#open?.size ?? 0) === 0
  }

  /** The requests whose answers wait for room. */
  get waiting(): Set<ServedRequest> {
    this.#waiting ??= new Set()
    return this.#waiting
  }

  /** Called for the first frame of a request. */
  begin(id: number, nowMs: number): ServedRequest {
    const announced = this.#announced
    this.#announced = undefined
    if (announced?.id === id) return announced
    return new ServedRequest(this, id, nowMs + requestTimeoutMs)
  }

  /** Called instead if more frames of it will follow. */
  beginPartial(id: number, nowMs: number): void {
    this.#partial ??= new Map()
    this.#partial.set(id, this.begin(id, nowMs))
  }

  /** Called for the last of those. */
  complete(id: number): ServedRequest | undefined {
    const request = this.#partial?.get(id)
    this.#partial?.delete(id)
    return request
  }

  /** Called after the delivery, so that a handler that answers at once costs no entry. */
  keep(request: ServedRequest): void {
    if (request.isFinished) return
    this.#open ??= new Map()
    // A request that loses its id could not be cancelled later.
    this.#open.get(request.id)?.cancel('SESSION_REQUEST_CANCELLED')
    if (this.#ending === undefined) this.#open.set(request.id, request)
    else request.cancel(this.#ending)
  }

  forget(request: ServedRequest): void {
    if (this.#open?.get(request.id) === request) this.#open.delete(request.id)
  }

  /** Takes a request frame. One about a request that has ended is ignored. */
  note(note: number, id: number, value: number, nowMs: number): void {
    const known = this.#partial?.get(id) ?? this.#open?.get(id)
    const dueMs = value === noDeadline ? Infinity : nowMs + value
    if (note === requestNotes.cancel) {
      known?.cancel(value === 1 ? 'SESSION_REQUEST_TIMEOUT' : 'SESSION_REQUEST_CANCELLED')
    } else if (note === requestNotes.credit) {
      if (known !== undefined) known.credit += value
      known?.wake()
    } else if (known !== undefined) {
      known.shorten(dueMs)
    } else {
      this.#announced = new ServedRequest(this, id, dueMs)
      this.#announced.isStreamed = note === requestNotes.streamed
      this.#announced.credit = partsCreditFirst
      if (value === 0) this.#announced.cancel('SESSION_REQUEST_TIMEOUT')
    }
  }

  /** Called when the send queue has room again. */
  drained(): void {
    for (const request of this.#waiting ?? []) request.wake()
  }

  /** Called when the session is over. */
  cancelAll(code: SessionErrorCode): void {
    this.#ending = code
    for (const request of this.#open?.values() ?? []) request.cancel(code)
    this.#open = undefined
    this.#partial = undefined
  }
}
