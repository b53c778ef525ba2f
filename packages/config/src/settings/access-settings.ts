// Settings for permissions, rate limits and the response to unusual behaviour.

import { kib, mib } from '@myelin/base'
import {
  choice,
  flag,
  group,
  hour,
  integer,
  milliseconds,
  pathForm,
  second,
  text,
  texts,
} from '@myelin/feature'
import { networkForm } from './setting-forms.ts'

export const accessSettings = group('Permissions; see docs/guides/access/permissions.md.', {
  policyFile: text(
    'Policy file with roles, rates, networks and the response to alarms (TOML, YAML or JSON).',
    {
      default: undefined,
      form: pathForm,
    },
  ),
  policyCheckMs: integer(
    'How often the agent checks whether the policy file has changed. A change takes effect on open sessions.',
    milliseconds(2 * second, 100, hour),
  ),
  cedarFile: text(
    'File with Cedar policies, which have the final decision on each session. Needs @cedar-policy/cedar-wasm.',
    { default: undefined, form: pathForm },
  ),
  allow: texts('Only these networks may connect. If the list is empty, all may.', {
    default: [],
    form: networkForm,
  }),
  deny: texts('These networks may not connect.', { default: [], form: networkForm }),
  balancers: texts(
    'Networks of load balancers that pass on the address of their clients (PROXY protocol, version 2).',
    { default: [], form: networkForm, itemsMax: 256 },
  ),
  trustedProxies: texts(
    'Addresses of web servers that pass on the address of their clients in X-Forwarded-For.',
    { default: [], form: networkForm, itemsMax: 256 },
  ),
  anonymousPaths: choice(
    'Whether programs may answer requests through mixes and open dark domains, which no requirement of this agent reaches.',
    { choices: ['allow', 'refuse'], default: 'allow' },
  ),
})

export const responseSettings = group('The response to unusual behaviour of a peer.', {
  isWatching: flag('Look for unusual behaviour.', { default: true }),
  limitMs: integer(
    'How long a peer is limited the first time. The time doubles each time after that.',
    milliseconds(60 * second, second, 24 * hour),
  ),
  quarantineMs: integer(
    'How long a peer in quarantine has no capabilities.',
    milliseconds(300 * second, second, 24 * hour),
  ),
  blockMs: integer('How long a peer is blocked.', milliseconds(600 * second, second, 24 * hour)),
  limitedMessagesPerSecond: integer('Messages per second that a limited peer may still send.', {
    default: 10,
    min: 1,
    max: 1_000_000,
    unit: 'messages',
  }),
  blockedPercentMax: integer('The largest share of the known peers that alarms may block.', {
    default: 25,
    min: 0,
    max: 100,
    unit: 'percent',
  }),
  unblockedMin: integer(
    'Number of known peers that alarms never block, so that a quorum remains.',
    {
      default: 3,
      min: 0,
      max: 1_000_000,
      unit: 'peers',
    },
  ),
})

// The defaults are more than one thread can read, so they slow down no peer.
export const ratesSettings = group('Rate limits for each peer. A faster peer is slowed down.', {
  messagesPerSecond: integer('Average number of messages per second that one peer may send.', {
    default: 10_000_000,
    min: 1,
    max: 100_000_000,
    unit: 'messages',
  }),
  burst: integer('Number of messages that one peer may send at once.', {
    default: 20_000_000,
    min: 1,
    max: 100_000_000,
    unit: 'messages',
  }),
  bytesPerSecond: integer('Average payload bytes per second that one peer may send.', {
    default: 8192 * mib,
    min: kib,
    max: 2 ** 40,
    unit: 'bytes',
  }),
  bytesPerDay: integer(
    'Payload bytes per day that one peer may send, from midnight to midnight UTC; 0 for no limit.',
    {
      default: 0,
      min: 0,
      max: 2 ** 50,
      unit: 'bytes',
    },
  ),
  networkMessagesPerSecond: integer(
    'Messages per second that all peers in one /24 (IPv4) or /56 (IPv6) network together may send; 0 for no limit.',
    { default: 0, min: 0, max: 100_000_000, unit: 'messages' },
  ),
})
