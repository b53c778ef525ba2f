// Checks whether a session still works: pings without an answer, round trips that take too long on
// average, or a queue that does not move. The session's heartbeat ends a session whose peer is
// gone; this finds sessions that are open and do not work. Pure: it is called at regular intervals.

import { progressBytesPerSecondMin } from '@myelin/base/progress'
import type { Session } from '@myelin/session'
import {
  healthMissesMax,
  healthRoundTripMsMax,
  healthSamplesMin,
  healthStalledBytesMax,
} from './limits.ts'

/**
 * `unresponsive`: pings have no answer. `slow`: round trips take too long. `stalled`: the peer
 * accepts no messages.
 */
export type HealthFault = 'unresponsive' | 'slow' | 'stalled'

export interface HealthOptions {
  readonly missesMax?: number
  /** If it is set, it also counts round trips that wait behind a transfer. */
  readonly roundTripMsMax?: number | undefined
}

/** The weight of the newest round trip in the average. */
const newestWeight = 1 / 4
const unchecked = { bytesSent: 0, queuedBytes: 0, bytesReceived: 0, deliveredBytes: 0 }

export class Health {
  /** Checks in a row at which a ping had no answer. */
  misses = 0
  /** Checks in a row at which the queue had not moved. */
  stalls = 0
  /** Moving average, in ms; undefined before the first pong. */
  roundTripMs: number | undefined
  #samples = 0
  #isWaiting = false
  #last = unchecked

  /** Checks the session once, and sends the ping for the next check. */
  check(session: Session, options: HealthOptions = {}): HealthFault | undefined {
    // No message waits for an idle session, and its heartbeat notices when the peer has gone.
    if (session.isResting && !this.#isWaiting) return undefined
    const { missesMax = healthMissesMax, roundTripMsMax = healthRoundTripMsMax } = options
    const { bytesSent, bytesReceived, queuedBytes } = session.stats
    const { deliveredBytes } = session
    const isDelivering = deliveredBytes - this.#last.deliveredBytes > healthStalledBytesMax
    const isMoving =
      isDelivering || bytesReceived - this.#last.bytesReceived > healthStalledBytesMax
    const isStuck =
      !session.isHeldBack &&
      !isDelivering &&
      queuedBytes > 0 &&
      this.#last.queuedBytes > 0 &&
      bytesSent - this.#last.bytesSent <= healthStalledBytesMax
    this.stalls = isStuck ? this.stalls + 1 : 0
    this.#last = { bytesSent, queuedBytes, bytesReceived, deliveredBytes }
    this.misses = this.#isWaiting && !isMoving ? this.misses + 1 : 0
    // A transfer shows that the session works, and a padded ping costs a whole cell on every hop.
    if (isMoving && session.isPadded && options.roundTripMsMax === undefined)
      this.#isWaiting = false
    // A peer answers only a few pings while its transport is full.
    else if (!this.#isWaiting || isMoving) this.#ping(session, options)
    if (this.misses >= missesMax) return 'unresponsive'
    if (this.stalls >= missesMax) return 'stalled'
    const isKnown = this.#samples >= healthSamplesMin
    return isKnown && (this.roundTripMs ?? 0) > roundTripMsMax ? 'slow' : undefined
  }

  #ping(session: Session, { roundTripMsMax }: HealthOptions): void {
    const transferred = (): number => session.deliveredBytes + session.stats.bytesReceived
    const before = transferred()
    this.#isWaiting = true
    session.ping().then(
      (ms) => {
        this.#isWaiting = false
        const isQueued = transferred() - before >= (progressBytesPerSecondMin * ms) / 1000
        if (isQueued && roundTripMsMax === undefined && ms > healthRoundTripMsMax) return
        this.#samples += 1
        this.roundTripMs =
          this.roundTripMs === undefined
            ? ms
            : this.roundTripMs + (ms - this.roundTripMs) * newestWeight
      },
      () => {},
    )
  }
}
