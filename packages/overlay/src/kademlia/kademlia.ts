// One member's part in the distributed hash table: it answers `find`, and looks keys up. This
// follows libp2p's Kademlia (github.com/libp2p/specs, kad-dht) with its provider records and its
// clients, but runs in sessions, so only admitted agents take part. A lookup ends at the first
// member at which its key is crowded, as in Coral, so a topic of thousands burdens no single member.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Presence } from '../membership/presence.ts'
import { distance, type Key, keysOf, positionOf } from './keys.ts'
import {
  alpha,
  bucketSize,
  contactsInAnswer,
  providersOfKeyMax,
  recordsHandedOverMax,
  replication,
} from './limits.ts'
import { lookUp } from './lookup.ts'
import { type Draft, flags, hasFlag, type RoutingMessage } from './message.ts'
import type { ProviderRecord, ProviderStore } from './provider-store.ts'
import type { Answered } from './requests.ts'
import { positionOfMember, type RoutingTable } from './routing-table.ts'

export interface KademliaParts {
  readonly agent: AgentId
  readonly clock: Clock
  readonly slowMs: number
  readonly table: RoutingTable
  readonly store: ProviderStore
  ask(server: Presence, draft: Draft, answered: Answered): void
  /** False for a member that has just failed, or that this agent may not call. */
  isUsable(member: Presence): boolean
  isNeighbour(agent: AgentId): boolean
}

export interface Query {
  readonly key: Key
  /** `read` has a caller that waits, `publish` stores this agent, and `explore` finds contacts. */
  readonly purpose: 'read' | 'publish' | 'explore'
  /** Members to begin with, instead of those in the routing table. */
  readonly start?: readonly Presence[] | undefined
  /** Whether a member is asked for the records that this agent should store. */
  takesOver?(from: AgentId): boolean
  /** Gets the number of members that have answered or failed so far. */
  isEnough?(asked: number): boolean
}

export interface Finding {
  readonly providers: readonly Presence[]
  /** There are more providers than these. */
  readonly isCrowded: boolean
  /** For the key of an agent: its neighbours, through which a tunnel reaches it. */
  readonly attachments: readonly AgentId[]
  /** How many members have answered or failed. */
  readonly asked: number
  /** Those that have answered, and so store a publication. */
  readonly answerers: readonly Presence[]
}

export class Kademlia {
  readonly #parts: KademliaParts

  constructor(parts: KademliaParts) {
    this.#parts = parts
  }

  answer(request: RoutingMessage): Draft {
    const { clock, table, store, isNeighbour } = this.#parts
    const { key, sender } = request
    const isCrowded = store.isCrowded(key, clock.wallMs())
    if (hasFlag(request, 'store')) store.add({ key, presence: sender })
    const isSender = (agent: AgentId) => agent === sender.agent
    const others = store.get(key).filter(({ agent }) => !isSender(agent))
    const providers = isCrowded || hasFlag(request, 'providers') ? others : []
    const isAttached = key.startsWith('a') && providers.some(({ agent }) => isNeighbour(agent))
    const handed = hasFlag(request, 'handOver') ? this.#recordsFor(sender) : []
    return {
      kind: 'answer',
      flags: (isCrowded ? flags.crowded : 0) | (isAttached ? flags.attached : 0),
      contacts: table.nearest(positionOf(key), contactsInAnswer, isSender),
      records: [...providers.map((presence) => ({ key, presence })), ...handed],
    }
  }

  find(query: Query, done: (finding: Finding) => void): void {
    const { agent, clock, slowMs, table, store, isUsable } = this.#parts
    const { key, purpose } = query
    const position = positionOf(key)
    const providers = new Map<AgentId, Presence>()
    const attachments: AgentId[] = []
    let asked = 0
    const answerers: Presence[] = []
    const recorded = new Set<AgentId>()
    let isCrowded = false
    const isClaimed = (one: Presence) => one.agent !== agent && keysOf(one).includes(key)
    const note = (presence: Presence) => {
      const known = providers.get(presence.agent)
      const isNewer = presence.incarnation > (known?.incarnation ?? 0)
      if (isNewer && (known !== undefined || keysOf(presence).includes(key)))
        providers.set(presence.agent, presence)
    }
    // The caller may be opening a session with the wanted agent, which a request to it would wait for.
    const mayAsk = (one: Presence) => one.agent !== agent && keysOf(one)[0] !== key && isUsable(one)
    const start = query.start ?? table.nearest(position, bucketSize)
    for (const presence of [...store.get(key), ...start]) note(presence)
    lookUp(start.filter(mayAsk), {
      clock,
      position,
      slowMs,
      width: purpose === 'explore' ? 1 : replication,
      parallel: purpose === 'read' ? alpha : 1,
      ask: (member, answered) => {
        const draft = findOf(query, member.agent)
        this.#parts.ask(member, draft, (answer) => {
          asked += 1
          if (answer === undefined) return answered(undefined)
          answerers.push(answer.sender)
          const records = answer.records.map(({ presence }) => presence).filter(isClaimed)
          for (const presence of [answer.sender, ...answer.contacts, ...records]) note(presence)
          const agents = new Set(records.map((one) => one.agent))
          for (const id of agents) recorded.add(id)
          // A flag ends the lookup, so it counts only with the records that it stands for.
          if (key.startsWith('a')) {
            if (hasFlag(answer, 'attached') && agents.size > 0) attachments.push(member.agent)
          } else isCrowded ||= hasFlag(answer, 'crowded') && agents.size >= providersOfKeyMax - 1
          answered(answer.contacts.filter(mayAsk))
        })
      },
      isEnough: () => isCrowded || attachments.length > 0 || query.isEnough?.(asked) === true,
      mayPassOver: (slow) => purpose !== 'read' || (providers.size > 0 && slow <= replication / 2),
      done: () => {
        // All lookups of a crowded key pass the same members, which must not get all its traffic too.
        const isKept = (one: Presence) => isClaimed(one) && (!isCrowded || recorded.has(one.agent))
        const found = [...providers.values()].filter(isKept).sort(newestFirst)
        isCrowded ||= found.length > providersOfKeyMax || store.isCrowded(key, clock.wallMs())
        const kept = found.slice(0, providersOfKeyMax)
        done({ providers: kept, isCrowded, attachments, asked, answerers })
      },
    })
  }

  /** The records for which a newcomer is among the nearest members (Kademlia §2.5), crowded keys last. */
  #recordsFor(newcomer: Presence): ProviderRecord[] {
    const { table, store } = this.#parts
    const isNear = (key: Key) => {
      const position = positionOf(key)
      const far = (member: Presence) => distance(positionOfMember(member), position)
      const last = table.nearest(position, replication)[replication - 1]
      return last === undefined || far(newcomer) <= far(last)
    }
    const lists = [...store.keys()]
      .filter(isNear)
      .map((key) => store.get(key).map((presence) => ({ key, presence })))
    return lists
      .sort((one, other) => one.length - other.length)
      .flat()
      .filter(({ presence }) => presence.agent !== newcomer.agent)
      .slice(0, recordsHandedOverMax)
  }
}

/** A subscriber also reads the providers of its topic, because it has to meet some of them. */
function findOf({ key, purpose, takesOver }: Query, to: AgentId): Draft {
  const isRead = purpose === 'read' || (purpose === 'publish' && key.startsWith('t'))
  const wishes =
    (purpose === 'publish' ? flags.store : 0) |
    (isRead ? flags.providers : 0) |
    (takesOver?.(to) ? flags.handOver : 0)
  return { kind: 'find', key, flags: wishes }
}

function newestFirst(one: Presence, other: Presence): number {
  return other.incarnation - one.incarnation
}
