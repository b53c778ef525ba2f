// The clients whose keys a server holds. A client is an agent together with an id that it has chosen, so no agent can
// use or delete the keys of another. Nothing else is kept about callers.

import type { Clock, Timer } from '@myelin/base'
import { clientsMax, keysKeptMs, peerClientsMax, yieldsAfterMs } from './limits.ts'

interface Held {
  readonly peer: string
  readonly usedMs: number
  readonly expiry: Timer
}

export class HeldClients {
  readonly #clock: Clock
  readonly #deleteKeys: (client: string) => void
  /** The one that was used longest ago comes first. */
  readonly #held = new Map<string, Held>()

  constructor(clock: Clock, deleteKeys: (client: string) => void) {
    this.#clock = clock
    this.#deleteKeys = deleteKeys
  }

  get size(): number {
    return this.#held.size
  }

  has(client: string): boolean {
    return this.#held.has(client)
  }

  /** Returns false if there is no room. Clients at work keep their place, or all would only ever send keys. */
  use(peer: string, client: string): boolean {
    if (!this.has(client) && !this.#makeRoom(peer)) return false
    this.#held.get(client)?.expiry.cancel()
    this.#held.delete(client)
    const expiry = this.#clock.setTimer(keysKeptMs, () => this.forget(client))
    this.#held.set(client, { peer, usedMs: this.#clock.monotonicMs(), expiry })
    return true
  }

  forget(client: string): void {
    this.#held.get(client)?.expiry.cancel()
    if (this.#held.delete(client)) this.#deleteKeys(client)
  }

  /** Without a peer, it forgets all clients. */
  forgetAll(peer?: string): void {
    for (const [client, held] of this.#held)
      if (peer === undefined || held.peer === peer) this.forget(client)
  }

  #makeRoom(peer: string): boolean {
    const all = [...this.#held]
    const own = all.filter(([, held]) => held.peer === peer)
    if (own.length < peerClientsMax && all.length < clientsMax) return true
    const [client, { usedMs }] = (own.length < peerClientsMax ? all : own)[0]!
    if (this.#clock.monotonicMs() - usedMs < yieldsAfterMs) return false
    this.forget(client)
    return true
  }
}
