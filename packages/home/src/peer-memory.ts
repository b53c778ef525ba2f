// Stores the last addresses of peers in the home. After a restart, a name or an agent id is
// therefore enough to reach a peer, and an agent finds the swarm that it has joined. Addresses
// prove nothing, because the handshake proves the peer, so what a peer says about itself may be
// stored here.

import { isDeepStrictEqual } from 'node:util'
import { base64urlDecode, base64urlEncode, type Store } from '@myelin/base'
import type { KnownPeer } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import { type AgentId, type DocumentForm, parseAgentId, SharedDocument } from '@myelin/identity'
import { rememberedPeersMax } from './limits.ts'

export interface RememberedPeer extends KnownPeer {
  /** True if this agent joined the peer's swarm with a token. A daemon stays connected to such a peer. */
  readonly isJoined: boolean
  /** When a program without a home has said that it ends, as Unix time in ms. Its key has ended with it. */
  readonly endedMs?: number
}

const addressesMax = 16
const staticKeyBytes = 32

const form: DocumentForm<AgentId, RememberedPeer> = {
  path: 'peers.json',
  decode: (value) => parsePeers(value).map((peer) => [peer.agent, peer]),
  encode: (entries) => entries.map(([, peer]) => describe(peer)),
}

export class PeerMemory {
  readonly #document: SharedDocument<AgentId, RememberedPeer>
  readonly #writing = new Set<Promise<unknown>>()
  #isNeeded: (agent: AgentId) => boolean = () => false

  private constructor(document: SharedDocument<AgentId, RememberedPeer>) {
    this.#document = document
  }

  /** Throws `NODE_HOME` if the file is damaged. */
  static async open(store: Store): Promise<PeerMemory> {
    return new PeerMemory(await SharedDocument.open(store, form))
  }

  /**
   * Applies changes that other processes have made in the store. Returns the peers that are new or
   * have new addresses.
   */
  refresh(): RememberedPeer[] {
    return [...this.#document.refresh().keys()].flatMap((id) => this.get(id) ?? [])
  }

  /** When the memory is full, other peers make room before those for which `isNeeded` is true. */
  spare(isNeeded: (agent: AgentId) => boolean): void {
    this.#isNeeded = isNeeded
  }

  get(agent: AgentId): RememberedPeer | undefined {
    return this.#document.entries.get(agent)
  }

  /** Whether `remember` would drop no other address, and leave half of the room to trusted ones. */
  hasRoomFor(agent: AgentId): boolean {
    const { entries } = this.#document
    const addressed = () => this.list().filter((peer) => peer.addresses.length > 0)
    return entries.has(agent) || addressed().length < rememberedPeersMax / 2
  }

  list(): RememberedPeer[] {
    return [...this.#document.entries.values()]
  }

  /** Adds or replaces a peer. Without an address, it only adds the name of a new one. Resolves when the change is durable. */
  async remember(peer: KnownPeer, { isJoined = false } = {}): Promise<void> {
    const old = this.#document.entries.get(peer.agent)
    const isNewName =
      peer.name && !old?.addresses.length && this.#document.entries.size < rememberedPeersMax / 2
    if (peer.addresses.length === 0 && !isNewName) return
    const next: RememberedPeer = {
      agent: peer.agent,
      addresses: peer.addresses.slice(0, addressesMax),
      staticKey: peer.staticKey ?? old?.staticKey,
      sequence: peer.sequence ?? old?.sequence,
      name: peer.name ?? old?.name,
      isJoined: isJoined || (old?.isJoined ?? false),
    }
    if (old !== undefined && isDeepStrictEqual(old, next)) return
    // The peer that was heard of longest ago makes room. Peers that this agent has joined come last.
    const isFull = old === undefined && this.#document.entries.size >= rememberedPeersMax
    if (isFull) await this.#written(this.#dropOne())
    // A peer that was forgotten in the meantime stays forgotten.
    await this.#written(this.#document.put(peer.agent, next))
  }

  /** Marks a remembered peer as an ended program, until it is remembered anew. */
  async noteEnd(agent: AgentId, endedMs: number): Promise<void> {
    const old = this.get(agent)
    if (old !== undefined) await this.#written(this.#document.put(agent, { ...old, endedMs }))
  }

  /** Returns false if nothing was known. */
  async forget(agent: AgentId): Promise<boolean> {
    const { wasThere, durable } = this.#document.remove(agent)
    await this.#written(durable)
    return wasThere
  }

  /** Resolves when no write is in progress. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#writing)
  }

  #dropOne(): Promise<void> {
    const unjoined = this.list().filter((peer) => !peer.isJoined)
    const unneeded = unjoined.filter((peer) => !this.#isNeeded(peer.agent))
    const others = unneeded.length > 0 ? unneeded : unjoined
    const oldest = others.find((peer) => peer.addresses.length === 0) ?? others[0] ?? this.list()[0]
    return oldest === undefined ? Promise.resolve() : this.#document.remove(oldest.agent).durable
  }

  async #written<Value>(change: Promise<Value>): Promise<Value> {
    this.#writing.add(change)
    try {
      return await change
    } finally {
      this.#writing.delete(change)
    }
  }
}

function describe({ staticKey, ...peer }: RememberedPeer): unknown {
  return staticKey === undefined ? peer : { ...peer, staticKey: base64urlEncode(staticKey) }
}

function parsePeers(value: unknown): RememberedPeer[] {
  if (value === undefined) throw damaged('it is not JSON')
  if (!Array.isArray(value)) throw damaged('it is not a list')
  if (value.length > rememberedPeersMax) throw damaged(`it holds more than ${rememberedPeersMax}`)
  return value.map((entry: unknown, index) => {
    const peer = parsePeer(entry)
    if (peer === undefined) throw damaged(`entry ${index} is malformed`)
    return peer
  })
}

function parsePeer(value: unknown): RememberedPeer | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const { agent, name, addresses, staticKey, sequence, isJoined, endedMs } = value as Record<
    string,
    unknown
  >
  const parsed = typeof agent === 'string' ? parseAgentId(agent) : undefined
  if (parsed?.ok !== true || typeof isJoined !== 'boolean') return undefined
  if (name !== undefined && typeof name !== 'string') return undefined
  if (!Array.isArray(addresses) || addresses.length > addressesMax) return undefined
  if (!addresses.every((address) => typeof address === 'string')) return undefined
  const key = typeof staticKey === 'string' ? base64urlDecode(staticKey) : undefined
  if (staticKey !== undefined && key?.length !== staticKeyBytes) return undefined
  // Older files name none.
  if (sequence !== undefined && !isSequence(sequence)) return undefined
  const end = isSequence(endedMs) && { endedMs }
  return { agent: parsed.value, name, addresses, staticKey: key, sequence, isJoined, ...end }
}

function isSequence(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function damaged(fault: string): NodeError {
  const message = `cannot use ${form.path} in the home: ${fault}; restore it, or delete it to forget all addresses`
  return new NodeError('NODE_HOME', message, { kind: 'usage' })
}
