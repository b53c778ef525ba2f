// The settings of a libp2p node. Each has a default, and `checkP2PConfig` reports all mistakes at
// once.

import { multiaddr } from '@multiformats/multiaddr'
import { Libp2pError } from './errors.ts'
import * as limits from './limits.ts'

/** The settings of a libp2p node. */
export interface P2PConfig {
  /**
   * The multiaddrs to listen on: `/tcp`, `/tcp/…/ws`, and `/udp/…/quic-v1` if
   * @chainsafe/libp2p-quic is installed.
   */
  readonly listenAddresses: readonly string[]
  /** The addresses to announce to other peers, in place of those that the node listens on. */
  readonly announceAddresses: readonly string[]
  /**
   * The peers to connect to first, as multiaddrs that end in `/p2p/<peer id>`. Those that serve as
   * relays are used as relays.
   */
  readonly bootstrap: readonly string[]
  /** The most peers that the node is connected to; 100 by default. */
  readonly maxPeers: number
  /** How long one attempt to reach a peer may take, in ms; 10,000 by default. */
  readonly connectionTimeoutMs: number
  /** Finds peers in the local network, including those of other libp2p programs; off by default. */
  readonly mdns: boolean
  /**
   * Lets other peers reach this node through relays, and replaces a relayed connection with a
   * direct one where that is possible.
   */
  readonly relay: boolean
  /** Makes this node a relay for others, with these limits. */
  readonly relayServer: RelayLimits | undefined
  /** Stores records of other peers in the DHT. A node without this setting only sends requests. */
  readonly dhtServer: boolean
  /** The protocol id of the DHT to join. The public DHT of IPFS has `/ipfs/kad/1.0.0`. */
  readonly dhtProtocol: string
  /** Accepts connections with the plain Noise handshake of libp2p, which is not post-quantum; on by default. */
  readonly plainNoise: boolean
  /** Asks the router to open a port. This needs the package @libp2p/upnp-nat, and is off by default. */
  readonly upnp: boolean
}

/** The limits of a node that serves as a relay. */
export interface RelayLimits {
  /** The most clients with a reservation. */
  readonly maxClients: number
  /** How long a reservation lasts, in ms. */
  readonly reservationMs: number
  /** The most connections through the relay that one client may have open. */
  readonly maxCircuitsPerClient: number
  /** How long one connection through the relay may last, in ms. */
  readonly maxCircuitMs: number
  /** The most bytes that one connection through the relay may carry. */
  readonly maxCircuitBytes: number
}

export const relayDefaults: RelayLimits = {
  maxClients: limits.relayClientsMax,
  reservationMs: limits.relayReservationMs,
  maxCircuitsPerClient: limits.relayCircuitsOfClientMax,
  maxCircuitMs: limits.relayCircuitMs,
  maxCircuitBytes: limits.relayCircuitBytesMax,
}

export const p2pDefaults: P2PConfig = {
  listenAddresses: ['/ip4/0.0.0.0/tcp/0'],
  announceAddresses: [],
  bootstrap: [],
  maxPeers: limits.peersMax,
  connectionTimeoutMs: limits.connectionTimeoutMs,
  mdns: false,
  relay: true,
  relayServer: undefined,
  dhtServer: true,
  dhtProtocol: '/myelin/kad/1.0.0',
  plainNoise: true,
  upnp: false,
}

/** Fills in the defaults. Throws `LIBP2P_OPTION` with all mistakes. */
export function checkP2PConfig(given: Partial<P2PConfig> = {}): P2PConfig {
  const config = { ...p2pDefaults, ...given }
  const faults: string[] = []
  for (const name of ['listenAddresses', 'announceAddresses', 'bootstrap'] as const) {
    for (const address of config[name])
      if (!isMultiaddr(address)) faults.push(`${name} has "${address}", which is not a multiaddr`)
  }
  for (const address of config.bootstrap)
    if (!/\/p2p\/[^/]+$/.test(address)) faults.push(`"${address}" does not end in /p2p/<peer id>`)
  const { maxPeers, connectionTimeoutMs, relayServer, dhtProtocol } = config
  for (const [name, value] of Object.entries({ maxPeers, connectionTimeoutMs, ...relayServer }))
    if (!Number.isSafeInteger(value) || value < 1)
      faults.push(`${name} must be a whole number above 0`)
  if (!/^\/[\w./-]{1,100}$/.test(dhtProtocol))
    faults.push('dhtProtocol must be a name such as /my/kad')
  // QUIC uses the handshake of TLS.
  if (!config.plainNoise && config.listenAddresses.some((address) => address.includes('/quic-v1')))
    faults.push('plainNoise cannot be off with QUIC, whose handshake is not post-quantum either')
  if (faults.length === 0) return config
  const message = `the libp2p settings are wrong: ${faults.join('; ')}`
  throw new Libp2pError('LIBP2P_OPTION', message, { kind: 'usage' })
}

function isMultiaddr(text: string): boolean {
  try {
    return multiaddr(text).getComponents().length > 0
  } catch {
    return false
  }
}
