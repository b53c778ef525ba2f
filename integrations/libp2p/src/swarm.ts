// Assembles the libp2p node: how connections are made, and which services run over them.

import type { GossipSub } from '@libp2p/gossipsub'
import type { Identify } from '@libp2p/identify'
import type { ConnectionGater, Libp2p, PeerId } from '@libp2p/interface'
import type { KadDHT } from '@libp2p/kad-dht'
import type { Ping } from '@libp2p/ping'
import { type Clock, ownVersion, type Random } from '@myelin/base'
import type { AgentKeys, ProvidedAgentKeys } from '@myelin/identity'
import type { Libp2pOptions } from 'libp2p'
import { libp2pKeyOf } from './agent-key.ts'
import { recordRules } from './agent-records.ts'
import { calmWalk } from './calm-walk.ts'
import { circuitLimit } from './circuit-limit.ts'
import { loadLibp2p } from './errors.ts'
import { hybridNoise, hybridNoiseProtocols } from './hybrid-noise.ts'
import { callsOfHostPerSecondMax, handshakesPendingMax } from './limits.ts'
import { type AddressView, addressView } from './nat-status.ts'
import { importQuic, importUpnp, libp2pModules } from './optional-packages.ts'
import type { P2PConfig, RelayLimits } from './p2p-config.ts'
import { patientDcutr } from './patient-dcutr.ts'

const { autoNATv2 } = libp2pModules().autoNat
const { circuitRelayServer, circuitRelayTransport } = libp2pModules().relay
const { gossipsub } = libp2pModules().gossipsub
const { identify, identifyPush } = libp2pModules().identify
const { kadDHT, passthroughMapper } = libp2pModules().dht
const { mdns } = libp2pModules().mdns
const { noise } = libp2pModules().noise
const { ping } = libp2pModules().ping
const { tcp } = libp2pModules().tcp
const { webSockets } = libp2pModules().webSockets
const { yamux } = libp2pModules().yamux
const { createLibp2p } = libp2pModules().core

/** Matches an address with a definite IP address and port, not 0.0.0.0, :: or port 0. */
const namedPlace = /^\/ip[46]\/(?!0\.0\.0\.0\/|::\/)[^/]+\/(?:tcp|udp)\/(?!0(?:\/|$))/

/** The services that run on each node. */
export interface Behaviour extends Record<string, unknown> {
  readonly identify: Identify
  readonly ping: Ping
  readonly dht: KadDHT
  readonly pubsub: GossipSub
  readonly addresses: AddressView
}

export type Swarm = Libp2p<Behaviour>
type Transports = NonNullable<Libp2pOptions['transports']>

export interface SwarmParts {
  readonly keys: AgentKeys | ProvidedAgentKeys
  readonly random: Random
  readonly clock: Clock
  /** Decides whether connections from an address are accepted; asked before any handshake. */
  readonly admits?: ((remoteAddress: string) => boolean) | undefined
  /** Decides which peers may use this node as a relay; all of them by default. */
  readonly serves?: ((peer: string) => boolean) | undefined
  /** Further transports, such as `memory()` in tests. */
  readonly transports?: Transports | undefined
}

/** Creates and starts the node of an agent. */
export async function createSwarm(config: P2PConfig, parts: SwarmParts): Promise<Swarm> {
  const { listenAddresses, announceAddresses, maxPeers, connectionTimeoutMs, relayServer } = config
  const swarm: Swarm = await createLibp2p({
    start: false,
    privateKey: libp2pKeyOf(parts.keys),
    nodeInfo: { name: 'myelin', version: ownVersion() },
    addresses: {
      // The last entry asks a relay for an address as soon as one is known.
      listen: [...listenAddresses, ...(config.relay ? ['/p2p-circuit'] : [])],
      announce: [...announceAddresses],
      // Public addresses are announced once other peers have confirmed them. An address that the
      // settings name needs no confirmation.
      appendAnnounce: listenAddresses.filter((address) => namedPlace.test(address)),
    },
    transports: await transportsOf(config, parts),
    connectionEncrypters: [
      ...hybridNoiseProtocols.map((protocol) => hybridNoise({ ...parts, protocol })),
      ...(config.plainNoise ? [noise()] : []),
    ],
    streamMuxers: [yamux()],
    peerDiscovery: config.mdns ? [mdns()] : [],
    connectionGater: gaterOf(parts, relayServer, (peer) => swarm.getConnections(peer)),
    connectionManager: {
      maxConnections: maxPeers,
      dialTimeout: connectionTimeoutMs,
      addressDialTimeout: Math.ceil(connectionTimeoutMs / 2),
      inboundUpgradeTimeout: connectionTimeoutMs,
      inboundConnectionThreshold: callsOfHostPerSecondMax,
      maxIncomingPendingConnections: handshakesPendingMax,
    },
    services: {
      identify: identify(),
      identifyPush: identifyPush(),
      ping: ping(),
      addresses: addressView,
      dht: kadDHT({
        protocol: config.dhtProtocol,
        clientMode: !config.dhtServer,
        // Nodes also run in private networks.
        peerInfoMapper: passthroughMapper,
        ...recordRules(parts.clock),
      }),
      pubsub: gossipsub({ allowPublishToZeroTopicPeers: true }),
      autoNat: autoNATv2(),
      ...(config.relay && { dcutr: patientDcutr() }),
      ...(relayServer && { relay: relayOf(relayServer) }),
      ...(config.upnp && { upnp: await loadUpnp() }),
    },
  })
  await swarm.start()
  return swarm
}

async function transportsOf(config: P2PConfig, parts: SwarmParts) {
  const all: Transports = [tcp(), webSockets(), ...(parts.transports ?? [])]
  all.push((components) => {
    components.randomWalk = calmWalk(components, parts)
    return circuitRelayTransport()(components)
  })
  if (!config.listenAddresses.some((address) => address.includes('/quic-v1'))) return all
  const { quic } = await loadLibp2p(importQuic, 'quic')
  return [...all, quic()]
}

async function loadUpnp() {
  const { uPnPNAT } = await loadLibp2p(importUpnp, 'upnp')
  // Otherwise the port is announced only after several other nodes have tried it, which a small
  // swarm does not have.
  return uPnPNAT({ autoConfirmAddress: true })
}

function relayOf({ maxClients, reservationMs, maxCircuitMs, maxCircuitBytes }: RelayLimits) {
  return circuitRelayServer({
    reservations: {
      maxReservations: maxClients,
      reservationTtl: reservationMs,
      defaultDurationLimit: maxCircuitMs,
      defaultDataLimit: BigInt(maxCircuitBytes),
    },
  })
}

function gaterOf(
  { admits = () => true, serves = () => true }: SwarmParts,
  relayServer: RelayLimits | undefined,
  connectionsOf: (peer: PeerId) => ReturnType<Swarm['getConnections']>,
): ConnectionGater {
  return {
    denyInboundConnection: ({ remoteAddr }) => !admits(remoteAddr.toString()),
    denyInboundRelayReservation: (peer) => !serves(peer.toString()),
    denyOutboundRelayedConnection: circuitLimit(relayServer?.maxCircuitsPerClient ?? 0, (peer) =>
      connectionsOf(peer).flatMap(({ streams }) => streams),
    ),
  }
}
