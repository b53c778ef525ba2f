// Limits how many requests one address may send. IPv6 addresses count by their /64, which belongs
// to one host.

import { type Clock, type Rate, RecentMap, TokenBucket } from '@myelin/base'
import { ratesMax } from '../limits.ts'

export class RequestRates {
  readonly #clock: Clock
  readonly #rate: Rate
  /**
   * A forgotten address starts with a full bucket. This limits the memory, and does not help a
   * single address.
   */
  readonly #buckets = new RecentMap<string, TokenBucket>(ratesMax)

  constructor(clock: Clock, rate: Rate) {
    this.#clock = clock
    this.#rate = rate
  }

  /** Returns false if there were too many requests. */
  take(address: string): boolean {
    const key = networkPart(address)
    const nowMs = this.#clock.monotonicMs()
    const bucket = this.#buckets.take(key, () => new TokenBucket(this.#rate, nowMs))
    return bucket.take(1, nowMs)
  }
}

/** `::ffff:10.0.0.1` counts as 10.0.0.1, and other IPv6 addresses by their first four groups. */
export function networkPart(address: string): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/i, '')
  if (!plain.includes(':')) return plain
  const [head = '', tail] = plain.split('::')
  const first = head === '' ? [] : head.split(':')
  const last = tail === undefined || tail === '' ? [] : tail.split(':')
  const zeros = new Array<string>(Math.max(0, 8 - first.length - last.length)).fill('0')
  return [...first, ...zeros, ...last].slice(0, 4).join(':')
}
