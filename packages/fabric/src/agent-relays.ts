// Relays in sessions: storing mail with a relay, handing it over to its recipient, and fetching it.
// There are three requests, and the policy of each agent decides which peers may use them
// (`relay-*`):
//
//   relay-keep    a parcel → signed receipts         relay-mail    sealed mail → nothing: the recipient has it
//   relay-record  an agent's key (32) → its newest peer record, or nothing

import { type Clock, describeError, hasReason, ok } from '@myelin/base'
import type { KnownPeer } from '@myelin/connections'
import {
  FabricError,
  isTooLarge,
  parseRelayAddress,
  Refusal,
  type RelayAddress,
} from '@myelin/connections'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { MailRelay, PeerRecordStore } from '@myelin/mail'
import {
  decodeParcel,
  encodeParcel,
  isUnderused,
  type MailKeeper,
  type MailKeepers,
  RecordSearch,
  relayAnswerMs,
  tooLargeForPath,
} from '@myelin/mail'
import type { Session } from '@myelin/session'
import type { Agent } from './agent.ts'

const keepTypeName = 'relay-keep'
const mailTypeName = 'relay-mail'
const recordTypeName = 'relay-record'

export type RelayAgent = Pick<
  Agent,
  'id' | 'types' | 'handle' | 'request' | 'peers' | 'sessions'
> & {
  learn(peer: KnownPeer): void
  isConnected(agent: AgentId): boolean
  transferredBytes?(agent: AgentId): number
  sessionsWith?(agent: AgentId): readonly Session[]
}

/** Registers the message types of relays. */
export function registerRelayTypes({ types }: Pick<Agent, 'types'>): void {
  for (const name of [keepTypeName, mailTypeName, recordTypeName])
    types.register<Uint8Array>({ name, encode: (bytes) => bytes, decode: ok })
}

// ── The relay ────────────────────────────────────────────────────────────────────────────────────────────

/** Serves other agents as a relay, until disposed. */
export function serveAsRelay(
  agent: RelayAgent,
  relay: MailRelay,
  book: Pick<PeerRecordStore, 'get'>,
): Disposable {
  const handlers = [
    agent.handle<Uint8Array>(keepTypeName, async ({ payload, from }) => {
      const parcel = decodeParcel(payload)
      if (!parcel.ok) throw new Refusal(parcel.fault)
      return await relay.keep(from, parcel.value)
    }),
    agent.handle<Uint8Array>(recordTypeName, ({ payload }) => {
      if (payload.length !== 32) throw new Refusal('relay_agent_invalid')
      return book.get(agentIdOf(payload))?.encoded ?? new Uint8Array(0)
    }),
  ]
  const watching = agent.sessions.watch((event) => {
    if (event.kind === 'connected') relay.pump(event.peer.agent)
  })
  for (const peer of agent.peers()) relay.pump(peer.agent)
  return {
    [Symbol.dispose]: () => {
      watching[Symbol.dispose]()
      for (const handler of handlers) handler[Symbol.dispose]()
    },
  }
}

/** For `MailRelay`: hands encrypted mail over to its recipient. */
export function handOverBy(agent: Pick<Agent, 'request'>) {
  return async (to: AgentId, sealed: Uint8Array): Promise<void> => {
    try {
      await agent.request(to, mailTypeName, sealed, { stallMs: relayAnswerMs })
    } catch (error) {
      const isRefused = error instanceof FabricError && error.code === 'FABRIC_HANDLER_REFUSED'
      if (isRefused && error.reason !== 'mail_no_room') throw new Refusal(error.message)
      if (isTooLarge(error)) throw new Refusal(describeError(error))
      throw error
    }
  }
}

// ── The recipient ────────────────────────────────────────────────────────────────────────────────────────

/**
 * Takes the mail that relays bring. `take` resolves with a fault if the mail is refused, and with
 * undefined if it was taken.
 */
export function fetchFromRelays(
  agent: Pick<Agent, 'handle'>,
  take: (sealed: Uint8Array, relay: AgentId) => Promise<string | undefined>,
): Disposable {
  return agent.handle<Uint8Array>(mailTypeName, async ({ payload, from }) => {
    const fault = await take(payload, from)
    if (fault !== undefined) throw new Refusal(fault, { reason: fault })
    return new Uint8Array(0)
  })
}

// ── The sender ───────────────────────────────────────────────────────────────────────────────────────────

/** The parts of `relayKeepers`. */
export interface RelayKeepersParts {
  readonly agent: RelayAgent
  readonly book: PeerRecordStore
  readonly clock: Clock
  /** This agent's relays, for recipients whose record names none. */
  readonly relays: readonly AgentId[]
}

/** Finds the relays that keep mail for each agent. */
export function relayKeepers({ agent, book, relays, clock }: RelayKeepersParts): MailKeepers {
  const watchers = new Set<(agent?: AgentId) => void>()
  /** All relays that were ever used. Other peers do not affect mail. */
  const used = new Set(relays)
  const relaysOf = (to: AgentId): readonly (Partial<RelayAddress> & { relay: AgentId })[] => {
    const named = book.get(to)?.addresses.flatMap((text) => parseRelayAddress(text) ?? []) ?? []
    for (const { relay } of named) used.add(relay)
    return named.length > 0 ? named : relays.map((relay) => ({ relay }))
  }
  const keeperOf = (relay: AgentId): MailKeeper => ({
    name: `relay ${relay}`,
    link: {
      transferredBytes: () => agent.transferredBytes?.(relay) ?? 0,
      outageMs: () => agent.sessionsWith?.(relay)[0]?.outageMs ?? 0,
      hasRoom: () => isUnderused(agent.sessionsWith?.(relay)[0]),
    },
    async keep(_to, parcel, signal) {
      try {
        const answer = await agent.request(relay, keepTypeName, encodeParcel(parcel), { signal })
        return (answer.payload as Uint8Array).slice()
      } catch (error) {
        const fact = `relay ${relay} does not take ${parcel.sealed.length} bytes`
        if (isTooLarge(error)) throw tooLargeForPath(`${fact} (its limits.messageBytesMax)`)
        if (!hasReason(error, 'relay_mail_too_large')) throw error
        throw tooLargeForPath(`${fact} (its limits under relay)`)
      }
    },
  })
  const search = new RecordSearch({
    book,
    clock,
    async ask(to) {
      for (const relay of relays) {
        if (!agent.isConnected(relay)) continue
        const { payload } = await agent.request(relay, recordTypeName, publicKeyOf(to))
        if (payload instanceof Uint8Array && payload.length > 0) return payload
      }
      return undefined
    },
    found: (to) => {
      for (const changed of watchers) changed(to)
    },
  })
  return {
    of(to) {
      const known = relaysOf(to).filter(({ relay }) => relay !== to)
      const open = known
        .filter(({ relay }) => agent.isConnected(relay))
        .map(({ relay }) => keeperOf(relay))
      const reason = known.length === 0 ? 'no relay is known' : 'no relay of the agent is connected'
      return { open, reason }
    },
    hasAny: (to) => relaysOf(to).some(({ relay }) => relay !== to),
    seekRecord: (to) => search.look(to),
    need(to) {
      const kept = relaysOf(to).flatMap(({ relay, address }) => {
        if (relay === to || relay === agent.id) return []
        if (address !== undefined)
          agent.learn({ agent: relay, addresses: [address], heardFrom: to })
        return [agent.sessions.keep(relay)]
      })
      return {
        [Symbol.dispose]: () => {
          for (const keeping of kept) keeping[Symbol.dispose]()
        },
      }
    },
    watch(changed) {
      watchers.add(changed)
      const watching = agent.sessions.watch((event) => {
        if (event.kind === 'connected' && used.has(event.peer.agent)) changed()
        if (event.kind === 'disconnected' && used.has(event.agent)) changed()
      })
      return {
        [Symbol.dispose]: () => {
          watchers.delete(changed)
          watching[Symbol.dispose]()
        },
      }
    },
  }
}
