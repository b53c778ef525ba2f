// Watches the peer of a session with pings. They show whether it is still there, and measure the
// round trips by which the windows are sized.

import type { Timer } from '@myelin/base'
import { encodeFrame } from '@myelin/wire'
import type { Connection } from '../connection.ts'
import type { SessionError } from '../errors.ts'
import {
  firstPingMs,
  firstPings,
  handshakeWorkMs,
  heldBackMs,
  roundTripBytesMax,
  windowDrainMs,
} from '../limits.ts'
import type { Requests } from '../messages/requests.ts'
import type { RoundTrips } from '../messages/round-trips.ts'
import type { Sender } from '../messages/sender.ts'
import type { AdaptiveWindow } from '../messages/window.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { SessionEnvironment } from '../session-options.ts'
import type { Lifecycle } from './lifecycle.ts'
import { Pings } from './pings.ts'

export interface LivenessParts {
  readonly environment: SessionEnvironment
  readonly connection: Pick<Connection, 'stream'>
  readonly lifecycle: Pick<Lifecycle, 'isOpen' | 'isConfirmed' | 'requireOpen' | 'control' | 'fail'>
  readonly writer: Pick<RecordWriter, 'lastWriteMs' | 'rekeyIfOld' | 'flush'>
  readonly sender: Pick<Sender, 'shared' | 'window'>
  readonly session: { readonly path: { start(): void } }
  readonly receiver: { readonly receivedBytes: number }
  readonly requests: Pick<Requests, 'awaitsSince'>
  readonly roundTrips: RoundTrips
  readonly window: AdaptiveWindow
}

export class Liveness {
  lastReceivedMs: number
  /** Whether no record has arrived since the last ping. */
  awaitsPong = false
  /** When this side's settings left, or an initiator's finish. */
  settingsMs: number
  readonly #parts: LivenessParts
  readonly #pings: Pings
  #beatMs: number
  /** When the first ping since the last record left. */
  #askedMs = 0
  #heldBackMs: number | undefined
  #firstPing: Timer | undefined

  constructor(parts: LivenessParts) {
    const { clock } = parts.environment
    this.#parts = parts
    this.#pings = new Pings(clock)
    this.lastReceivedMs = clock.monotonicMs()
    this.settingsMs = this.lastReceivedMs
    this.#beatMs = this.lastReceivedMs
  }

  /** Whether no ping is in flight or planned. */
  get isIdle(): boolean {
    return this.#firstPing === undefined && this.#pings.waitingCount === 0
  }

  heard(): void {
    this.awaitsPong = false
    this.lastReceivedMs = this.#parts.environment.clock.monotonicMs()
  }

  get unansweredMs(): number {
    return this.awaitsPong ? this.#parts.environment.clock.monotonicMs() - this.#askedMs : 0
  }

  get isHeldBack(): boolean {
    const atMs = this.#heldBackMs
    return atMs !== undefined && this.#parts.environment.clock.monotonicMs() - atMs < heldBackMs
  }

  /** A limit of 0 grants nothing, so a peer that does not know its meaning ignores it. */
  holdBack(): void {
    if (!this.#parts.lifecycle.isOpen) return
    this.noteHeldBack()
    this.#parts.lifecycle.control(encodeFrame.maxData(0))
  }

  noteHeldBack(): void {
    this.#heldBackMs = this.#parts.environment.clock.monotonicMs()
  }

  /**
   * Called once per interval. A session whose peer has been silent for several intervals ends; a
   * quiet one pings.
   */
  beat(): void {
    const { clock, heartbeatIntervalMs, heartbeatMissesMax } = this.#parts.environment
    const nowMs = clock.monotonicMs()
    const silentMs = nowMs - this.lastReceivedMs
    // A process that was blocked runs its timers before it reads what has arrived meanwhile.
    // That excuses one beat, since the timers of a page in the background are always late.
    const wasBlocked =
      nowMs - this.#beatMs > 1.5 * heartbeatIntervalMs &&
      this.#beatMs - this.lastReceivedMs < heartbeatIntervalMs * heartbeatMissesMax
    this.#beatMs = nowMs
    if (
      silentMs >= heartbeatIntervalMs * heartbeatMissesMax &&
      !wasBlocked &&
      // A handler that blocks its process answers no ping, and its caller has said how long it may take.
      !this.#parts.requests.awaitsSince(this.lastReceivedMs + 1.5 * heartbeatIntervalMs)
    ) {
      this.#parts.lifecycle.fail(
        'SESSION_PEER_DEAD',
        `it was silent for ${Math.round(silentMs / 1000)} s`,
      )
      return
    }
    this.#parts.writer.rekeyIfOld()
    this.#parts.window.relax()
    // This tolerates half an interval, so that traffic shortly after the last beat does not cost a
    // whole interval.
    const quietMsMin = heartbeatIntervalMs / 2
    const isQuiet = silentMs >= quietMsMin || nowMs - this.#parts.writer.lastWriteMs >= quietMsMin
    // Nothing else may be sent before both sides have exchanged settings.
    if (!isQuiet || !this.#parts.lifecycle.isConfirmed || !this.#parts.lifecycle.isOpen) return
    this.pingNow().catch(() => {})
  }

  /** Sends the record at once. Otherwise all sessions that ping in one turn would hold a buffer. */
  pingNow(): Promise<number> {
    this.#parts.sender.shared?.end()
    const answer = this.#ping()
    this.#parts.writer.flush()
    return answer
  }

  #ping(): Promise<number> {
    this.#parts.lifecycle.requireOpen()
    const { receiver, sender, session } = this.#parts
    const { receivedBytes } = receiver
    const { position: sent, confirmed } = sender.window
    const { nonce, answer } = this.#pings.start({
      receivedBytes,
      sent,
      confirmedBytes: confirmed.bytes,
    })
    if (!this.awaitsPong) this.#askedMs = this.#parts.environment.clock.monotonicMs()
    this.awaitsPong = true
    session.path.start()
    this.#parts.lifecycle.control(encodeFrame.ping(nonce))
    return answer
  }

  /** Returns false for a pong without a ping. */
  pongReceived(nonce: Uint8Array): boolean {
    const answered = this.#pings.answer(nonce)
    if (answered === undefined) return false
    const bytes = this.#parts.receiver.receivedBytes - answered.receivedBytes
    const { window, roundTrips, sender } = this.#parts
    // A ping behind data of this side measures that queue.
    const aheadBytes = answered.sent.bytes - answered.confirmedBytes
    sender.window.confirm(answered.sent)
    const isShortest = answered.roundTripMs < (roundTrips.shortestMs ?? 0)
    if (window.probed() || isShortest || bytes + aheadBytes <= roundTripBytesMax)
      roundTrips.add(answered.roundTripMs)
    return true
  }

  /** Little data may be in flight beside urgent messages, and a ping measures how little. */
  expectUrgent(): void {
    if (!this.#parts.window.expectUrgent()) return
    this.#firstPing?.cancel()
    this.#firstPing = this.#parts.environment.clock.setTimer(windowDrainMs, () => {
      this.#firstPing = undefined
      if (this.#parts.lifecycle.isOpen) this.#ping().catch(() => {})
    })
  }

  /**
   * Measures the first round trip: a responder's settings are answered at once, an initiator's
   * finish when it is accepted.
   */
  measureHandshake(): void {
    const { clock } = this.#parts.environment
    const roundTripMs = clock.monotonicMs() - this.settingsMs
    this.#parts.roundTrips.add(Math.max(0, roundTripMs - handshakeWorkMs))
    this.#measurePath(this.#parts.connection.stream.isPadded ? 1 : firstPings, firstPingMs)
  }

  /**
   * Pings a quiet session at growing intervals. If many sessions begin together, the first pings
   * measure their common load. On a padded transport, the route's delays outweigh that.
   */
  #measurePath(pings: number, afterMs: number): void {
    const { receivedBytes } = this.#parts.receiver
    this.#firstPing = this.#parts.environment.clock.setTimer(afterMs, () => {
      this.#firstPing = undefined
      const bytes = this.#parts.receiver.receivedBytes - receivedBytes
      if (!this.#parts.lifecycle.isOpen || bytes > roundTripBytesMax) return
      this.#ping().catch(() => {})
      if (pings > 1) this.#measurePath(pings - 1, 2 * afterMs)
    })
  }

  end(reason: SessionError): void {
    this.#firstPing?.cancel()
    this.#pings.failAll(reason)
  }
}
