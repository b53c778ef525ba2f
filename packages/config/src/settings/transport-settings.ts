// Settings for the transports.

import {
  choice,
  flag,
  group,
  hour,
  integer,
  milliseconds,
  pathForm,
  second,
  secretPathForm,
  selection,
  text,
  texts,
} from '@myelin/feature'
import { tlsSuites } from '@myelin/transport'
import {
  hostForm,
  neuronsForm,
  originForm,
  pinForm,
  proxyForm,
  proxyUserForm,
  tlsAddressForm,
  urlPathForm,
} from './setting-forms.ts'

export const tlsSettings = group('TLS around sessions, on addresses with /tls.', {
  certificateFile: text('Certificate chain (PEM). To listen on /tls, you also need keyFile.', {
    default: undefined,
    form: pathForm,
  }),
  keyFile: text('Private key of the certificate (PEM).', { default: undefined, form: pathForm }),
  caFile: text(
    'Certificate authorities (PEM): for peers instead of the public ones, for HTTP beside them.',
    {
      default: undefined,
      form: pathForm,
    },
  ),
  systemAuthorities: flag(
    'Trust the certificate authorities of the operating system, and those in caFile, instead of public ones.',
    { default: false },
  ),
  pins: texts('The only public keys that are accepted from peers. If the list is empty, all are.', {
    default: [],
    form: pinForm,
  }),
  requestCert: flag('Ask clients for a certificate.', { default: false }),
  rejectUnauthorized: flag('Refuse certificates that no trusted authority has issued.', {
    default: true,
  }),
  versionMin: choice('The oldest TLS version that is accepted.', {
    choices: ['1.2', '1.3'],
    default: '1.2',
  }),
  suites: selection('Cipher suites that are accepted, in order of preference.', {
    default: tlsSuites,
    choices: tlsSuites,
  }),
})

export const nnpSettings = group(
  'The neural network protocol, for peers that support no other. Needs certificates.',
  {
    listen: texts(
      'Addresses on which peers of the neural network protocol may connect. The usual port is 8443.',
      {
        default: [],
        form: tlsAddressForm,
        itemsMax: 16,
      },
    ),
    layers: texts('Number of neurons in each layer, which this agent announces.', {
      default: [],
      form: neuronsForm,
      itemsMax: 255,
    }),
  },
)

export const websocketSettings = group('WebSocket, on addresses with /ws.', {
  path: text('Path of the URL, for addresses without /http-path. Invitations carry it.', {
    default: '/',
    form: urlPathForm,
  }),
  origins: texts('Origins of web pages that may connect.', { default: [], form: originForm }),
})

export const proxySettings = group('The HTTP proxy for outgoing TCP, TLS, WebSocket and HTTP.', {
  url: text('The proxy for all these connections. No direct one is tried.', {
    default: undefined,
    form: proxyForm,
  }),
  user: text('User name for the proxy.', { default: undefined, form: proxyUserForm }),
  passwordFile: text('File with the password for the proxy.', {
    default: undefined,
    form: secretPathForm,
  }),
  bypass: texts('Hosts that are dialled directly, in addition to those in NO_PROXY.', {
    default: [],
    form: { pattern: /^[\w.:/*[\]-]{1,255}$/, says: 'a domain, an IP address or a network' },
  }),
  useEnvironment: flag(
    'Read NO_PROXY, and use the proxy in HTTPS_PROXY or ALL_PROXY where no direct connection opens.',
    { default: true },
  ),
})

export const quicSettings = group(
  'QUIC, on addresses with /quic-v1. Needs OpenSSL 3.5.10 or newer, or the package @chainsafe/libp2p-quic.',
  {
    engine: choice(
      'What speaks QUIC: auto takes OpenSSL if there is one with all security fixes, and otherwise the package.',
      { choices: ['auto', 'openssl', 'package'], default: 'auto' },
    ),
    opensslFile: text(
      'The library of OpenSSL for QUIC, such as /usr/lib/libssl.so.3 (default: that of Node.js or of the system).',
      { default: undefined, form: pathForm },
    ),
    requireCookie: flag(
      'Ignore clients that do not prove their address first. That excludes agents with the package, and other implementations of QUIC.',
      { default: false },
    ),
    fallBackToTcp: flag(
      'Move a session to TCP if QUIC cannot keep up with its messages, the peer has a TCP address, and this system uses BBR.',
      { default: true },
    ),
    idleTimeoutMs: integer(
      'Time without traffic after which a connection is closed.',
      milliseconds(30 * second, 100, hour),
    ),
    keepAliveMs: integer(
      'How often an idle connection sends a packet. This must be less than quic.idleTimeoutMs.',
      milliseconds(5 * second, 1, hour),
    ),
    lanesMax: integer('Maximum number of streams that each side may open on a connection.', {
      default: 1_024,
      min: 1,
      max: 65_536,
      unit: 'streams',
    }),
  },
)

export const udpSettings = group(
  'Datagrams over UDP, on addresses with /udp: channels and multicast groups.',
  {
    datagramBytesMax: integer('Largest datagram that is sent or accepted, including encryption.', {
      default: 1200,
      min: 256,
      max: 65_507,
      unit: 'bytes',
    }),
    multicastInterface: text(
      'Network interface for multicast, groups and discovery, given by one of its addresses, or for IPv6 as in ::%eth0 (default: chosen by the system).',
      { default: undefined, form: hostForm },
    ),
    multicastTtl: integer(
      'Number of hops that multicast packets may take; 1 keeps them in the local network.',
      {
        default: 1,
        min: 0,
        max: 255,
        unit: 'hops',
      },
    ),
  },
)
