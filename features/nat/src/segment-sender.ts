// The sending half of a stream through a hole: it cuts bytes into segments, and sends each again
// until it is acknowledged. A segment counts as lost if a later one has arrived and it has had a
// quarter of a round trip more than that one took (RFC 8985), so reordering costs nothing.

import { type Clock, emptyBytes, type Timer } from '@myelin/base'
import type { AckFrame, StreamFrame } from './hole-frames.ts'
import { resendMsMax, resendMsMin, segmentBytesMax, windowSegments } from './limits.ts'
import { type Departure, Pace } from './pace.ts'

interface Segment {
  readonly number: number
  readonly bytes: Uint8Array
}

interface Flight {
  readonly segment: Segment
  readonly departure: Departure
}

export class SegmentSender implements Disposable {
  /** Bytes that were written and not yet sent. */
  waitingBytes = 0
  readonly #clock: Clock
  readonly #send: (frame: StreamFrame) => void
  readonly #onRoom: () => void
  readonly #pace = new Pace()
  /** What was written. An empty piece ends the stream. */
  readonly #waiting: Uint8Array[] = []
  /** Segments that are in progress, by their order, the oldest first. */
  readonly #flying = new Map<number, Flight>()
  readonly #lost = new Set<Segment>()
  #flyingBytes = 0
  #order = 0
  #nextSegment = 0
  #ack: AckFrame = { kind: 'ack', order: 0, next: 0, limit: windowSegments, bits: emptyBytes }
  #hasEnded = false
  /** When something was last acknowledged or sent again, and how often in a row the latter. */
  #progressMs = 0
  #resends = 0
  /** Since when the peer has lacked the same segment. */
  #missingSinceMs = 0
  #timer: { readonly atMs: number; readonly timer: Timer } | undefined
  #isClosed = false

  /** `onRoom` is called when waiting bytes have left. */
  constructor(clock: Clock, send: (frame: StreamFrame) => void, onRoom: () => void) {
    this.#clock = clock
    this.#send = send
    this.#onRoom = onRoom
  }

  /** Whether the peer has everything, including the end. */
  get isDone(): boolean {
    return this.#hasEnded && this.#ack.next === this.#nextSegment
  }

  get tripMs(): number {
    return this.#pace.tripMs
  }

  /** How long the stream has not advanced although data is in flight. */
  get stalledMs(): number {
    return this.#ack.next < this.#nextSegment ? this.#clock.monotonicMs() - this.#missingSinceMs : 0
  }

  /** No bytes end the stream. */
  write(bytes: Uint8Array): void {
    if (this.#flying.size === 0) this.#progressMs = this.#clock.monotonicMs()
    this.#waiting.push(bytes)
    this.waitingBytes += bytes.length
    this.#pump()
  }

  /** Returns false if the peer acknowledges what was never sent. */
  acknowledge(ack: AckFrame): boolean {
    if (ack.order > this.#order || ack.next > this.#nextSegment) return false
    if (ack.order < this.#ack.order || ack.next < this.#ack.next) return true
    const nowMs = this.#clock.monotonicMs()
    const limit = Math.max(this.#ack.limit, Math.min(ack.limit, ack.next + windowSegments))
    if (ack.order > this.#ack.order || limit > this.#ack.limit) {
      this.#progressMs = nowMs
      this.#resends = 0
    }
    if (ack.next > this.#ack.next) this.#missingSinceMs = nowMs
    this.#ack = { ...ack, limit }
    const latest = this.#flying.get(ack.order)
    for (const [order, { segment }] of this.#flying) {
      if (order > ack.order) break
      if (!this.#hasArrived(segment)) continue
      this.#land(order, segment)
      this.#pace.delivered(segment.bytes.length, nowMs)
    }
    if (latest !== undefined) this.#pace.measure(latest.departure, nowMs)
    this.#turn()
    return true
  }

  /** The path is another one. What was sent on the old one may be lost. */
  moved(): void {
    this.#pace.restart()
    this.#resends = 0
    this.#resend()
    // The timer still has the long pause of the old path.
    this.#turn()
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#timer?.timer.cancel()
  }

  #turn(): void {
    const before = this.waitingBytes
    this.#pump()
    if (this.waitingBytes < before) this.#onRoom()
  }

  #pump(): void {
    if (this.#isClosed) return
    const pace = this.#pace
    const nowMs = this.#clock.monotonicMs()
    let wakeMs = this.#findLosses(nowMs)
    const { windowBytes } = pace
    let budgetBytes = pace.budgetBytes(nowMs)
    while (this.#flyingBytes < windowBytes && budgetBytes > 0) {
      const segment = this.#takeLost() ?? this.#cut()
      if (segment === undefined) {
        pace.idle(this.#flyingBytes)
        break
      }
      this.#transmit(segment, nowMs)
      budgetBytes -= segment.bytes.length
    }
    const hasMore = this.#lost.size > 0 || this.#waiting.length > 0
    if (hasMore && budgetBytes <= 0) wakeMs = Math.min(wakeMs, nowMs + pace.waitMs)
    if (hasMore || this.#flying.size > 0) this.#wakeAt(Math.min(wakeMs, this.#resendAtMs), nowMs)
  }

  get #resendAtMs(): number {
    const { tripMs, tripSpreadMs } = this.#pace
    const waitMs = (tripMs + Math.max(resendMsMin, 4 * tripSpreadMs)) * 2 ** this.#resends
    return this.#progressMs + Math.min(waitMs, Math.max(resendMsMax, 2 * tripMs))
  }

  /** A timer that is due earlier stays, because setting one for each packet costs too much. */
  #wakeAt(atMs: number, nowMs: number): void {
    if (this.#timer !== undefined && this.#timer.atMs <= atMs) return
    this.#timer?.timer.cancel()
    const timer = this.#clock.setTimer(Math.max(1, Math.ceil(atMs - nowMs)), () => {
      this.#timer = undefined
      const isDue = this.#clock.monotonicMs() >= this.#resendAtMs
      if (isDue && (this.#flying.size > 0 || this.#waiting.length > 0)) {
        this.#resends = Math.min(this.#resends + 1, 16)
        if (this.#resends === 3) this.#pace.restart()
        this.#resend()
      }
      this.#turn()
    })
    this.#timer = { atMs, timer }
  }

  /** Makes the peer acknowledge, which shows what is missing and how much it may be sent. */
  #resend(): void {
    const nowMs = this.#clock.monotonicMs()
    this.#progressMs = nowMs
    const [oldest] = this.#flying
    if (oldest === undefined) this.#send({ kind: 'ping' })
    else {
      const [order, { segment }] = oldest
      this.#land(order, segment)
      this.#transmit(segment, nowMs)
    }
  }

  /** Returns the time at which the next segment will count as lost. */
  #findLosses(nowMs: number): number {
    const pace = this.#pace
    const patienceMs = pace.latestTripMs + Math.max(1, pace.shortestTripMs / 4)
    for (const [order, { segment, departure }] of this.#flying) {
      if (order > this.#ack.order) break
      if (nowMs < departure.sentMs + patienceMs) return departure.sentMs + patienceMs
      this.#land(order, segment)
      this.#lost.add(segment)
      pace.lost()
    }
    return Number.POSITIVE_INFINITY
  }

  #takeLost(): Segment | undefined {
    for (const segment of this.#lost) {
      this.#lost.delete(segment)
      if (!this.#hasArrived(segment)) return segment
    }
    return undefined
  }

  /** Copies, because the writer may use its memory again once nothing waits. */
  #cut(): Segment | undefined {
    if (this.#waiting.length === 0 || this.#nextSegment >= this.#ack.limit) return undefined
    const bytes = new Uint8Array(Math.min(segmentBytesMax, this.waitingBytes))
    for (let filled = 0; filled < bytes.length; ) {
      const piece = this.#waiting[0] as Uint8Array
      const taken = piece.subarray(0, bytes.length - filled)
      bytes.set(taken, filled)
      filled += taken.length
      if (taken.length === piece.length) this.#waiting.shift()
      else this.#waiting[0] = piece.subarray(taken.length)
    }
    if (bytes.length === 0) {
      this.#waiting.shift()
      this.#hasEnded = true
    }
    this.waitingBytes -= bytes.length
    if (this.#ack.next === this.#nextSegment) this.#missingSinceMs = this.#clock.monotonicMs()
    this.#nextSegment += 1
    return { number: this.#nextSegment - 1, bytes }
  }

  #transmit(segment: Segment, nowMs: number): void {
    const { number, bytes } = segment
    const departure = this.#pace.depart(bytes.length, this.#flyingBytes, nowMs)
    this.#order += 1
    this.#flying.set(this.#order, { segment, departure })
    this.#flyingBytes += bytes.length
    this.#send({ kind: 'data', order: this.#order, segment: number, bytes })
  }

  #land(order: number, segment: Segment): void {
    this.#flying.delete(order)
    this.#flyingBytes -= segment.bytes.length
  }

  #hasArrived({ number }: Segment): boolean {
    const offset = number - this.#ack.next
    return offset < 0 || (((this.#ack.bits[offset >> 3] ?? 0) >> (offset & 7)) & 1) === 1
  }
}
