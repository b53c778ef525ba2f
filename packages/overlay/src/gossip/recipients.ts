// Decides which peers get a message. A peer that may not receive it cannot pass it on either, so
// other subscribers take its place.

import type { AgentId } from '@myelin/identity'
import { someOf } from '../choice.ts'
import { standInListsMax } from './limits.ts'
import type { Content, GossipParts } from './ports.ts'

export interface RecipientsParts extends Pick<GossipParts, 'mayReceive' | 'random' | 'reserves'> {
  /** How many peers get a message at once. */
  readonly meshN: number
}

export class Recipients {
  readonly #parts: RecipientsParts
  /** By topic and type. They are chosen once in a heartbeat, because that takes a look at all members. */
  readonly #standIns = new Map<string, readonly AgentId[]>()

  constructor(parts: RecipientsParts) {
    this.#parts = parts
  }

  /** Whether a peer may get this message. */
  includes(peer: AgentId, content: Content): boolean {
    return this.#parts.mayReceive?.(peer, content) !== false
  }

  /** Returns those of the peers that get the message, and others if any of them may not. */
  among(peers: Iterable<AgentId>, content: Content): AgentId[] {
    const { mayReceive = () => true } = this.#parts
    const all = [...peers]
    const allowed = all.filter((peer) => mayReceive(peer, content))
    if (allowed.length < all.length) {
      const others = this.#standInsFor(content).filter((peer) => !all.includes(peer))
      allowed.push(...others.filter((peer) => mayReceive(peer, content)))
    }
    return allowed
  }

  /** Call this after each heartbeat. */
  refresh(): void {
    this.#standIns.clear()
  }

  #standInsFor(content: Content): readonly AgentId[] {
    const { reserves, mayReceive, meshN, random } = this.#parts
    const key = `${content.tag} ${content.type}`
    const known = this.#standIns.get(key)
    // Authors choose the types, so only some of them may cause a search.
    if (known !== undefined || this.#standIns.size >= standInListsMax) return known ?? []
    const allowed = (reserves?.(content.tag) ?? []).filter((peer) => mayReceive?.(peer, content))
    const chosen = someOf(allowed, meshN, random)
    this.#standIns.set(key, chosen)
    return chosen
  }
}
