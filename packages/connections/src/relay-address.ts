// An agent names its relays in its peer record, among its addresses:
// /ip4/192.0.2.1/tcp/4001/p2p/<relay>/p2p-circuit.

import { type AgentId, parseAgentId } from '@myelin/identity'

const circuit = /^(.+)\/p2p\/([^/]+)\/p2p-circuit$/

/** A relay and its address. */
export interface RelayAddress {
  readonly relay: AgentId
  readonly address: string
}

/** Returns the entry in a peer record that names a relay. */
export function relayAddressText({ relay, address }: RelayAddress): string {
  return `${address}/p2p/${relay}/p2p-circuit`
}

/** Returns the relay that an entry of a peer record names; undefined for other addresses. */
export function parseRelayAddress(text: string): RelayAddress | undefined {
  const [, address, id] = circuit.exec(text) ?? []
  const relay = parseAgentId(id ?? '')
  return relay.ok && address !== undefined ? { relay: relay.value, address } : undefined
}
