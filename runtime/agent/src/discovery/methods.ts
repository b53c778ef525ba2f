// Creates the discovery methods that the configuration names.

import type { Clock, Logger, Random } from '@myelin/base'
import type { AgentMesh } from '@myelin/feature'
import { NodeError } from '@myelin/feature'
import { parseAgentId } from '@myelin/identity'
import type { P2PNode } from '@myelin/libp2p'
import type { Discovery } from '@myelin/overlay'
import { splitPeer } from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'
import { gossip } from './gossip.ts'

export interface WaysParts {
  readonly agent: {
    readonly mesh: AgentMesh | undefined
    readonly network: { readonly libp2p: P2PNode | undefined }
  }
  readonly configuration: Configuration
  /** Methods of the program's own. Each replaces the built-in one with its name. */
  readonly others: readonly Discovery[]
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** Throws `NODE_CONFIGURATION` for a method that is not available. */
export function waysOf(parts: WaysParts): Discovery[] {
  const { agent, configuration, others } = parts
  const { discovery, peers } = configuration
  const ways: Record<Configuration['discovery']['use'][number], () => Discovery | undefined> = {
    static: () => named('static', peers),
    bootstrap: () => named('bootstrap', discovery.bootstrap),
    mdns: () => ({
      name: 'mdns',
      start: async (host) => (await import('./mdns-network.ts')).mdnsOfMachine(parts).start(host),
    }),
    gossip: () => agent.mesh && gossip(agent.mesh),
    dht: () => agent.network.libp2p?.discovery,
  }
  // Multicast shows every device of the network that there is an agent.
  const used = discovery.use.filter((name) => name !== 'mdns' || !configuration.htx.isRequired)
  return used.map((name) => {
    const way = others.find((other) => other.name === name) ?? ways[name]()
    if (way !== undefined) return way
    const hint = name === 'gossip' ? 'set mesh.isOn to true' : 'set libp2p.isOn to true'
    const message = `discovery.use names ${name}, which is not available; ${hint}`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  })
}

/** Agents that an operator has named. They count as available until they are removed. */
function named(name: Discovery['name'], addresses: readonly string[]): Discovery {
  return {
    name,
    start: async (host) => {
      for (const text of addresses) {
        const { address, peer = '' } = splitPeer(text)
        const agent = parseAgentId(peer)
        const lifetimeMs = Number.POSITIVE_INFINITY
        if (agent.ok) host.seen({ agent: agent.value, addresses: [address], lifetimeMs })
      }
      return new AsyncDisposableStack()
    },
  }
}
