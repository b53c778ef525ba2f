// The clients whose keys a server holds. A client is an agent together with an id that it has chosen, so no agent can
// use or delete the keys of another. Nothing else is kept about callers.

import type { Clock, Timer } from '@myelin/base'
import {
  clientsMax,
  keysKeptMs,
  peerClientsMax,
  visitorClientsMax,
  yieldsAfterMs,
} from './limits.ts'

export interface Sender {
  readonly peer: string
  /** False for an anonymous visitor. */
  readonly isNamed: boolean
}

interface Held extends Sender {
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
  use(sender: Sender, client: string): boolean {
    if (!this.has(client) && !this.#makeRoom(sender)) return false
    this.#held.get(client)?.expiry.cancel()
    this.#held.delete(client)
    const expiry = this.#clock.setTimer(keysKeptMs, () => this.forget(client))
    this.#held.set(client, { ...sender, usedMs: this.#clock.monotonicMs(), expiry })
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

  #makeRoom({ peer, isNamed }: Sender): boolean {
    const all = [...this.#held]
    const own = all.filter(([, held]) => held.peer === peer)
    const visitors = isNamed ? [] : all.filter(([, held]) => !held.isNamed)
    // The narrowest share that is full has to give the place.
    const shares = [
      [own, peerClientsMax],
      [visitors, visitorClientsMax],
      [all, clientsMax],
    ] as const
    const full = shares.find(([clients, max]) => clients.length >= max)?.[0]
    if (full === undefined) return true
    const [client, { usedMs }] = full[0]!
    if (this.#clock.monotonicMs() - usedMs < yieldsAfterMs) return false
    this.forget(client)
    return true
  }
}
