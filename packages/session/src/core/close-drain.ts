// Decides when a closing session says goodbye: once the peer has what was accepted, or when that
// stands still. Bytes in the buffers of the system would be lost with the connection.

import type { Timer } from '@myelin/base'
import { setProgressTimer } from '@myelin/base/progress'
import { farewellBytesMax } from '../limits.ts'
import type { Sender } from '../messages/sender.ts'
import type { Session } from '../session.ts'
import type { SessionEnvironment } from '../session-options.ts'
import type { StreamTable } from '../streams/stream-table.ts'

export interface CloseDrainParts {
  readonly environment: Pick<SessionEnvironment, 'clock' | 'closeTimeoutMs'>
  readonly sender: Pick<Sender, 'window' | 'isEmpty' | 'queuedBytes' | 'sentBytes'>
  readonly streams: Pick<StreamTable, 'hasOutput' | 'isFinishing' | 'queuedBytes'>
  readonly owner: Pick<Session, 'deliveredBytes' | 'outageMs' | 'stats' | 'agreement'>
}

export class CloseDrain {
  readonly #parts: CloseDrainParts
  readonly #timer: Timer
  /** A stream that is still being written gets this much time, and this much data may leave. */
  readonly #budget: { readonly untilMs: number; readonly sentBytes: number }
  /** The data that the peer has to confirm, once all of it has left. */
  #lastBytes: number | undefined

  constructor(parts: CloseDrainParts, stalled: () => void) {
    const { sender, streams, owner } = parts
    const { clock, closeTimeoutMs } = parts.environment
    const queuedBytes = sender.queuedBytes + streams.queuedBytes
    const isFarewell = queuedBytes + sender.window.unconfirmedBytes <= farewellBytesMax
    const tripsMs = Math.min(owner.outageMs, 4 * (owner.stats.roundTripMs ?? 0))
    const stallMs = closeTimeoutMs + (isFarewell ? tripsMs : owner.outageMs)
    this.#parts = parts
    this.#timer = setProgressTimer(
      { clock, stallMs, progress: () => owner.deliveredBytes },
      stalled,
    )
    this.#budget = {
      untilMs: clock.monotonicMs() + closeTimeoutMs,
      sentBytes: sender.sentBytes + 2 * queuedBytes,
    }
  }

  /** Call it whenever something was sent or confirmed. Returns true if nothing is left to wait for. */
  advance(): boolean {
    const { sender } = this.#parts
    const { window } = sender
    if (this.#lastBytes === undefined) {
      if (!sender.isEmpty || this.#hasStreamOutput) return false
      this.#lastBytes = this.#needsConfirmation ? sender.sentBytes : 0
      if (window.confirmed.dataBytes < this.#lastBytes) window.mark()
    }
    return window.confirmed.dataBytes >= this.#lastBytes
  }

  /** Returns the bytes that are still queued, or in flight and perhaps lost. */
  end(): number {
    const { sender, streams } = this.#parts
    const lastBytes = this.#lastBytes ?? sender.sentBytes + sender.queuedBytes + streams.queuedBytes
    this.#timer.cancel()
    return Math.max(0, lastBytes - sender.window.confirmed.dataBytes)
  }

  /** Within one machine, where sessions do not roam, the system delivers a short rest. */
  get #needsConfirmation(): boolean {
    const { sender, owner } = this.#parts
    const isRemote = owner.agreement.extensions?.includes('roaming') === true
    return isRemote || sender.window.isWideArea || sender.window.awaitsMarker
  }

  get #hasStreamOutput(): boolean {
    const { environment, sender, streams } = this.#parts
    const { untilMs, sentBytes } = this.#budget
    const isSpent = environment.clock.monotonicMs() >= untilMs && sender.sentBytes >= sentBytes
    return isSpent ? streams.isFinishing : streams.hasOutput
  }
}
