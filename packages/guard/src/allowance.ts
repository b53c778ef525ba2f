// What a peer, a network or a type may still send. Token buckets limit messages and bytes per
// second, and a counter limits the bytes of a day until midnight UTC. If the rates change, the
// usage is kept.

import { type Clock, RecentMap } from '@myelin/base'
import { type Rate, TokenBucket } from './token-bucket.ts'

/** Rate limits. What is left out is not limited. */
export interface Rates {
  readonly messagesPerSecond?: number | undefined
  /** Messages that may arrive at once. The default is twice the number for one second. */
  readonly messagesBurst?: number | undefined
  readonly bytesPerSecond?: number | undefined
  /** Bytes that may arrive at once. The default is the number for one second. */
  readonly bytesBurst?: number | undefined
  /** Bytes from midnight to midnight UTC. */
  readonly bytesPerDay?: number | undefined
}

/** Which limit was exceeded. */
export type Excess = 'rate-limited' | 'quota-exhausted'

const dayMs = 86_400_000
/** Rules name few different rates, so the buckets of all peers share them. */
const sharedRates = new RecentMap<string, Rate>(64)

/** Counts usage against rate limits. */
export class Allowance {
  readonly #clock: Clock
  #messages: TokenBucket | undefined
  #bytes: TokenBucket | undefined
  #bytesPerDay: number | undefined
  #bytesToday = 0
  /** On the monotonic clock. */
  #dayEndsMs = 0

  constructor(rates: Rates, clock: Clock) {
    this.#clock = clock
    this.adopt(rates)
  }

  /** Returns undefined if the message is allowed, and counts it. */
  take(bytes: number, nowMs: number): Excess | undefined {
    if (this.#messages?.take(1, nowMs) === false) return 'rate-limited'
    if (this.#bytes?.take(bytes, nowMs) === false) {
      // A message that is larger than the burst passes when the bucket is full, and leaves a debt.
      if (!this.#bytes.had(this.#bytes.burst)) return 'rate-limited'
      this.#bytes.spend(bytes, nowMs)
    }
    if (this.#bytesPerDay === undefined) return undefined
    if (nowMs >= this.#dayEndsMs) this.#beginDay(nowMs)
    if (this.#bytesToday + bytes > this.#bytesPerDay) return 'quota-exhausted'
    this.#bytesToday += bytes
    return undefined
  }

  /** Whether there was room for the message at the last call. Since then there can only be more. */
  had(bytes: number): boolean {
    return (
      this.#isInQuota(bytes) &&
      this.#messages?.had(1) !== false &&
      this.#bytes?.had(bytes) !== false
    )
  }

  /** How long it takes until `take` allows the message. It reads the clock only if it has to. */
  delayMs(bytes: number): number {
    if (this.had(bytes)) return 0
    const nowMs = this.#clock.monotonicMs()
    return Math.max(
      this.#messages?.waitMs(1, nowMs) ?? 0,
      this.#bytes?.waitMs(Math.min(bytes, this.#bytes.burst), nowMs) ?? 0,
      // It is no use to wait with a message that is larger than the quota of a whole day.
      this.#isInQuota(bytes) || bytes > (this.#bytesPerDay ?? 0) ? 0 : this.#dayEndsMs - nowMs,
    )
  }

  /** Changes the rates and keeps the usage. */
  adopt(rates: Rates): void {
    const { messagesPerSecond, messagesBurst, bytesPerSecond, bytesBurst, bytesPerDay } = rates
    const nowMs = this.#clock.monotonicMs()
    const change = (bucket: TokenBucket | undefined, perSecond?: number, burst = 0) => {
      if (perSecond === undefined) return undefined
      const rate = sharedRates.take(`${perSecond} ${burst}`, () => ({ perSecond, burst }))
      bucket?.adopt(rate, nowMs)
      return bucket ?? new TokenBucket(rate, nowMs)
    }
    const messages = messagesBurst ?? (messagesPerSecond ?? 0) * 2
    this.#messages = change(this.#messages, messagesPerSecond, messages)
    this.#bytes = change(this.#bytes, bytesPerSecond, bytesBurst ?? bytesPerSecond)
    this.#bytesPerDay = bytesPerDay
  }

  #isInQuota(bytes: number): boolean {
    return this.#bytesPerDay === undefined || this.#bytesToday + bytes <= this.#bytesPerDay
  }

  #beginDay(nowMs: number): void {
    this.#bytesToday = 0
    this.#dayEndsMs = nowMs + dayMs - (this.#clock.wallMs() % dayMs)
  }
}
