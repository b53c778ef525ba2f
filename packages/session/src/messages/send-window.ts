// Limits the bytes in flight to what the path delivers within a target delay. The rest waits in the
// session, where pings and urgent messages pass it, and not in the buffers of the system.
//
// Pings between the data serve as markers: a pong confirms everything before its ping, with a peer
// of any release (spec/session-protocol.md §7). The window is the delivery rate times the
// target. It shrinks only for a delay that persists, as in CoDel, so an outage or a pause of the
// peer's process leaves it alone.

import { encodeFrame } from '@myelin/wire'
import * as limits from '../limits.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { RoundTrips } from './round-trips.ts'

/** How much a session had sent at some moment. */
export interface SendPosition {
  /** On the wire. */
  readonly bytes: number
  /** Of messages and streams, as credit counts them. */
  readonly dataBytes: number
}

interface Marker extends SendPosition {
  readonly sentMs: number
  /** The bytes in flight when it left, and the time in which they were written. */
  readonly flightBytes: number
  readonly writingMs: number
  readonly receivedBytes: number
}

export interface SendWindowParts {
  readonly writer: Pick<RecordWriter, 'bytes' | 'offset' | 'control' | 'seal' | 'endRecord'>
  readonly roundTrips: RoundTrips
  /** Markers are expensive on a padded transport, so it gets few, and a window that needs no more. */
  readonly isPadded?: boolean | undefined
  dataBytes(): number
  receivedBytes(): number
  /** Called for each marker. */
  marked(): void
}

const markersPerWindow = 8
const starvedTrips = 3
/** Each flow keeps this much beyond the target, so that flows with a common queue share the path (as in FAST TCP). */
const fairShareBytes = 4096

/** In bytes per ms. Bytes that were written slowly prove only that slow rate. */
function rateOf({ flightBytes, writingMs }: Marker, delayMs: number): number {
  return flightBytes / Math.max(1, delayMs, writingMs)
}

export class SendWindow {
  /** What the peer is known to have received. */
  confirmed: SendPosition = { bytes: 0, dataBytes: 0 }
  readonly #parts: SendWindowParts
  readonly #markers: Marker[] = []
  /** Undefined until the first marker has returned. */
  #bytes: number | undefined
  #paddedPieceBytes = limits.paddedPieceBytesMin
  #markedBytes = 0
  /** Below this position, the window is open and no marker is due. */
  #checkBytes = 0
  #confirmedSentMs: number
  /** Until it shrinks, a full window doubles in each round trip, to stay ahead of TCP's slow start. */
  #isStarting = true
  #lateSinceMs: number | undefined
  #starvedSinceMs: number | undefined
  /** A higher target for a queue that other traffic keeps full. */
  #competition: { readonly targetMs: number; readonly untilMs: number } | undefined

  constructor(parts: SendWindowParts) {
    this.#parts = parts
    this.#confirmedSentMs = parts.roundTrips.nowMs
  }

  get bytes(): number {
    const first = this.#isFar ? limits.sendWindowBytesFar : limits.sendWindowBytesNear
    const bytesMin = this.#parts.isPadded ? 3 * this.#paddedPieceBytes : 0
    return Math.max(this.#bytes ?? first, bytesMin)
  }

  /** The distance between markers, and the most that one turn of a stream or large message writes. */
  get pieceBytes(): number {
    const bytesMin = this.#parts.isPadded ? this.#paddedPieceBytes : limits.sendWindowBytesMin / 2
    return Math.max(bytesMin, Math.floor(this.bytes / markersPerWindow))
  }

  get position(): SendPosition {
    const { writer, dataBytes } = this.#parts
    return { bytes: writer.bytes + writer.offset, dataBytes: dataBytes() }
  }

  get unconfirmedBytes(): number {
    return this.#parts.dataBytes() - this.confirmed.dataBytes
  }

  /** A peer answers only a few pings while its own transport is full, so a marker may need repeating. */
  get needsMarker(): boolean {
    const { roundTrips, receivedBytes } = this.#parts
    const last = this.#markers.at(-1)
    if (last === undefined) return true
    return (
      receivedBytes() > last.receivedBytes && roundTrips.nowMs - last.sentMs > 2 * this.#targetMs
    )
  }

  /** Whether data has to wait for a pong. */
  get isClosed(): boolean {
    return this.#parts.writer.bytes >= this.confirmed.bytes + this.bytes
  }

  get awaitsMarker(): boolean {
    return this.#markers.length > 0
  }

  /** Whether no marker has returned in time. Another implementation may answer no pings, and is then limited by its credit alone. */
  get isUnanswered(): boolean {
    const first = this.#bytes === undefined ? this.#markers[0] : undefined
    return (
      first !== undefined && this.#parts.roundTrips.nowMs - first.sentMs >= limits.pathSilenceMs
    )
  }

  /** Whether the path is long or slow, unlike that of a local network. */
  get isWideArea(): boolean {
    return this.#isFar || this.bytes < limits.dataWindowBytesMin
  }

  /** How long the next marker should take at most if the path works as before. */
  get expectedMs(): number {
    const gapBytes = (this.#markers[0]?.bytes ?? 0) - this.confirmed.bytes
    return this.#targetMs * Math.max(1, gapBytes / this.bytes)
  }

  /** Whether more data may be written. Call it between frames, because it may write a marker. */
  admits(): boolean {
    const { writer } = this.#parts
    return writer.bytes + writer.offset < this.#checkBytes || this.#check()
  }

  /** A marker has a record of its own: the one before may be compressed, and the next must not delay it. */
  mark(): void {
    const { writer, roundTrips, marked } = this.#parts
    // In one write with the data, it needs no packet of its own.
    writer.seal()
    const [position, sentMs] = [this.position, roundTrips.nowMs]
    const flightBytes = position.bytes - this.confirmed.bytes
    if (this.#markers.length >= limits.pingsMax) this.#markers.pop()
    const writingMs = sentMs - this.#confirmedSentMs
    const receivedBytes = this.#parts.receivedBytes()
    this.#markers.push({ ...position, sentMs, flightBytes, writingMs, receivedBytes })
    this.#markedBytes = position.bytes
    const nonce = new Uint8Array(8)
    // The nonces of other pings are positive.
    new DataView(nonce.buffer).setFloat64(0, -position.bytes)
    writer.control(encodeFrame.ping(nonce))
    writer.endRecord()
    marked()
  }

  /** Returns false if the pong answers no marker. */
  pongReceived(nonce: Uint8Array): boolean {
    const bytes = -new DataView(nonce.buffer, nonce.byteOffset, 8).getFloat64(0)
    const marker = this.#markers.find((one) => one.bytes === bytes)
    if (marker === undefined) return false
    this.#adapt(marker)
    this.#confirmedSentMs = marker.sentMs
    this.confirm(marker)
    return true
  }

  confirm(position: SendPosition): void {
    if (position.bytes < this.confirmed.bytes) return
    const dataBytes = Math.max(position.dataBytes, this.confirmed.dataBytes)
    this.confirmed = { bytes: position.bytes, dataBytes }
    this.#markedBytes = Math.max(this.#markedBytes, position.bytes)
    this.#checkBytes = 0
    const isConfirmed = (one: Marker | undefined): boolean =>
      one !== undefined && one.bytes <= position.bytes
    while (isConfirmed(this.#markers[0])) this.#markers.shift()
  }

  /** The peer has all data. The markers still measure the path. */
  confirmData(): void {
    this.confirmed = { ...this.confirmed, dataBytes: this.#parts.dataBytes() }
  }

  get #isFar(): boolean {
    return (this.#parts.roundTrips.shortestMs ?? 0) > limits.localTripMsMax
  }

  get #isFull(): boolean {
    return this.#parts.writer.bytes - this.confirmed.bytes >= this.bytes / 2
  }

  /** Two round trips cover the retransmission of a lost packet. */
  get #targetMs(): number {
    const rttMs = this.#parts.roundTrips.shortestMs ?? 0
    return rttMs + Math.max(rttMs, limits.queueDelayMs)
  }

  #check(): boolean {
    const { writer } = this.#parts
    if (writer.bytes + writer.offset >= this.#markedBytes + this.pieceBytes) this.mark()
    const endBytes = this.isUnanswered ? Infinity : this.confirmed.bytes + this.bytes
    this.#checkBytes = Math.min(this.#markedBytes + this.pieceBytes, endBytes)
    return writer.bytes + writer.offset < endBytes
  }

  #adapt(marker: Marker): void {
    const { roundTrips } = this.#parts
    const { nowMs } = roundTrips
    const delayMs = nowMs - marker.sentMs
    if (delayMs < (roundTrips.shortestMs ?? 0)) roundTrips.add(delayMs)
    const isSlow = 1000 * rateOf(marker, delayMs) < limits.paddedLongPieceRate
    this.#paddedPieceBytes = isSlow ? limits.paddedPieceBytesMin : limits.paddedPieceBytesMax
    if (delayMs < this.#targetMs || nowMs > (this.#competition?.untilMs ?? 0))
      this.#competition = undefined
    const pongMs = this.#isMutual(marker) ? limits.queueDelayMs : 0
    const targetMs = this.#competition?.targetMs ?? this.#targetMs + pongMs
    this.#lateSinceMs = delayMs > targetMs ? (this.#lateSinceMs ?? nowMs) : undefined
    if (this.#lateSinceMs === undefined) this.#grow(marker, delayMs, targetMs)
    else if (nowMs - this.#lateSinceMs >= targetMs) this.#shrink(marker, delayMs, targetMs)
  }

  /** Whether the pong has waited behind a transfer of the peer. */
  #isMutual({ receivedBytes, flightBytes }: Marker): boolean {
    return this.#parts.receivedBytes() - receivedBytes > flightBytes / 4
  }

  #grow(marker: Marker, delayMs: number, targetMs: number): void {
    const { bytes, confirmed } = this
    this.#starvedSinceMs = undefined
    const rate = rateOf(marker, delayMs)
    const startBytes = this.#isStarting && this.#isFull ? marker.bytes - confirmed.bytes : 0
    const wanted = Math.max(bytes + startBytes, rate * targetMs + fairShareBytes)
    this.#bytes = Math.min(wanted, limits.sendWindowBytesMax)
  }

  #shrink(marker: Marker, delayMs: number, targetMs: number): void {
    const wanted = (marker.flightBytes * targetMs) / delayMs + fairShareBytes
    this.#isStarting = false
    this.#bytes = Math.max(wanted, limits.sendWindowBytesMin)
    // Two sides that competed with each other would only add delay.
    const isSmallest = wanted <= limits.sendWindowBytesMin / (this.#isMutual(marker) ? 2 : 1)
    const isStarved = isSmallest && this.#isFull
    const { nowMs } = this.#parts.roundTrips
    this.#starvedSinceMs = isStarved ? (this.#starvedSinceMs ?? nowMs) : undefined
    if (nowMs - (this.#starvedSinceMs ?? nowMs) < starvedTrips * delayMs) return
    // The smallest window stays late, so the queue is somebody else's, and yielding does not drain it.
    this.#starvedSinceMs = undefined
    this.#competition = {
      targetMs: Math.max(targetMs, Math.min(1.5 * delayMs, limits.competingDelayMsMax)),
      untilMs: nowMs + limits.competingMs,
    }
  }
}
