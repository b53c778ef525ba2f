// The logged-in users of a website. A site gives a page a join token that names its user, and the page is
// trusted until that token expires. Nothing is stored: after a restart, pages ask their site for another token.

import { type Clock, hexEncode, type Timer } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { PeerFacts } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'

export interface Visit {
  readonly user: string
  readonly roles: readonly string[]
  /** Unix time in ms. */
  readonly expiresMs: number
}

/** Of unused tokens, and of visits. The oldest gives way, and its page asks for another token. */
const entriesMax = 100_000

export class Visitors implements Disposable {
  readonly #watchers = new Set<(agent: AgentId) => void>()
  readonly #clock: Clock
  /** By the hash of their secrets. */
  readonly #offers = new Map<string, Visit>()
  readonly #visits = new Map<AgentId, Visit & { readonly timer: Timer }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  offer(secret: Uint8Array, visit: Visit): void {
    for (const [hash, { expiresMs }] of this.#offers) {
      if (this.#offers.size < entriesMax && this.#clock.wallMs() < expiresMs) break
      this.#offers.delete(hash)
    }
    this.#offers.set(hashOf(secret), visit)
  }

  /** The visit that a token would begin. */
  offered(secret: Uint8Array): Visit | undefined {
    const visit = this.#offers.get(hashOf(secret))
    return visit !== undefined && this.#clock.wallMs() < visit.expiresMs ? visit : undefined
  }

  /** Uses a token up, in the handshake of its holder or in its open session. */
  enter(agent: AgentId, secret: Uint8Array): void {
    const visit = this.offered(secret)
    if (visit === undefined) return
    this.#offers.delete(hashOf(secret))
    // What the page has begun for another user must not go on.
    if (this.of(agent)?.user !== visit.user) this.#end(agent)
    this.#remove(agent)
    const [oldest] = this.#visits.keys()
    if (oldest !== undefined && this.#visits.size >= entriesMax) this.#end(oldest)
    const timer = this.#clock.setTimer(visit.expiresMs - this.#clock.wallMs(), () =>
      this.#end(agent),
    )
    this.#visits.set(agent, { ...visit, timer })
    this.#notify(agent)
  }

  of(agent: AgentId): Visit | undefined {
    return this.#visits.get(agent)
  }

  /** Calls `watcher` when a visit has begun, changed or ended. */
  watch(watcher: (agent: AgentId) => void): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  [Symbol.dispose](): void {
    for (const agent of this.#visits.keys()) this.#remove(agent)
  }

  #end(agent: AgentId): void {
    if (this.#remove(agent)) this.#notify(agent)
  }

  #notify(agent: AgentId): void {
    for (const watcher of this.#watchers) watcher(agent)
  }

  #remove(agent: AgentId): boolean {
    this.#visits.get(agent)?.timer.cancel()
    return this.#visits.delete(agent)
  }
}

export function trustOfVisit(visit: Visit | undefined): PeerFacts['trusted'] {
  return visit && { by: 'visit', roles: visit.roles }
}

function hashOf(secret: Uint8Array): string {
  return hexEncode(sha256(secret))
}
