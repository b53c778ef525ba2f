// The settings for bundles and radios.

import { mib } from '@myelin/base'
import {
  choice,
  flag,
  type Group,
  group,
  hour,
  integer,
  milliseconds,
  type TextForm,
  text,
  texts,
  type ValueOf,
} from '@myelin/feature'

export const layerAddressPattern =
  /^\/(ip4|ip6|dns)\/([^\s/]+)\/(tcp|udp)\/(\d{1,5})\/(tcpcl|mtcp|udpcl)(?:\/(dtn|ipn)\/([!-.0-~]{1,200}))?$/

export const radioPattern =
  /^(?:lan|\/dev\/\S+|\/ip4\/(2(?:2[4-9]|3\d)(?:\.\d{1,3}){3})\/udp\/(\d{1,5})|\/ip[46]\/([\d.:A-Fa-f]+)\/tcp\/(\d{1,5})\/hci)$/

const layerForm: TextForm = {
  pattern: layerAddressPattern,
  says: 'an address such as /ip4/192.0.2.1/tcp/4556/tcpcl',
}

const radioForm: TextForm = {
  pattern: radioPattern,
  says: 'a radio: lan, a group such as /ip4/239.255.66.67/udp/4557, or a Bluetooth controller such as /dev/ttyACM0 or /ip4/127.0.0.1/tcp/6402/hci',
}

const routeForm: TextForm = {
  pattern:
    /^(?:\*|dtn:\/\/[^\s=/]+\/|ipn:(?:\d+\.)?\d+\.0)=(?:dtn:\/\/[^\s=/]+\/|ipn:(?:\d+\.)?\d+\.0)$/,
  says: 'a route such as dtn://gate/=dtn://hop/',
}

const dtnSettings = group(
  'Delay-tolerant networking: bundles for agents that are rarely or never connected; see docs/guides/networks/delay-tolerant-networking.md.',
  {
    isOn: flag('Store and forward bundles of this agent and of others.', { default: false }),
    listen: texts('Addresses at which other nodes deliver bundles. The usual port is 4556.', {
      default: [],
      form: layerForm,
      itemsMax: 16,
    }),
    neighbours: texts('Nodes to contact, in addition to agents with a session.', {
      default: [],
      form: layerForm,
      itemsMax: 256,
    }),
    requireTls: flag(
      'Require TLS and a certificate from TCPCL neighbours. Needs the files in the group tls.',
      {
        default: false,
      },
    ),
    routing: choice('How bundles are forwarded if their destination is not a neighbour.', {
      choices: ['spray', 'epidemic', 'prophet', 'static'],
      default: 'spray',
    }),
    copies: integer('Number of copies of each bundle that the routing method spray makes.', {
      default: 8,
      min: 1,
      max: 1024,
      unit: 'copies',
    }),
    routes: texts(
      'Static routes, written DESTINATION=NEXT. The destination * stands for all others.',
      {
        default: [],
        form: routeForm,
        itemsMax: 1024,
      },
    ),
    bundlesMax: integer('Maximum number of stored bundles.', {
      default: 100_000,
      min: 1,
      max: 10_000_000,
      unit: 'bundles',
    }),
    bytesMax: integer('Maximum bytes of stored bundles.', {
      default: 1024 * mib,
      min: mib,
      max: 2 ** 40,
      unit: 'bytes',
    }),
    hasClock: flag(
      'The clock of this machine is correct. If it is not, bundles expire by their age alone.',
      {
        default: true,
      },
    ),
  },
)

const bitchatSettings = group(
  'BitChat, a mesh of radios that carries bundles and mail; see docs/guides/networks/delay-tolerant-networking.md#bluetooth-mesh-bitchat.',
  {
    radios: texts('Radios to use. With one, bundles are on whatever dtn.isOn says.', {
      default: [],
      form: radioForm,
      itemsMax: 8,
    }),
    interface: text('IPv4 address of the interface for multicast (default: the system chooses).', {
      default: undefined,
      form: { pattern: /^\d{1,3}(?:\.\d{1,3}){3}$/, says: 'an IPv4 address such as 127.0.0.1' },
    }),
    sleepMs: integer(
      'How long the receivers stay off while a neighbour keeps messages; 0 keeps them on.',
      milliseconds(0, 0, hour / 4),
    ),
  },
)

export const settings = { dtn: dtnSettings, bitchat: bitchatSettings } as const

export type BundleSettings = ValueOf<Group<typeof settings>>
