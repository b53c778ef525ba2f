// Which peers may leave offers of vaults, and when their offers end.

import type { FeatureHost } from '@myelin/feature'
import { blockOf } from '@myelin/guard'
import type { AgentId, TrustStore } from '@myelin/identity'

export class VaultPeers {
  readonly #access: Pick<FeatureHost, 'guard' | 'judge'>
  readonly #trust: TrustStore

  constructor(access: Pick<FeatureHost, 'guard' | 'judge'>, trust: TrustStore) {
    this.#access = access
    this.#trust = trust
  }

  /** Anyone can call a dark domain or run one, with a new key each time, so these peers may not. */
  mayOffer(peer: AgentId): boolean {
    if (this.isRemoved(peer)) return false
    if (this.#hasRoles(peer)) return true
    return this.#access.judge.of(peer).isAdmitted && !this.isAnonymous(peer)
  }

  isAnonymous(peer: AgentId): boolean {
    if (this.#hasRoles(peer)) return false
    const decision = this.#access.judge.of(peer)
    return decision.isAdmitted && ['guest', 'name', 'visit'].includes(decision.by)
  }

  /** Whether the peer was removed, or its certificate revoked. A block that ends does not count. */
  isRemoved(peer: AgentId): boolean {
    const block = blockOf(this.#access.guard, peer)
    return block === undefined ? this.#access.judge.isShut(peer) : block === 'removed'
  }

  /** Whether the stored trust list has the peer. Members of a mesh are not stored. */
  isListed(peer: AgentId): boolean {
    const entry = this.#trust.get(peer)
    return entry !== undefined && entry.source !== 'mesh'
  }

  /** An entry without roles only gives an onion service a name. */
  #hasRoles(peer: AgentId): boolean {
    return (this.#trust.get(peer)?.roles.length ?? 0) > 0
  }
}
