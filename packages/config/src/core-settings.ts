// The settings of an agent, as data. Names end in their unit, and every number has limits. A
// setting exists only if code reads it.

import { kib, mib } from '@myelin/base'
import type { Group, Relation } from '@myelin/feature'
import { flag, type PartialValueOf, pathForm, text, texts, type ValueOf } from '@myelin/feature'
import { parseNetwork } from '@myelin/guard'
import { accessSettings, ratesSettings, responseSettings } from './settings/access-settings.ts'
import { cryptoSettings } from './settings/crypto-settings.ts'
import { discoverySettings } from './settings/discovery-settings.ts'
import { auditSettings, certificatesSettings, keysSettings } from './settings/identity-settings.ts'
import { libp2pSettings } from './settings/libp2p-settings.ts'
import { mailboxSettings, relaySettings } from './settings/mail-settings.ts'
import { meshSettings } from './settings/mesh-settings.ts'
import {
  logSettings,
  metricsSettings,
  shutdownSettings,
  tracesSettings,
} from './settings/operation-settings.ts'
import {
  bandwidthSettings,
  compressionSettings,
  deliverySettings,
  limitsSettings,
  poolSettings,
  requestSettings,
  sessionSettings,
} from './settings/session-settings.ts'
import {
  addressForm,
  agentNameForm,
  listenForm,
  peerAddressForm,
} from './settings/setting-forms.ts'
import {
  nnpSettings,
  proxySettings,
  quicSettings,
  tlsSettings,
  udpSettings,
  websocketSettings,
} from './settings/transport-settings.ts'

/** Those of the agent itself. Features add theirs. */
export const ownSettings = {
  name: text('Name of the agent, as others see it.', { default: 'agent', form: agentNameForm }),
  home: text(
    "Folder for the agent's keys, trust store and other state. Without it, everything is kept in memory.",
    {
      default: undefined,
      form: pathForm,
    },
  ),
  listen: texts('Addresses on which this agent accepts connections.', {
    default: [],
    form: listenForm,
    itemsMax: 64,
  }),
  keepsPorts: flag(
    'If a TCP port that listen names is taken, use another, keep it as the spare one, and report it. Where listen names port 0, an agent with a home keeps its port without this setting.',
    { default: false },
  ),
  announce: texts(
    'Further addresses at which peers reach this agent, such as a forwarded port or a DNS name.',
    { default: [], form: addressForm, itemsMax: 4 },
  ),
  peers: texts('Peers to connect to from the start, and to trust while they are listed.', {
    default: [],
    form: peerAddressForm,
  }),
  discovery: discoverySettings,
  keys: keysSettings,
  crypto: cryptoSettings,
  limits: limitsSettings,
  session: sessionSettings,
  bandwidth: bandwidthSettings,
  pool: poolSettings,
  delivery: deliverySettings,
  mailbox: mailboxSettings,
  relay: relaySettings,
  tls: tlsSettings,
  certificates: certificatesSettings,
  nnp: nnpSettings,
  websocket: websocketSettings,
  proxy: proxySettings,
  quic: quicSettings,
  udp: udpSettings,
  mesh: meshSettings,
  libp2p: libp2pSettings,
  compression: compressionSettings,
  request: requestSettings,
  access: accessSettings,
  response: responseSettings,
  rates: ratesSettings,
  metrics: metricsSettings,
  traces: tracesSettings,
  log: logSettings,
  audit: auditSettings,
  shutdown: shutdownSettings,
} as const

/** The settings that belong to no feature, with their values, which have been checked. */
export type CoreConfiguration = ValueOf<Group<typeof ownSettings>>

export type PartialCoreConfiguration = PartialValueOf<Group<typeof ownSettings>>

const networkSettings: readonly (readonly [
  path: string,
  networksOf: (configuration: CoreConfiguration) => readonly string[],
])[] = [
  ['access.allow', ({ access }) => access.allow],
  ['access.deny', ({ access }) => access.deny],
  ['access.balancers', ({ access }) => access.balancers],
  ['access.trustedProxies', ({ access }) => access.trustedProxies],
  ['metrics.allow', ({ metrics }) => metrics.allow],
]

/** Less than an agent needs that does nothing. */
const memoryBytesMin = 192 * mib
/** At a lower rate, one record would take longer than a second. */
const bandwidthMin = 16 * kib

export const ownRelations: readonly Relation<CoreConfiguration>[] = [
  {
    paths: ['limits.memoryBytesMax'],
    holds: ({ limits: { memoryBytesMax: max } }) => max === 0 || max >= memoryBytesMin,
    problem: 'is less than an agent needs',
    expected: `0, or at least ${memoryBytesMin} bytes (192 MiB)`,
  },
  {
    paths: ['bandwidth.bytesPerSecond'],
    holds: ({ bandwidth: { bytesPerSecond: rate } }) => rate === 0 || rate >= bandwidthMin,
    problem: 'is too low for sessions to work',
    expected: `0, or at least ${bandwidthMin} bytes`,
  },
  {
    paths: ['certificates.attestedRoles', 'certificates.admission'],
    holds: ({ certificates: own }) => own.attestedRoles.length === 0 || own.admission !== 'ignore',
    problem: 'needs admission by certificates, but certificates.admission is "ignore"',
    expected: 'certificates.admission accept or require',
  },
  {
    paths: ['audit.rekorUrl', 'audit.mode'],
    holds: ({ audit }) => audit.rekorUrl === undefined || audit.mode !== 'off',
    problem: 'is set, but there is no audit log to anchor',
    expected: 'audit.mode = "best-effort" or "required" with it',
  },
  {
    paths: ['audit.timestampUrl', 'audit.rekorUrl'],
    holds: ({ audit }) => audit.timestampUrl === undefined || audit.rekorUrl !== undefined,
    problem: 'is set, but only anchors are stamped',
    expected: 'audit.rekorUrl with it',
  },
  {
    paths: ['tls.keyFile', 'tls.certificateFile'],
    holds: ({ tls }) => (tls.keyFile === undefined) === (tls.certificateFile === undefined),
    problem: 'must be set together with tls.certificateFile, but one of them is missing',
    expected: 'both files, or neither',
  },
  {
    paths: ['limits.handshakesPendingMax', 'limits.sessionsMax'],
    holds: ({ limits }) => limits.handshakesPendingMax <= limits.sessionsMax,
    problem: 'is more than limits.sessionsMax, so some handshakes could never become sessions',
    expected: 'at most limits.sessionsMax',
  },
  {
    paths: ['mesh.meshN', 'mesh.meshLow', 'mesh.meshHigh'],
    holds: ({ mesh }) => mesh.meshLow <= mesh.meshN && mesh.meshN <= mesh.meshHigh,
    problem: 'is not between mesh.meshLow and mesh.meshHigh',
    expected: 'from mesh.meshLow to mesh.meshHigh',
  },
  {
    paths: ['mesh.topology', 'mesh.view'],
    holds: ({ mesh }) => mesh.view !== 'bounded' || mesh.topology === 'mesh',
    problem: 'is computed from the list of all members, which a bounded view does not have',
    expected: 'mesh, or mesh.view = "full"',
  },
  {
    paths: ['mesh.historyGossip', 'mesh.historyLength'],
    holds: ({ mesh }) => mesh.historyGossip <= mesh.historyLength,
    problem:
      'is more than mesh.historyLength, so messages would be offered that are no longer kept',
    expected: 'at most mesh.historyLength',
  },
  {
    paths: ['quic.keepAliveMs', 'quic.idleTimeoutMs'],
    holds: ({ quic }) => quic.keepAliveMs < quic.idleTimeoutMs,
    problem: 'is not less than quic.idleTimeoutMs, so idle connections would be closed',
    expected: 'less than quic.idleTimeoutMs',
  },
  {
    paths: ['pool.sessionsMin', 'pool.sessionsMax'],
    holds: ({ pool }) => pool.sessionsMin <= pool.sessionsMax,
    problem: 'is more than pool.sessionsMax, so it could never be reached',
    expected: 'at most pool.sessionsMax',
  },
  ...networkSettings.map(([path, networksOf]) => ({
    paths: [path] as const,
    holds: (configuration: CoreConfiguration) =>
      networksOf(configuration).every((text) => parseNetwork(text).ok),
    problem: 'contains a text that is not a network',
    expected:
      'addresses, or networks in which the bits after the prefix are zero, such as 192.0.2.0/24',
  })),
  {
    paths: ['rates.bytesPerSecond', 'limits.messageBytesMax'],
    holds: ({ limits, rates }) => rates.bytesPerSecond >= limits.messageBytesMax,
    problem: 'is less than limits.messageBytesMax, so the largest messages could never be sent',
    expected: 'at least limits.messageBytesMax',
  },
]
