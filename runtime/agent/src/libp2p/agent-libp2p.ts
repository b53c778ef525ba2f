// An agent on libp2p: a node with the agent's key, and sessions over it that move to a better path
// as soon as there is one.

import { type Clock, describeError, type Logger, type Random } from '@myelin/base'
import type { PeerInfo } from '@myelin/fabric'
import type { AgentMesh } from '@myelin/feature'
import type { Home } from '@myelin/home'
import { type AgentId, fileKeys, type SigningKey } from '@myelin/identity'
import type { P2PNode } from '@myelin/libp2p'
import type { StreamTransport } from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'
import type { AgentCore } from '../core.ts'

export interface AgentLibp2pParts {
  readonly configuration: Configuration
  readonly home: Home
  readonly passphrase: string | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Decides whether connections from an address are accepted, before any handshake. */
  admits(remoteAddress: string): boolean
}

/** Starts the node, if the configuration asks for one. Throws `LIBP2P_PACKAGE` if libp2p is not installed. */
export async function openAgentLibp2p(parts: AgentLibp2pParts): Promise<P2PNode | undefined> {
  const { libp2p: settings } = parts.configuration
  if (!settings.isOn) return undefined
  const { keys, trust } = parts.home
  const isTrusted = (peer: string) => trust.get(peer as AgentId) !== undefined
  const serves = settings.relayFor === 'trusted' ? isTrusted : undefined
  const quantumKey = settings.mlDsaKey ? await openQuantumKey(parts) : undefined
  const { openP2PNode } = await import('@myelin/libp2p')
  return await openP2PNode(
    { ...parts, keys, quantumKey, serves },
    {
      listenAddresses: settings.listen,
      announceAddresses: settings.announce,
      bootstrap: settings.bootstrap,
      maxPeers: settings.peersMax,
      connectionTimeoutMs: settings.connectMs,
      mdns: settings.mdns,
      relay: settings.useRelays,
      relayServer: settings.serveRelay
        ? {
            maxClients: settings.relayClientsMax,
            reservationMs: settings.relayReservationMs,
            maxCircuitsPerClient: settings.relayCircuitsOfClientMax,
            maxCircuitMs: settings.relayCircuitMs,
            maxCircuitBytes: settings.relayCircuitBytesMax,
          }
        : undefined,
      dhtServer: settings.dhtServer,
      plainNoise: settings.plainNoise,
      upnp: settings.upnp,
    },
  )
}

/** Created at its first use and stored in the home. In memory, it lives as long as the node that signs with it. */
async function openQuantumKey({ home, passphrase, random }: AgentLibp2pParts): Promise<SigningKey> {
  const label = 'ml-dsa'
  const provider = fileKeys({ store: home.store, passphrase, random })
  return (await provider.open(label)) ?? (await provider.generate(label, 'ml-dsa-87'))
}

/** The transports and listeners that the agent gets. */
export function transportsOf(node: P2PNode | undefined): StreamTransport[] {
  return node === undefined ? [] : [node.sessions]
}

export interface Libp2pHost extends Pick<AgentCore, 'fabric'> {
  readonly mesh: AgentMesh | undefined
  /** Resolves when the agent's record contains the address. */
  listen(address: string): Promise<void>
}

/** Accepts sessions over libp2p, and moves them to the best path. */
export async function listenOverLibp2p(
  agent: Libp2pHost,
  node: P2PNode,
  logger: Logger,
): Promise<void> {
  const improve = (id: string) => {
    const peer = agent.fabric.peers().find((info) => info.agent === id)
    const better = peer && betterWays(agent, node, peer)
    if (better === undefined || better.length === 0) return
    agent.fabric.move(id, better).catch((error) => {
      logger.log('debug', 'path-kept', { agent: id, reason: describeError(error) })
    })
  }
  node.watch((event) => {
    if (event.kind === 'direct') improve(event.peer.peer)
    else if (event.kind === 'addresses') agent.mesh?.announce()
  })
  agent.fabric.watchPeers((event) => {
    if (event.kind === 'connected') improve(event.peer.agent)
  })
  await agent.listen(`/libp2p/p2p/${agent.fabric.id}`)
}

/** Only the side that opened the session looks for a better path, because otherwise both would open one. */
function betterWays({ fabric }: Libp2pHost, node: P2PNode, peer: PeerInfo): string[] {
  if (peer.transport !== 'libp2p' || peer.direction !== 'out') return []
  const isRelayed = peer.remoteAddress.includes('/p2p-circuit')
  if (isRelayed && node.peer(peer.agent)?.isRelayed === false) return [`/libp2p/p2p/${peer.agent}`]
  const known = fabric.known(peer.agent as AgentId)?.addresses ?? []
  return known.filter((address) => !address.startsWith('/libp2p/'))
}
