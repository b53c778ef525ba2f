// Adapts the number of bytes in flight to the path. A window below the bandwidth-delay product
// makes the sender wait for credit. With a larger one, data piles up in the buffers of the system,
// and urgent messages behind it. So a window has two sizes. While urgent messages share the
// session, it is the data rate times the shortest round trip, plus a half, because credit is
// announced up to a quarter of a window late. Otherwise the round trip counts as some milliseconds
// at least, because either process may pause that long while the other continues. Only round trips
// of a quiet session count: under load they would measure the queue that the window itself causes.

import type { RoundTrips } from './round-trips.ts'

/** The shortest time for which a data rate is computed. */
const rateMsMin = 5
/**
 * Credit is announced when a quarter of the window is used, so a peer that waits for credit has
 * sent at least 3/4 of it.
 */
const spare = 1.5
/**
 * A process may collect garbage or wait for the processor for this long without delaying a
 * transfer.
 */
const pauseMs = 5
/**
 * On a shorter path, the first window carries 80 MB/s and more, which is enough while there are
 * urgent messages.
 */
const nearRttMsMax = 3
/** A longer path was measured well enough, and another measurement would delay it. */
const probedRttMsMax = 20
/** How long after an urgent message the next one is expected. */
const urgencyMs = 2_000
/**
 * A busy process makes a near path look long. So while urgent messages come, a path that is not near
 * is measured again after this time, and then after twice the time before.
 */
const reprobeMsFirst = 100

export class AdaptiveWindow {
  bytes: number
  readonly #trips: RoundTrips
  readonly #bytesMin: number
  readonly #bytesMax: number | AdaptiveWindow
  /** Bytes that have arrived since then. */
  #bytes = 0
  #sinceMs: number
  #urgentUntilMs = 0
  /** Whether little data is in flight, so that a ping can measure the path. */
  #isProbing = false
  #probedMs = 0
  #reprobeMs = reprobeMsFirst
  /** The recent data rate, in bytes per ms. */
  #rate = 0
  /** The largest need since the last check. */
  #needBytes = 0
  /** Bytes that have arrived since then, which is at most half a round trip ago. */
  #burstBytes = 0
  #burstSinceMs = 0

  /**
   * Begins with `bytesMin` and returns to it. The maximum may be another window, which is that of
   * the session.
   */
  constructor(trips: RoundTrips, bytesMin: number, bytesMax: number | AdaptiveWindow) {
    this.#trips = trips
    this.#bytesMin = bytesMin
    this.#bytesMax = bytesMax
    this.bytes = bytesMin
    this.#sinceMs = trips.nowMs
  }

  /** Called when bytes have arrived or were read. Widens the window if it delays the peer. */
  taken(bytes: number): void {
    const { nowMs, shortestMs: rttMs } = this.#trips
    if (rttMs !== undefined && rttMs > pauseMs) this.#watchBurst(bytes, nowMs, rttMs)
    this.#bytes += bytes
    const elapsedMs = nowMs - this.#sinceMs
    // Over less than a round trip, or a few turns of the event loop, a rate only reflects the
    // pieces in which data arrives.
    if (rttMs === undefined || elapsedMs < Math.max(rttMs, rateMsMin)) return
    this.#rate = this.#bytes / elapsedMs
    this.#sinceMs = nowMs
    this.#bytes = 0
    const isUrgent = nowMs < this.#urgentUntilMs
    if (isUrgent && (this.#isProbing || rttMs <= nearRttMsMax)) {
      this.bytes = this.#bytesMin
      return
    }
    const needBytes = this.#needOf(isUrgent ? rttMs : Math.max(rttMs, pauseMs))
    this.#needBytes = Math.max(this.#needBytes, needBytes)
    if (needBytes > this.bytes) this.#widen()
  }

  #widen(): void {
    const max = typeof this.#bytesMax === 'number' ? this.#bytesMax : this.#bytesMax.bytes
    this.bytes = Math.max(this.bytes, Math.min(2 * this.bytes, max))
  }

  /**
   * Called for each urgent message: for a while, no more data should be in flight than the path
   * needs. Returns true if the path may be shorter than it seemed when the session began. Measure
   * it again once the data in flight has arrived, and then call `probed`.
   */
  expectUrgent(): boolean {
    const { nowMs, shortestMs: rttMs } = this.#trips
    const isNew = nowMs >= this.#urgentUntilMs
    this.#urgentUntilMs = nowMs + urgencyMs
    if (rttMs === undefined) return false
    if (isNew) this.#reprobeMs = reprobeMsFirst
    else {
      if (rttMs <= nearRttMsMax || nowMs - this.#probedMs < this.#reprobeMs) return false
      this.#reprobeMs *= 2
    }
    this.#probedMs = nowMs
    this.#isProbing = rttMs <= probedRttMsMax
    // A long path keeps its window. The ping counts if it is faster even so.
    if (!isNew && !this.#isProbing) return true
    const needBytes = this.#isProbing ? 0 : Math.ceil(this.#needOf(rttMs))
    this.bytes = Math.min(this.bytes, Math.max(this.#bytesMin, needBytes))
    return this.#isProbing
  }

  /**
   * Called when the path was measured. Returns true if so little data was in flight that the
   * measurement counts.
   */
  probed(): boolean {
    const wasProbing = this.#isProbing
    this.#isProbing = false
    return wasProbing
  }

  /**
   * After a lost packet, TCP holds back all that follows it, and then delivers it at once. Meanwhile
   * the peer runs out of credit, so the rate stays too low to widen the window. A steady flow does
   * not bring half a window in half a round trip. The bursts of a stream come from its reader.
   */
  #watchBurst(bytes: number, nowMs: number, rttMs: number): void {
    if (typeof this.#bytesMax !== 'number' || nowMs < this.#urgentUntilMs) return
    if (nowMs - this.#burstSinceMs > rttMs / 2) {
      this.#burstSinceMs = nowMs
      this.#burstBytes = 0
      return
    }
    this.#burstBytes += bytes
    if (this.#burstBytes < this.bytes / 2) return
    this.#needBytes = Math.max(this.#needBytes, this.bytes)
    this.#widen()
  }

  #needOf(rttMs: number): number {
    return spare * this.#rate * rttMs
  }

  /** Call this regularly. It halves a window of which little was needed since the last call. */
  relax(): void {
    if (this.#needBytes < this.bytes / 4)
      this.bytes = Math.max(this.#bytesMin, Math.floor(this.bytes / 2))
    this.#needBytes = 0
  }
}
