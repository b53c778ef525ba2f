// Settings for finding other agents.

import { group, integer, selection, texts } from '@myelin/feature'
import { discoveryNames } from '@myelin/overlay/basics'
import { peerAddressForm } from './setting-forms.ts'

export const discoverySettings = group(
  'How this agent finds others; see docs/guides/networks/peer-discovery.md.',
  {
    use: selection(
      'Discovery methods: the setting peers (static), multicast in the local network (mdns), a distributed hash table (dht), the members of the mesh (gossip), and the agents in discovery.bootstrap (bootstrap).',
      { choices: discoveryNames, default: ['static'] },
    ),
    bootstrap: texts(
      'Agents to contact first, for the method bootstrap. This does not make them trusted.',
      {
        default: [],
        form: peerAddressForm,
        itemsMax: 64,
      },
    ),
    connectionsMax: integer(
      'Number of discovered agents that stay connected. Others are connected when they are needed.',
      { default: 32, min: 0, max: 10_000, unit: 'agents' },
    ),
  },
)
