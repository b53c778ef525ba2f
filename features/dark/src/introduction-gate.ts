// Which callers an introduction point announces to a domain. Each level of work has a limit of its own, so a flood
// holds back only those callers that work no more than it does.

import { type Clock, hexEncode, type RecentMap, TokenBucket } from '@myelin/base'
import { workBytes, workHash, zeroBits } from '@myelin/crypto/work'
import { introductionRate, workLevels } from './limits.ts'

export class IntroductionGate {
  readonly #clock: Clock
  readonly #worked: RecentMap<string, true>
  readonly #buckets: readonly TokenBucket[]

  /** `worked` has the work that was used, at all points of this agent. */
  constructor(clock: Clock, worked: RecentMap<string, true>) {
    this.#clock = clock
    this.#worked = worked
    this.#buckets = workLevels.map(() => new TokenBucket(introductionRate, clock.monotonicMs()))
  }

  admits(announcement: Uint8Array): boolean {
    const hash = workHash(announcement.subarray(workBytes), announcement.subarray(0, workBytes))
    const mark = hexEncode(hash.subarray(16))
    // Work counts once.
    const bits = this.#worked.peek(mark) === undefined ? zeroBits(hash) : 0
    const nowMs = this.#clock.monotonicMs()
    const level = this.#buckets.findLastIndex(
      (bucket, at) => (workLevels[at] as number) <= bits && bucket.take(1, nowMs),
    )
    if (level > 0) this.#worked.take(mark, () => true)
    return level >= 0
  }
}
