// Who may use the dashboard. A link contains a code that works once, and the page that uses it gets
// a key. It sends the key in a header, so no other page can make a browser send it. Codes and keys
// are kept as hashes, in memory only.

import { createHash } from 'node:crypto'
import { base64urlEncode, type Clock, type Random, RecentMap } from '@myelin/base'
import { linkMs, linksMax, pageIdleMs, pagesMax } from './limits.ts'

export class PageAccess {
  readonly #clock: Clock
  readonly #random: Random
  /** Both maps hold the time at which an entry ends. */
  readonly #codes = new RecentMap<string, number>(linksMax)
  readonly #keys = new RecentMap<string, number>(pagesMax)

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  /** Makes a code for one link. */
  invite(): string {
    return this.#issue(this.#codes, linkMs)
  }

  /** Takes the code of a link, and returns the key for the page. */
  enter(code: string): string | undefined {
    const hash = hashOf(code)
    const endMs = this.#codes.peek(hash)
    this.#codes.delete(hash)
    if (endMs === undefined || endMs < this.#clock.monotonicMs()) return undefined
    return this.#issue(this.#keys, pageIdleMs)
  }

  admits(key: string): boolean {
    const hash = hashOf(key)
    const nowMs = this.#clock.monotonicMs()
    const endMs = this.#keys.peek(hash)
    if (endMs === undefined) return false
    this.#keys.delete(hash)
    if (endMs < nowMs) return false
    this.#keys.set(hash, nowMs + pageIdleMs)
    return true
  }

  #issue(entries: RecentMap<string, number>, forMs: number): string {
    const secret = base64urlEncode(this.#random.fill(new Uint8Array(32)))
    entries.set(hashOf(secret), this.#clock.monotonicMs() + forMs)
    return secret
  }
}

function hashOf(secret: string): string {
  return createHash('sha256').update(secret).digest('hex')
}
