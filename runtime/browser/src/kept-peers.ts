// The agents that a page has joined or visits. No agent can call a page, so it stays connected to them.

import type { AgentId } from '@myelin/identity'
import { forgetPeer, rememberedPeers } from './home/joined-peers.ts'
import type { JoiningParts } from './joining.ts'

type KeptPeersParts = Pick<JoiningParts, 'fabric' | 'store' | 'trust' | 'judge'>

export class KeptPeers {
  readonly #parts: KeptPeersParts
  readonly #kept = new Map<AgentId, Disposable>()

  constructor(parts: KeptPeersParts) {
    this.#parts = parts
    parts.trust.watch((peer) => this.#trustChanged(peer))
  }

  list(): AgentId[] {
    return [...this.#kept.keys()]
  }

  keep(peer: AgentId): AgentId {
    if (!this.#kept.has(peer)) this.#kept.set(peer, this.#parts.fabric.keep(peer))
    return peer
  }

  /** Calls the agents that this one has joined earlier, and stays connected to them. */
  async rejoin(): Promise<void> {
    const { fabric, store, trust } = this.#parts
    for (const peer of await rememberedPeers(store)) {
      if (trust.get(peer.agent) === undefined) continue
      fabric.learn(peer)
      this.keep(peer.agent)
    }
  }

  /** An open session has the roles that the peer had at its beginning, so it ends. */
  #trustChanged(peer: AgentId): void {
    const { fabric, store, trust, judge } = this.#parts
    const entry = trust.get(peer)
    const unstored = judge.unstored.get(peer)
    judge.unstored.delete(peer)
    // A join has stored the trust with which its session has begun.
    if (entry !== undefined && entry.roles === unstored?.roles) return
    if (entry === undefined) {
      this.#kept.get(peer)?.[Symbol.dispose]()
      this.#kept.delete(peer)
      void forgetPeer(store, peer).catch(() => {})
    }
    void fabric.disconnect(peer).catch(() => {})
  }
}
