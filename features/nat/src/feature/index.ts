// NAT traversal as a feature. It opens in an agent whose sessions may lead through others: in a mesh, or over libp2p.

import {
  type AllDuties,
  type Attachment,
  type Feature,
  flag,
  group,
  type HostOf,
  NodeError,
} from '@myelin/feature'
import type { AgentNat } from '../hole-punching.ts'
import type { Holes, NatCore } from './agent-nat.ts'

export interface NatNetwork {
  /** The type of the NAT in front of this agent, and the holes through it (docs/guides/networks/nat-traversal.md). */
  readonly nat: AgentNat | undefined
}

interface Shape {
  readonly attached: Attachment & { readonly network: NatNetwork; readonly holes?: Holes }
  readonly core: NatCore & {
    readonly isolation: object | undefined
    readonly configuration: {
      readonly mesh: { readonly isOn: boolean }
      readonly libp2p: { readonly isOn: boolean }
      readonly htx: { readonly isRequired: boolean }
    }
  }
}

type Settings = { readonly nat: typeof natSettings }

const natSettings = group(
  'NAT traversal by UDP hole punching; see docs/guides/networks/nat-traversal.md.',
  {
    punchHoles: flag(
      'Replace sessions through tunnels and relays with direct ones over UDP, and help peers to do so.',
      { default: true },
    ),
    guessPorts: flag(
      'Send up to 2,048 small packets to random ports of a symmetric router, or open 256 ports behind one.',
      { default: true },
    ),
    askRouter: flag('Ask the router to open the UDP port, by the Port Control Protocol (Linux).', {
      default: false,
    }),
  },
)

export const natTraversal: Feature<{ readonly nat: AgentNat | undefined }, Settings, Shape> = {
  name: 'nat',
  settings: { nat: natSettings },
  // Not among `messageTypes`, because peers learn from the refusal that an agent punches no holes.
  reservedTypes: ['mesh-observe', 'mesh-punch'],
  isConfigured: punchesHoles,
  attach: async (host, slot) => {
    const network = {
      get nat() {
        return slot.running?.nat
      },
    }
    if (!punchesHoles(host)) return { network }
    const holes = (await import('./agent-nat.ts')).prepareHoles(host)
    const { ports, transport } = holes
    const close = () => ports[Symbol.asyncDispose]()
    return { network, holes, transports: [transport], datagramTransport: ports.shared, close }
  },
  open: async (host, { holes }) => {
    const nat = holes && (await (await import('./agent-nat.ts')).startPunching(host, holes))
    const duties: AllDuties = {
      health: () => [],
      forgetPeer: async () => ({ remaining: [], unchecked: [] }),
      end: () => {
        const message = 'NAT traversal stores nothing; to turn it off, set nat.punchHoles = false'
        throw new NodeError('NODE_FEATURE', message, { kind: 'usage' })
      },
    }
    return { ...duties, nat, close: () => nat?.[Symbol.dispose]() }
  },
}

function punchesHoles({ settings, core }: HostOf<Settings, Shape>): boolean {
  const { mesh, libp2p, htx } = core.configuration
  const isHidden = htx.isRequired || core.isolation !== undefined
  return settings.nat.punchHoles && (mesh.isOn || libp2p.isOn) && !isHidden
}
