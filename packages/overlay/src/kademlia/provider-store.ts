// The provider records that a member stores for others: by key, the signed presences of the agents
// that have this id, name, prefix or topic. A record expires by the time of its signing, so passing
// it on does not prolong it.

import type { AgentId } from '@myelin/identity'
import type { Presence } from '../membership/presence.ts'
import { type Key, keysOf } from './keys.ts'
import { providersMax, providersOfKeyMax, recordLifetimeMs, republishMs } from './limits.ts'

export interface ProviderRecord {
  readonly key: Key
  readonly presence: Presence
}

interface Provider {
  presence: Presence
  keys: readonly Key[]
  isWithheld?: boolean
}

export class ProviderStore {
  readonly #byAgent = new Map<AgentId, Provider>()
  readonly #byKey = new Map<Key, Provider[]>()

  /** The number of agents with a record here. */
  get size(): number {
    return this.#byAgent.size
  }

  /** Ignores a key that the presence does not claim. In a full key, the oldest record makes room. */
  add({ key, presence }: ProviderRecord): void {
    this.update(presence)
    const known = this.#byAgent.get(presence.agent)
    const provider = known ?? { presence, keys: [] }
    if (!keysOf(provider.presence).includes(key) || provider.keys.includes(key)) return
    if (known === undefined && this.#byAgent.size >= providersMax) return
    const others = this.#byKey.get(key) ?? []
    if (others.length >= providersOfKeyMax) {
      const oldest = others.reduce((one, other) => (ageOrder(one, other) <= 0 ? one : other))
      this.#keep(oldest, (kept) => kept !== key)
    }
    provider.keys = [...provider.keys, key]
    this.#byAgent.set(presence.agent, provider)
    this.#byKey.set(key, [...(this.#byKey.get(key) ?? []), provider])
  }

  /** A newer presence replaces the stored one, and withdraws the keys that it no longer claims. */
  update(presence: Presence): void {
    const provider = this.#byAgent.get(presence.agent)
    if (provider === undefined || presence.incarnation <= provider.presence.incarnation) return
    provider.presence = presence
    provider.isWithheld = false
    this.#keep(provider, (key) => keysOf(presence).includes(key))
  }

  remove(agent: AgentId): void {
    const provider = this.#byAgent.get(agent)
    if (provider !== undefined) this.#keep(provider, () => false)
  }

  /** The records of an agent that does not answer are kept, because it does not know that it has to publish again. */
  withhold(agent: AgentId, isWithheld: boolean): void {
    const provider = this.#byAgent.get(agent)
    if (provider !== undefined) provider.isWithheld = isWithheld
  }

  get(key: Key): Presence[] {
    const providers = this.#byKey.get(key) ?? []
    return providers.flatMap(({ presence, isWithheld }) => (isWithheld ? [] : [presence]))
  }

  /** Whether the key is full of records whose agents have not missed a publication. */
  isCrowded(key: Key, nowMs: number): boolean {
    const isCurrent = ({ incarnation }: Presence) => nowMs - incarnation < republishMs.most
    return this.get(key).filter(isCurrent).length >= providersOfKeyMax
  }

  keys(): IterableIterator<Key> {
    return this.#byKey.keys()
  }

  expire(nowMs: number): void {
    for (const [agent, { presence }] of this.#byAgent)
      if (nowMs - presence.incarnation > recordLifetimeMs) this.remove(agent)
  }

  #keep(provider: Provider, isKept: (key: Key) => boolean): void {
    for (const key of provider.keys.filter((one) => !isKept(one))) {
      const others = (this.#byKey.get(key) ?? []).filter((other) => other !== provider)
      if (others.length > 0) this.#byKey.set(key, others)
      else this.#byKey.delete(key)
    }
    provider.keys = provider.keys.filter(isKept)
    if (provider.keys.length === 0) this.#byAgent.delete(provider.presence.agent)
  }
}

function ageOrder(one: Provider, other: Provider): number {
  return one.presence.incarnation - other.presence.incarnation
}
