// Congestion control for streams through holes. It follows the model of BBR (Cardwell et al., "BBR:
// Congestion-Based Congestion Control", 2016): send at the highest rate at which data was delivered
// lately, and keep no more in progress than twice what the path holds. Single losses do not slow it,
// because radio links lose packets without being full. Heavy loss does. Pure.

import { segmentBytesMax } from './limits.ts'

/** What is noted when a segment is sent, to measure the rate when it is acknowledged. */
export interface Departure {
  readonly sentMs: number
  readonly deliveredBytes: number
  readonly deliveredMs: number
  /** When the latest segment that was acknowledged by then had been sent. */
  readonly priorSentMs: number
  /** The sender had too little to send, so the path may be faster than it seems. */
  readonly isIdle: boolean
}

const windowBytesMin = 16 * segmentBytesMax
/** Doubles the rate in each round trip. */
const startGain = 2.77
/** One round trip tries for more, the next one empties the queue that this may have made. */
const cycleGains = [1.25, 0.75, 1, 1, 1, 1, 1, 1]
const roundsRemembered = 10
const tripRememberedMs = 10_000
/** Timers and acknowledgements come in bursts of about this length. */
const burstMs = 4
/** A round trip that loses more than this share reduces the rate. */
const lossShareMax = 0.2
const lossBackoff = 0.7

export class Pace {
  /** Moving averages of the round trip and of its deviation (RFC 6298), and the latest one. */
  tripMs = 100
  tripSpreadMs = 50
  latestTripMs = 100
  /** The shortest round trips of this period and of the one before. */
  #shortest = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
  #periodEndMs = Number.NEGATIVE_INFINITY
  /** The highest rate of each of the latest round trips, in bytes per ms, the newest last. */
  #rates: number[] = [0]
  #isStarting = true
  #start = { rate: 0, rounds: 0 }
  #round = { number: 0, endBytes: 0, delivered: 0, lost: 0 }
  #deliveredBytes = 0
  #deliveredMs = 0
  #priorSentMs = 0
  #idleUntilBytes = 0
  #budgetBytes = windowBytesMin
  #filledMs = 0

  get shortestTripMs(): number {
    return Math.min(...this.#shortest, this.tripMs)
  }

  /** The bytes that may be in flight. */
  get windowBytes(): number {
    const gain = this.#isStarting ? startGain : 2
    return Math.max(windowBytesMin, gain * this.#highestRate * (this.shortestTripMs + burstMs))
  }

  /** Returns the bytes that may leave now. */
  budgetBytes(nowMs: number): number {
    const rate = this.#sendingRate
    const burstBytes = Math.max(windowBytesMin, rate * burstMs)
    this.#budgetBytes = Math.min(burstBytes, this.#budgetBytes + rate * (nowMs - this.#filledMs))
    this.#filledMs = nowMs
    return this.#budgetBytes
  }

  /** The time until the budget is positive again. */
  get waitMs(): number {
    return Math.max(1, -this.#budgetBytes / this.#sendingRate)
  }

  depart(bytes: number, flyingBytes: number, nowMs: number): Departure {
    if (flyingBytes === 0) [this.#deliveredMs, this.#priorSentMs] = [nowMs, nowMs]
    this.#budgetBytes -= bytes
    return {
      sentMs: nowMs,
      deliveredBytes: this.#deliveredBytes,
      deliveredMs: this.#deliveredMs,
      priorSentMs: this.#priorSentMs,
      isIdle: this.#deliveredBytes <= this.#idleUntilBytes,
    }
  }

  /** The sender could send more, and has nothing. */
  idle(flyingBytes: number): void {
    this.#idleUntilBytes = this.#deliveredBytes + flyingBytes
  }

  delivered(bytes: number, nowMs: number): void {
    this.#deliveredBytes += bytes
    this.#deliveredMs = nowMs
    this.#round.delivered += 1
  }

  lost(): void {
    this.#round.lost += 1
  }

  /** Measures with the latest segment that an acknowledgement covers. */
  measure(departure: Departure, nowMs: number): void {
    this.#measureTrip(nowMs - departure.sentMs, nowMs)
    this.#priorSentMs = departure.sentMs
    const spanMs = Math.max(nowMs - departure.deliveredMs, departure.sentMs - departure.priorSentMs)
    const rate = (this.#deliveredBytes - departure.deliveredBytes) / Math.max(spanMs, 0.1)
    if (departure.deliveredBytes >= this.#round.endBytes) this.#endRound(departure.isIdle)
    if (!departure.isIdle || rate > this.#highestRate)
      this.#rates.push(Math.max(rate, this.#rates.pop() ?? 0))
  }

  /** Forgets the rate, because the path is another one or has been dead. */
  restart(): void {
    this.#rates = [0]
    this.#isStarting = true
    this.#start = { rate: 0, rounds: 0 }
    this.#periodEndMs = Number.NEGATIVE_INFINITY
    this.#shortest = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
  }

  get #highestRate(): number {
    return Math.max(...this.#rates)
  }

  get #sendingRate(): number {
    const tripMs = Math.max(1, this.tripMs)
    if (this.#isStarting) return startGain * Math.max(this.#highestRate, windowBytesMin / tripMs)
    const gain = cycleGains[this.#round.number % cycleGains.length] as number
    return Math.max(gain * this.#highestRate, (4 * segmentBytesMax) / tripMs)
  }

  #measureTrip(tripMs: number, nowMs: number): void {
    const isFirst = this.#periodEndMs === Number.NEGATIVE_INFINITY
    const spreadMs = Math.abs(tripMs - this.tripMs)
    this.tripSpreadMs = isFirst ? tripMs / 2 : 0.75 * this.tripSpreadMs + 0.25 * spreadMs
    this.tripMs = isFirst ? tripMs : 0.875 * this.tripMs + 0.125 * tripMs
    this.latestTripMs = tripMs
    const [present = tripMs, before = tripMs] = this.#shortest
    const isOver = nowMs >= this.#periodEndMs
    this.#shortest = isOver ? [tripMs, present] : [Math.min(present, tripMs), before]
    if (isOver) this.#periodEndMs = nowMs + tripRememberedMs
  }

  #endRound(isIdle: boolean): void {
    const { number, delivered, lost } = this.#round
    const isCongested = lost > 3 && lost > lossShareMax * (delivered + lost)
    const wasStarting = this.#isStarting
    if (isCongested) {
      const rateMax = lossBackoff * this.#highestRate
      this.#rates = this.#rates.map((rate) => Math.min(rate, rateMax))
      this.#isStarting = false
    }
    if (!isIdle) {
      const rate = this.#highestRate
      const { rounds } = this.#start
      this.#start =
        rate > 1.25 * this.#start.rate
          ? { rate, rounds: 0 }
          : { ...this.#start, rounds: rounds + 1 }
      this.#isStarting &&= this.#start.rounds < 3
      this.#rates = [...this.#rates, 0].slice(-roundsRemembered)
    }
    // The start has filled a queue, so the cycle begins where it empties one.
    const next = wasStarting ? 1 : number + 1
    this.#round = { number: next, endBytes: this.#deliveredBytes, delivered: 0, lost: 0 }
  }
}
