// Claims that have to be passed on. The newest come first, and each is sent a limited number of
// times, after which all members very probably have it.

import { type Claim, isAccusation } from './claims.ts'
import { claimsQueuedMax } from './limits.ts'

/** The bytes that a claim needs in a message in addition to its own. */
const headBytes = 3

export class Rumours {
  readonly #isCurrent: (claim: Claim) => boolean
  /** Claims by how often they were sent, with the oldest first. */
  readonly #levels: Map<string, Claim>[] = []
  #size = 0

  /** Claims that were replaced by newer ones are not sent. */
  constructor(isCurrent: (claim: Claim) => boolean) {
    this.#isCurrent = isCurrent
  }

  get size(): number {
    return this.#size
  }

  /** Adds a claim, which replaces an older one of the same agent about the same subject. */
  add(claim: Claim): void {
    const key = keyOf(claim)
    for (const level of this.#levels) if (level.delete(key)) this.#size -= 1
    if (this.#size >= claimsQueuedMax) return
    this.#level(0).set(key, claim)
    this.#size += 1
  }

  /**
   * Returns the claims for one message to each of `listeners`. A claim is removed after `timesMax`
   * times.
   */
  take(bytesMax: number, listeners: number, timesMax: number): Claim[] {
    const taken: [string, Claim, number][] = []
    let bytes = 0
    for (const [times, level] of this.#levels.entries()) {
      for (const [key, claim] of level) {
        if (!this.#isCurrent(claim)) {
          level.delete(key)
          this.#size -= 1
          continue
        }
        if (bytes + claim.encoded.length + headBytes > bytesMax) break
        bytes += claim.encoded.length + headBytes
        taken.push([key, claim, times])
      }
    }
    for (const [key, claim, times] of taken) {
      this.#levels[times]?.delete(key)
      if (times + listeners < timesMax) this.#level(times + listeners).set(key, claim)
      else this.#size -= 1
    }
    return taken.map(([, claim]) => claim)
  }

  #level(times: number): Map<string, Claim> {
    while (this.#levels.length <= times) this.#levels.push(new Map())
    return this.#levels[times] as Map<string, Claim>
  }
}

function keyOf(claim: Claim): string {
  return isAccusation(claim) ? `${claim.accused} ${claim.accuser}` : claim.agent
}
