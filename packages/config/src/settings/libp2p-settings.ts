// Settings for libp2p.

import { mib } from '@myelin/base'
import {
  choice,
  flag,
  group,
  hour,
  integer,
  milliseconds,
  minute,
  second,
  texts,
} from '@myelin/feature'
import { addressForm, swarmAddressForm } from './setting-forms.ts'

export const libp2pSettings = group(
  'libp2p, for agents in other networks and behind NAT; see docs/guides/networks/transports.md#libp2p. Needs its optional packages.',
  {
    isOn: flag('Run a libp2p node, and use it for sessions.', { default: false }),
    listen: texts('libp2p multiaddrs to listen on.', {
      default: ['/ip4/0.0.0.0/tcp/0'],
      form: addressForm,
      itemsMax: 16,
    }),
    announce: texts(
      'Addresses to announce instead of those in libp2p.listen, for example behind a forwarded port.',
      {
        default: [],
        form: addressForm,
        itemsMax: 16,
      },
    ),
    bootstrap: texts(
      'Nodes to contact first. Those that offer a relay service are used as relays.',
      {
        default: [],
        form: swarmAddressForm,
        itemsMax: 64,
      },
    ),
    useRelays: flag(
      'Accept connections through relays, and replace them with direct ones if possible.',
      { default: true },
    ),
    plainNoise: flag('Also connect to nodes that do not support the post-quantum handshake.', {
      default: true,
    }),
    mlDsaKey: flag(
      'Have an ML-DSA-87 key in addition to the agent key, and prove it to peers that ask.',
      {
        default: false,
      },
    ),
    upnp: flag('Ask the router to open a port. Needs @libp2p/upnp-nat.', { default: false }),
    mdns: flag('Find other libp2p programs in the local network.', { default: false }),
    dhtServer: flag('Store DHT records for others.', { default: true }),
    peersMax: integer('Maximum number of connected libp2p peers.', {
      default: 100,
      min: 1,
      max: 10_000,
      unit: 'peers',
    }),
    connectMs: integer(
      'Time limit of one connection attempt.',
      milliseconds(10 * second, 100, hour),
    ),
    serveRelay: flag('Serve as a relay for others.', { default: false }),
    relayFor: choice('Relay for all peers (everybody), or only for trusted ones (trusted).', {
      choices: ['everybody', 'trusted'],
      default: 'everybody',
    }),
    relayClientsMax: integer('Maximum number of peers that this relay serves at once.', {
      default: 100,
      min: 1,
      max: 10_000,
      unit: 'clients',
    }),
    relayCircuitsOfClientMax: integer(
      'Maximum number of connections through this relay that one peer may open.',
      {
        default: 10,
        min: 1,
        max: 1000,
        unit: 'circuits',
      },
    ),
    relayReservationMs: integer(
      'How long a reservation at this relay lasts before it has to be renewed.',
      milliseconds(hour, minute, 24 * hour),
    ),
    relayCircuitMs: integer(
      'How long a connection through this relay may last.',
      milliseconds(2 * minute, second, 24 * hour),
    ),
    relayCircuitBytesMax: integer('Maximum bytes that a connection through this relay may carry.', {
      default: 120 * mib,
      min: 65_536,
      max: 1024 * 1024 * mib,
      unit: 'bytes',
    }),
  },
)
