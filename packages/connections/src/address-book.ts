// The addresses of known peers, with the static key from a peer's record. With that key the next
// handshake can be the shorter XK.

import { proxyOfUnknownCaller, RecentMap } from '@myelin/base'
import { type AgentId, type PeerRecord, parseAgentId, readAgentId } from '@myelin/identity'
import { NewestRecords, type RecordMark } from '@myelin/session'
import { splitPeer } from '@myelin/transport'
import { darkTransportName, isCamouflaged } from '@myelin/transport/hidden-address'
import { FabricError } from './errors.ts'
import { knownPeersMax } from './limits.ts'
import { isNearAddress } from './near-address.ts'
import { anyPeer, type PeerRoom, peerToDrop } from './peer-room.ts'
import { isCallable, isRecordTerm, onlyCamouflagedEntry } from './record-entries.ts'

/**
 * Names a peer: its agent id, a name that this agent knows, or a multiaddr that ends in
 * `/p2p/<agent id>`.
 */
export type PeerTarget = string

/** What an agent knows about how to reach a peer. */
export interface KnownPeer {
  readonly agent: AgentId
  readonly addresses: readonly string[]
  /**
   * The peer's static X25519 key, which allows the shorter handshake; undefined if it is not known.
   */
  readonly staticKey?: Uint8Array | undefined
  /** Sequence number of the record that contained the static key. */
  readonly sequence?: number | undefined
  readonly name?: string | undefined
  /** The latest signed record of the peer. */
  readonly record?: PeerRecord | undefined
  /**
   * The peer that reported these addresses, for `learn`; it may be the agent itself. Without it,
   * the addresses come from this program and may lead anywhere.
   */
  readonly heardFrom?: AgentId | undefined
}

/** The address from which an agent called, or at which it answered. */
export interface Meeting {
  readonly transport: string
  readonly remoteAddress: string
}

/** Remembers the addresses and static keys of peers, and finds a peer by id, name or address. */
export class AddressBook {
  /** Looks for the addresses of an agent, and learns them. */
  locate: ((agent: AgentId) => Promise<void>) | undefined
  readonly #peers = new Map<AgentId, KnownPeer>()
  #newest = new NewestRecords()
  /**
   * Whether agents with a past session are on this machine or its local link; undefined if that
   * cannot be told.
   */
  readonly #isNear = new RecentMap<AgentId, boolean | undefined>(knownPeersMax)
  /** Peers that are reached only at these addresses, whatever else is known. */
  readonly #pinned = new Map<AgentId, readonly string[]>()
  /** Agents that have had a session in another way than as a dark domain. */
  readonly #metOpenly = new RecentMap<AgentId, true>(knownPeersMax)
  #hasNeighbours = false
  #room = anyPeer

  /**
   * Shares the newest records with the sessions, so that each side knows what the other has
   * learned.
   */
  share(newest: NewestRecords): void {
    this.#newest = newest
  }

  /** Sets which peers make room when the book is full. */
  spare(room: PeerRoom): void {
    this.#room = room
  }

  /** Returns what is known about a peer; undefined if nothing is. */
  get(agent: AgentId): KnownPeer | undefined {
    const known = this.#peers.get(agent)
    const addresses = this.#pinned.get(agent)
    return addresses === undefined ? known : { ...known, agent, addresses }
  }

  wasMetOpenly(agent: AgentId): boolean {
    return this.#metOpenly.peek(agent) === true
  }

  pinned(agent: AgentId): readonly string[] | undefined {
    return this.#pinned.get(agent)
  }

  /** From now on the peer is called only at these addresses; without any, at all that are known. */
  pin(agent: AgentId, addresses: readonly string[] | undefined): void {
    if (addresses === undefined) this.#pinned.delete(agent)
    else this.#pinned.set(agent, addresses)
  }

  /**
   * Adds addresses. New ones come first, older ones stay behind them. Information from a record
   * that its agent has replaced is ignored, and so are addresses of this machine that a peer on
   * another machine reports.
   */
  learn(peer: KnownPeer): void {
    const mark = markOf(peer)
    if (mark !== undefined && this.#newest.isReplaced(mark)) return
    if (mark !== undefined) this.#newest.note(mark)
    const known = this.#peers.get(peer.agent)
    const addresses = peer.addresses.filter(
      (address) => !isRecordTerm(address) && this.#mayLeadTo(address, peer, known),
    )
    this.#add({ ...peer, addresses }, mark)
  }

  #add(peer: KnownPeer, mark?: RecordMark): void {
    const known = this.#peers.get(peer.agent)
    // Another process of the same agent may show an older record than this one.
    const isOlder = mark !== undefined && mark.sequence < (known?.sequence ?? 0)
    const [newer, old] = isOlder ? [known, peer] : [peer, known]
    // A call to an address from before its camouflage would show the peer.
    const record = newer?.record ?? old?.record
    const isReported = peer.record !== undefined || peer.heardFrom !== undefined
    const isHidden = isReported && record?.addresses.includes(onlyCamouflagedEntry) === true
    const all = [...new Set([...peer.addresses, ...(known?.addresses ?? [])])]
    const addresses = (isHidden ? all.filter(isCamouflaged) : all).slice(0, 16)
    this.#peers.delete(peer.agent)
    const dropped = known ? undefined : peerToDrop(this.#peers, knownPeersMax, this.#room)
    if (dropped !== undefined) this.#peers.delete(dropped)
    this.#peers.set(peer.agent, {
      agent: peer.agent,
      // The record often has the same list, which then is not kept twice.
      addresses: record?.addresses.join() === addresses.join() ? record.addresses : addresses,
      staticKey: newer?.staticKey ?? old?.staticKey,
      sequence: newer?.sequence ?? newer?.record?.sequence ?? old?.sequence,
      name: peer.name ?? known?.name,
      record,
    })
  }

  /** Called before the information that a session has proved is learned. */
  met(agent: AgentId, meeting: Meeting): void {
    if (meeting.transport !== darkTransportName) this.#metOpenly.set(agent, true)
    const isNear = isNearby(meeting)
    const known = this.#isNear.peek(agent)
    // An agent that has called from this machine is on it, whichever way it connects later.
    this.#isNear.set(agent, known === true || (isNear ?? known))
    this.#hasNeighbours ||= isNear === true
  }

  /**
   * Learns a record that a session has proved. The peer's own name is kept only if this agent has
   * none for it.
   */
  learnRecord(record: PeerRecord): void {
    const name =
      this.#peers.get(record.agent)?.name ?? (record.name === '' ? undefined : record.name)
    this.learn({
      agent: record.agent,
      addresses: record.addresses.filter(isCallable),
      staticKey: record.staticKey,
      name,
      record,
    })
  }

  /** Forgets a static key that turned out to be outdated. */
  forgetStaticKey(agent: AgentId): void {
    const known = this.#peers.get(agent)
    if (known !== undefined) this.#peers.set(agent, { ...known, staticKey: undefined })
  }

  /**
   * `otherwise` is asked about a name that no peer has. Throws `FABRIC_PEER_UNKNOWN` with a message
   * that names the correct form.
   */
  resolve(target: PeerTarget, otherwise?: (name: string) => AgentId | undefined): AgentId {
    // Known agents were checked when they were added.
    if (this.#peers.has(target as AgentId)) return target as AgentId
    if (target.startsWith('/')) return this.#resolveAddress(target)
    const parsed = parseAgentId(target)
    if (parsed.ok) return parsed.value
    const copied = readAgentId(target)
    if (copied?.ok) return copied.value
    // An agent cannot take another's place by using a part of that agent's id as its name.
    if (copied !== undefined) {
      const message = `"${target}" is not a valid agent id; copy all of its 52 characters`
      throw new FabricError('FABRIC_PEER_UNKNOWN', message, { kind: 'usage' })
    }
    const named = this.named((name) => name === target)
    if (named.length === 1 && named[0] !== undefined) return named[0]
    const found = named.length === 0 ? otherwise?.(target) : undefined
    if (found !== undefined) return found
    const fault = named.length === 0 ? 'no peer has this name' : 'several peers have this name'
    throw new FabricError(
      'FABRIC_PEER_UNKNOWN',
      `"${target}": ${fault}; give an agent id or an address with /p2p/`,
      { kind: 'usage' },
    )
  }

  /** Returns the peers whose name `matches`. */
  named(matches: (name: string | undefined) => boolean): AgentId[] {
    return [...this.#peers.values()].filter(({ name }) => matches(name)).map(({ agent }) => agent)
  }

  #mayLeadTo(address: string, news: KnownPeer, known: KnownPeer | undefined): boolean {
    const { agent, heardFrom, record = known?.record } = news
    const isClaimed = heardFrom !== undefined || record?.addresses.includes(address) === true
    if (!isClaimed || known?.addresses.includes(address) || !isNearAddress(address)) return true
    // Agents of one machine also hear of each other through tunnels and from third agents.
    return this.#isNear.peek(heardFrom ?? agent) ?? this.#hasNeighbours
  }

  #resolveAddress(target: string): AgentId {
    const { address, peer } = splitPeer(target)
    const parsed = peer === undefined ? undefined : parseAgentId(peer)
    if (!parsed?.ok) {
      throw new FabricError(
        'FABRIC_PEER_UNKNOWN',
        `${target} does not name an agent; add /p2p/<agent id> to its end`,
        { kind: 'usage' },
      )
    }
    // An address that the program itself names is trusted.
    this.#add({ agent: parsed.value, addresses: [address] })
    return parsed.value
  }
}

/** Undefined if the information comes from no record. */
function markOf({ agent, record, staticKey, sequence = record?.sequence }: KnownPeer) {
  const key = record?.staticKey ?? staticKey
  return key === undefined || sequence === undefined
    ? undefined
    : { agent, sequence, staticKey: key }
}

/** Undefined for peers that were reached through other agents or in memory. */
function isNearby({ transport, remoteAddress }: Meeting): boolean | undefined {
  if (transport === 'ipc' || transport === 'shm') return true
  if (proxyOfUnknownCaller(remoteAddress) !== undefined) return false
  const isDirect = /^(?:\/libp2p)?\/(?:ip|dns)/.test(remoteAddress)
  return isDirect && !remoteAddress.includes('/p2p-circuit')
    ? isNearAddress(remoteAddress)
    : undefined
}
