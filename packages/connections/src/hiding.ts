// The rule of hiding: in which ways an agent may reach each peer. The dialer, the choice of a path for
// mail and the datagrams ask it, so a new transport or carrier of mail obeys it without knowing it.
// Its sources are stored: the settings, the pinned addresses of hidden peers, and the records of peers.

import type { AgentId, PeerRecord } from '@myelin/identity'
import type { DatagramTransport, StreamTransport } from '@myelin/transport'
import { darkAddress, isCamouflaged, onionAddress } from '@myelin/transport/hidden-address'
import type { AddressBook } from './address-book.ts'
import { hiddenError } from './errors.ts'
import { isCallable, onlyMixesEntry } from './record-entries.ts'

/** The only way to a peer: onion routes to a member, or the routes of a dark domain. */
export type HiddenRoute = 'onion' | 'dark'

export class Hiding {
  /** Whether everything that leaves the machine has to look like a visit to a web site. */
  readonly isCamouflaged: boolean
  /** Further sources of peers that others must not learn of. */
  readonly sources: ((peer: AgentId) => boolean)[] = []
  /** The record of a peer from an earlier run. */
  storedRecord: (peer: AgentId) => PeerRecord | undefined = () => undefined
  readonly #known: Pick<AddressBook, 'get' | 'pinned' | 'wasMetOpenly'>
  /** What the owners of records ask for. Each mail needs it. */
  readonly #terms = new WeakMap<PeerRecord, 'dark' | 'mix' | 'none'>()

  constructor(known: Pick<AddressBook, 'get' | 'pinned' | 'wasMetOpenly'>, isCamouflaged = false) {
    this.#known = known
    this.isCamouflaged = isCamouflaged
  }

  routeTo(peer: AgentId): HiddenRoute | undefined {
    const pinned = this.#known.pinned(peer)?.[0]
    if (pinned !== undefined && pinned === darkAddress(peer)) return 'dark'
    if (pinned !== undefined && pinned === onionAddress(peer)) return 'onion'
    // Any agent can write that address into its record, to get around the mixes of its senders.
    return this.#termOf(peer) === 'dark' && !this.#known.wasMetOpenly(peer) ? 'dark' : undefined
  }

  /** Whether others must not learn that this agent talks with the peer. */
  hides(peer: AgentId): boolean {
    return this.routeTo(peer) !== undefined || this.sources.some((hides) => hides(peer))
  }

  /** Whether the signed record of a peer asks for mail through mixes only. */
  wantsMixes(peer: AgentId): boolean {
    return this.#termOf(peer) === 'mix'
  }

  /** Whether the agent may dial or listen on an address at all. */
  allows(address: string): boolean {
    return !this.isCamouflaged || isCamouflaged(address)
  }

  /** Throws `FABRIC_HIDDEN` unless `allows` does. */
  require(address: string): void {
    if (this.allows(address)) return
    throw hiddenError(
      'this agent has htx.isRequired, so it uses only addresses with /htx over TCP; use such an address, or set htx.isRequired to false',
    )
  }

  /** Those of the addresses at which a peer may be called. Throws `FABRIC_HIDDEN` if none is left. */
  dialable(peer: AgentId, addresses: readonly string[]): readonly string[] {
    const route = this.routeTo(peer)
    const only = route && (route === 'dark' ? darkAddress(peer) : onionAddress(peer))
    const left = addresses.filter((one) => (only ? one === only : this.allows(one)))
    if (left.length > 0 || addresses.length === 0) return left
    if (route === undefined) this.require(addresses[0] as string)
    throw hiddenError('this peer is reached over onion routes only; leave out the address')
  }

  /** Returns why a peer may not get datagrams, which take no route. */
  datagramFault(peer: AgentId): string | undefined {
    if (this.routeTo(peer) === undefined) return undefined
    return 'datagrams cannot take the onion routes of a hidden peer; send messages'
  }

  /** Returns a transport that refuses what the agent may not use. */
  guard<Transport extends GuardedStreams>(transport: Transport): Transport {
    if (!this.isCamouflaged) return transport
    const checked =
      <Rest extends unknown[], Value>(use: (address: string, ...rest: Rest) => Promise<Value>) =>
      async (address: string, ...rest: Rest) => {
        this.require(address)
        return await use.call(transport, address, ...rest)
      }
    return { ...transport, dial: checked(transport.dial), listen: checked(transport.listen) }
  }

  guardDatagrams(transport: DatagramTransport | undefined): DatagramTransport | undefined {
    if (!this.isCamouflaged || transport === undefined) return transport
    return {
      kind: 'datagram',
      name: transport.name,
      handles: (address) => transport.handles(address),
      bind: async (address) => {
        this.require(address)
        return await transport.bind(address)
      },
    }
  }

  #termOf(peer: AgentId): 'dark' | 'mix' | 'none' {
    const [shown, stored] = [this.#known.get(peer)?.record, this.storedRecord(peer)]
    const record = (stored?.sequence ?? -1) > (shown?.sequence ?? -1) ? stored : shown
    if (record === undefined) return 'none'
    let term = this.#terms.get(record)
    if (term === undefined) {
      const { addresses } = record
      if (addresses.filter(isCallable).join() === darkAddress(peer)) term = 'dark'
      else term = addresses.includes(onlyMixesEntry) ? 'mix' : 'none'
      this.#terms.set(record, term)
    }
    return term
  }
}

type GuardedStreams = Pick<StreamTransport, 'dial' | 'listen'>
