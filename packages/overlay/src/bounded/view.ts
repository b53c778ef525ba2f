// Everything that a member of a bounded mesh knows about others: whom it has heard, its routing
// table, and the records that it stores. It decides what a message adds to these.

import { type AgentId, publicKeyOf } from '@myelin/identity'
import { type Key, keysOf } from '../kademlia/keys.ts'
import { recordLifetimeMs } from '../kademlia/limits.ts'
import { flags, hasFlag, type RoutingMessage } from '../kademlia/message.ts'
import { ProviderStore } from '../kademlia/provider-store.ts'
import { RoutingTable } from '../kademlia/routing-table.ts'
import type { Presence } from '../membership/presence.ts'
import { candidatesMax } from './limits.ts'
import { MemberList } from './member-list.ts'
import type { BoundedParts } from './ports.ts'

export class View {
  readonly list: MemberList
  readonly table: RoutingTable
  readonly store = new ProviderStore()
  /** Rises when the providers of a key may have changed. */
  revision = 0
  readonly #parts: BoundedParts
  /** When a member last said that this agent is behind a NAT, on the monotonic clock. */
  #translatedMs = Number.NEGATIVE_INFINITY

  constructor(parts: BoundedParts, isSeed: (agent: AgentId) => boolean) {
    this.#parts = parts
    this.list = new MemberList(parts.clock, (event) => {
      this.revision += 1
      parts.tell(event)
    })
    this.table = new RoutingTable(parts.signer.publicKey, isSeed)
  }

  /** The flags with which this agent says whether it answers lookups. */
  get ownFlags(): number {
    const { clock, mode } = this.#parts
    if (mode() !== 'auto') return mode() === 'server' ? flags.server | flags.confirmed : 0
    return clock.monotonicMs() - this.#translatedMs > recordLifetimeMs ? flags.server : 0
  }

  /** Whether another member may be called, as far as this agent knows. */
  isUsable(presence: Presence): boolean {
    return !this.list.isDown(presence) && this.mayCall(presence)
  }

  /** The same for one that may just have failed. */
  mayCall(presence: Presence): boolean {
    const { agent, admits, canCall } = this.#parts
    if (presence.agent === agent || presence.isLeaving) return false
    return admits?.(presence) !== false && canCall?.(presence) !== false
  }

  /** Learns from a message. `isHandedOver` says that this agent has asked for its records. */
  heard(message: RoutingMessage, isHandedOver: boolean): void {
    const { clock, isTranslated } = this.#parts
    const { sender } = message
    const nowMs = clock.wallMs()
    if (hasFlag(message, 'translated') && message.kind === 'answer')
      this.#translatedMs = clock.monotonicMs()
    const isServer =
      hasFlag(message, 'server') && (hasFlag(message, 'confirmed') || !isTranslated(sender))
    this.store.update(sender)
    this.store.withhold(sender.agent, false)
    this.list.heard(sender, isServer)
    if (isServer && this.isUsable(sender)) this.table.add(sender, nowMs, true)
    else this.table.remove(sender)
    for (const contact of message.contacts) {
      // A member that has become a client stays in the tables of others for a while.
      if (!this.isUsable(contact) || this.list.get(contact.agent)?.isServer === false) continue
      this.store.update(contact)
      this.table.add(contact, nowMs, false)
    }
    for (const record of isHandedOver ? message.records : [])
      if (this.isUsable(record.presence)) this.store.add(record)
  }

  /** Without a state, the member has only missed a request, and its records stay. */
  ended(agent: AgentId, incarnation: number, state?: 'failed' | 'left'): void {
    const known = Math.max(incarnation, this.list.get(agent)?.presence.incarnation ?? 0)
    const newest = known === 0 ? this.#parts.clock.wallMs() : known
    this.revision += 1
    this.table.remove({ agent, publicKey: publicKeyOf(agent) })
    if (state === 'left') this.store.remove(agent)
    if (state === 'failed') this.store.withhold(agent, true)
    this.list.ended(agent, newest, state)
  }

  /** The newest presence of each usable member with this key, among those found and, if they are few, those known here. */
  providers(key: Key, found: readonly Presence[] = []): Presence[] {
    const newest = new Map<AgentId, Presence>()
    const isMany = found.length > candidatesMax
    const known = isMany ? [] : [...this.list.living(), ...this.store.get(key)]
    for (const one of [...known.filter((other) => keysOf(other).includes(key)), ...found]) {
      const last = newest.get(one.agent) ?? this.list.get(one.agent)?.presence ?? one
      newest.set(one.agent, last.incarnation >= one.incarnation ? last : one)
    }
    return [...newest.values()].filter((one) => keysOf(one).includes(key) && this.isUsable(one))
  }

  expire(isInUse: (agent: AgentId) => boolean): void {
    const nowMs = this.#parts.clock.wallMs()
    this.revision += 1
    this.list.expire(isInUse)
    this.table.expire(nowMs)
    this.store.expire(nowMs)
  }
}
