// Notices within seconds that a path has died in silence. It runs only while something waits for the
// peer, so an idle session costs nothing. It counts its own ticks, because a process that was blocked
// has not read its sockets yet.

import type { Timer } from '@myelin/base'
import { progressBytesPerSecondMin } from '@myelin/base/progress'
import { RoamingStream } from '#platform'
import type { Connection } from '../connection.ts'
import { pathRetryMs, pathSilenceMs, pathTickMs } from '../limits.ts'
import type { Sender } from '../messages/sender.ts'
import type { Session } from '../session.ts'
import type { SessionEnvironment, SessionHandlers } from '../session-options.ts'
import type { Lifecycle } from './lifecycle.ts'

export interface PathWatchParts {
  readonly environment: Pick<SessionEnvironment, 'clock'>
  readonly connection: Pick<Connection, 'stream'>
  readonly lifecycle: Pick<Lifecycle, 'isOpen' | 'isClosed' | 'awaitsSettings'>
  readonly writer: { readonly isBlocked: boolean }
  readonly sender: Pick<Sender, 'window' | 'isEmpty'>
  readonly requests: { readonly pendingCount: number }
  readonly streams: { readonly openCount: number }
  readonly handlers: Pick<SessionHandlers, 'silent'>
  readonly owner: Session
  readonly session: {
    pump(): void
    readonly receivedBytes: number
    readonly liveness: { readonly awaitsPong: boolean }
    readonly outgoing: { announceQueuedAnswers(): void }
  }
}

export class PathWatch {
  /** Whether a transfer of the peer is being followed. */
  isReceiving = false
  readonly #parts: PathWatchParts
  #timer: Timer | undefined
  #receivedBytes = 0
  #silentMs = 0
  #nextAttemptMs = 0

  constructor(parts: PathWatchParts) {
    this.#parts = parts
  }

  /** Called when something begins to wait for the peer. */
  start(): void {
    if (this.#timer !== undefined || this.#parts.lifecycle.isClosed) return
    this.#receivedBytes = this.#parts.session.receivedBytes
    this.#timer = this.#parts.environment.clock.setTimer(pathTickMs, () => this.#tick())
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #tick(): void {
    const { lifecycle, sender, session } = this.#parts
    this.#timer = undefined
    if (lifecycle.awaitsSettings) return
    const newBytes = session.receivedBytes - this.#receivedBytes
    const isAsked = sender.window.awaitsMarker || session.liveness.awaitsPong
    this.#silentMs = isAsked && newBytes === 0 ? this.#silentMs + pathTickMs : 0
    if (this.#silentMs === 0) this.#nextAttemptMs = 3 * sender.window.expectedMs
    session.outgoing.announceQueuedAnswers()
    const isOwed = this.#probeSending(isAsked)
    this.#probeReceiving(newBytes)
    if (isOwed || this.isReceiving || session.liveness.awaitsPong || !sender.isEmpty) this.start()
    if (sender.window.isUnanswered) session.pump()
    if (this.#silentMs >= Math.max(pathSilenceMs, this.#nextAttemptMs)) void this.#leave()
  }

  /** Returns whether the peer has yet to confirm something that is waited for. */
  #probeSending(isAsked: boolean): boolean {
    const { lifecycle, writer, sender, requests, streams } = this.#parts
    const { window } = sender
    const isInUse = requests.pendingCount + streams.openCount > 0 || !sender.isEmpty
    const isUnconfirmed = window.unconfirmedBytes > 0 || window.isClosed
    const isOwed = isUnconfirmed && (isInUse || isAsked || !lifecycle.isOpen)
    if (isOwed && !writer.isBlocked && window.needsMarker) window.mark()
    return isOwed
  }

  /** A transfer of the peer that stops may have lost its path, and only the initiator can move it. */
  #probeReceiving(newBytes: number): void {
    const { lifecycle, owner, connection } = this.#parts
    const wasReceiving = this.isReceiving
    const canMove = owner.isInitiator && connection.stream instanceof RoamingStream
    this.isReceiving = canMove && newBytes >= progressBytesPerSecondMin
    if (wasReceiving && !this.isReceiving && lifecycle.isOpen) owner.ping().catch(() => {})
  }

  async #leave(): Promise<void> {
    const { environment, connection, lifecycle, session, handlers, owner } = this.#parts
    const { stream } = connection
    const { receivedBytes } = session
    const sinceMs = environment.clock.monotonicMs() - this.#silentMs
    this.#nextAttemptMs = this.#silentMs + pathRetryMs
    if (stream instanceof RoamingStream && (await stream.migrate())) return
    if (lifecycle.isOpen && session.receivedBytes === receivedBytes)
      handlers.silent?.(owner, sinceMs)
  }
}
