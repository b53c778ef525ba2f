// The methods of an agent that belong to no feature. Payloads are encoded by their type. Pure.

import type { PeerExplanation } from '@myelin/admission'
import type { KnownAgent, Services, SignedEvidence, Topology } from '@myelin/agent'
import type { MetricFamily } from '@myelin/base'
import {
  about,
  anyText,
  count,
  finite,
  flag,
  listOf,
  oneOf,
  optional,
  record,
  text,
} from '@myelin/base/check'
import {
  anycastChecks,
  type ControlPeer,
  type ControlReceipt,
  doorMethods,
  listenedTypesMax,
  mailPage,
} from '@myelin/door'
import type { PoolStats, Publication, PublishOutcome, TopicGap } from '@myelin/fabric'
import type { RemainingParts } from '@myelin/feature'
import {
  agentId,
  anyBytes,
  base64url,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  objectOf,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import type { Restraint } from '@myelin/guard'
import type { PostQuantumPin } from '@myelin/home'
import type { AgentId, JoinTokenBook, TrustEntry } from '@myelin/identity'
import { mailPathNames, mailPriorities, mailTtlMsMax, type PathExplanation } from '@myelin/mail'
import type { NatReport } from '@myelin/nat'
import type {
  ControlCertificate,
  ControlInvitation,
  ControlMail,
  ControlOutbox,
  ControlReceived,
  ControlStatus,
  ControlTrust,
  ReloadOutcome,
} from './control-results.ts'
import { controlTokenBytesMax, invitationLifetimeMsMax } from './limits.ts'
import type { NetworkEvent } from './network-events.ts'
import type { PeerHole, PeerWay } from './peer-ways.ts'

const roles = optional(listOf(text(64), 16))
const token = text(controlTokenBytesMax)
const someText = optional(shortText)
const to = about('An agent id, a name, or a multiaddr that ends in an agent id.', shortText)
const content = {
  type: shortText,
  payload: anyBytes,
  isCustom: about('True for a type that is not registered, whose payload is bytes.', option),
  timeoutMs: timeLimit,
}
export const message = { to, ...content }
const request = { ...message, path: optional(oneOf('auto', 'circuit')) }
const answer = { from: agentId, type: anyText, payload: anyBytes }

/** Those that programs at the door may call, too. Their results are those of the commands with `--json`. */
export const sharedMethods = {
  status: {
    describes: 'Describes the agent, with its addresses and its traffic.',
    caller: 'any',
    params: {},
    result: objectOf<ControlStatus>(),
  },
  peers: {
    describes: 'Lists the connected `peers`, and as `others` the known agents without a session.',
    caller: 'whole',
    params: {},
    result: record({
      peers: listOf(objectOf<ControlPeer>()),
      others: listOf(objectOf<KnownAgent>()),
      pool: objectOf<PoolStats>(),
    }),
  },
  ping: {
    describes: 'Measures the round trip to a peer, and opens a session if there is none.',
    caller: 'whole',
    params: { to, timeoutMs: timeLimit },
    result: record({ agent: agentId, roundTripMs: finite }),
  },
  services: {
    describes: 'Asks which agents serve which topics and message types. Each has its `roles` here.',
    caller: 'any',
    params: {
      type: someText,
      topic: someText,
      agents: optional(listOf(shortText, 1024)),
      timeoutMs: timeLimit,
    },
    result: objectOf<Services>(),
  },
  anycast: {
    describes: 'Sends a request to one worker of a topic. Both payloads are base64url.',
    caller: 'whole',
    params: { topic: shortText, ...content, payload: base64url, ...anycastChecks },
    result: record({ ...answer, payload: base64url }),
  },
  explain: {
    describes: 'Explains which path mail to a peer would take.',
    caller: 'whole',
    params: { to },
    result: objectOf<PathExplanation & PeerHole & { readonly ways: readonly PeerWay[] }>(),
  },
  outbox: {
    describes:
      'Lists the mail that its recipients have not confirmed, with its path or why it waits.',
    caller: 'whole',
    params: {},
    result: record({ recipients: listOf(objectOf<ControlOutbox>()) }),
  },
  join: {
    describes:
      'Trusts the agent that has issued a token, and connects to it. It stays connected, also after a restart, unless `isTemporary` is set.',
    caller: 'whole',
    params: { token, roles, timeoutMs: timeLimit, isTemporary: option },
    result: objectOf<ControlPeer>(),
  },
  invite: {
    describes: 'Creates a token with which one other agent can join.',
    caller: 'owner',
    params: {
      roles,
      lifetimeMs: optional(milliseconds(invitationLifetimeMsMax)),
      addresses: optional(listOf(shortText, 16)),
      isSwarm: option,
    },
    result: objectOf<ControlInvitation>(),
  },
  'invite-list': {
    describes: 'Lists the tokens that can still be used, without their secrets.',
    caller: 'owner',
    params: {},
    result: objectOf<{ readonly invitations: ReturnType<JoinTokenBook['list']> }>(),
  },
  'invite-withdraw': {
    describes: 'Makes a token invalid, by its id or its text.',
    caller: 'owner',
    params: { invitation: token },
    result: record({ isWithdrawn: flag }),
  },
  enrol: {
    describes: 'Gets a certificate from the authority that has issued a token.',
    caller: 'owner',
    params: { token, timeoutMs: timeLimit },
    result: objectOf<ControlCertificate>(),
  },
  delegate: {
    describes: "Lets the agent of a training show this agent's certificate, for up to a day.",
    caller: 'owner',
    params: { agent: shortText },
    result: objectOf<{
      readonly delegation: string
      readonly expiresMs: number
      readonly anchors: readonly string[]
      readonly distrusted: readonly string[]
    }>(),
  },
  'trust-list': {
    describes: 'Lists the trusted agents. `otherPins` has the pinned keys of all others.',
    caller: 'owner',
    params: {},
    result: objectOf<{
      readonly entries: readonly ControlTrust[]
      readonly otherPins?: readonly PostQuantumPin[]
      readonly ownPostQuantumKey?: string | undefined
    }>(),
  },
  'trust-add': {
    describes: 'Trusts an agent, by its id or a multiaddr that ends in one.',
    caller: 'owner',
    params: {
      agent: shortText,
      name: someText,
      roles,
      addedRoles: about('Roles beside those that it has.', roles),
      postQuantumKey: about('The fingerprint to pin, or `none` to forget the pin.', someText),
    },
    result: objectOf<TrustEntry & Pick<ControlTrust, 'postQuantum'>>(),
  },
  'trust-pin': {
    describes:
      'Pins the post-quantum key of an agent by its fingerprint. The `key` `none` forgets the pin.',
    caller: 'owner',
    params: { agent: shortText, key: shortText },
    result: objectOf<Pick<ControlTrust, 'agent' | 'postQuantum'>>(),
  },
  'trust-remove': {
    describes: 'Ends the trust in an agent, and its memberships.',
    caller: 'owner',
    params: { agent: shortText, keepMemberships: option },
    result: objectOf<
      { readonly entry: TrustEntry; readonly isConfigured: boolean } & RemainingParts
    >(),
  },
  topology: {
    describes: 'Asks the members of the mesh for their sessions.',
    caller: 'owner',
    params: {},
    result: objectOf<Topology>(),
  },
  metrics: {
    describes: 'Returns the metrics of the agent. `text` has them in the OpenMetrics format.',
    caller: 'owner',
    params: {},
    result: record({ families: listOf(objectOf<MetricFamily>()), text: anyText }),
  },
} as const satisfies MethodDeclarations

export const ownMethods = {
  ...sharedMethods,
  ...doorMethods,
  'outbox-cancel': {
    describes: 'Makes dead letters of all mail that a recipient has not confirmed.',
    params: { to: shortText },
    result: objectOf<{ readonly count: number }>(),
  },
  nat: {
    describes: 'Describes the NAT in front of the agent, if it traverses one.',
    params: {},
    result: objectOf<{ readonly nat?: NatReport }>(),
  },
  evidence: {
    describes: 'Returns what an auditor asks for, signed.',
    params: {},
    result: objectOf<SignedEvidence>(),
  },
  'feature-end': {
    describes: "Ends the agent's part in a feature for good, and deletes its stores.",
    params: { name: shortText },
  },
  events: {
    describes:
      'Returns the events of the network after a number, the oldest first. It waits if there is none.',
    params: { after: optional(count), waitMs: optional(count) },
    result: record({ events: listOf(objectOf<NetworkEvent>()) }),
  },
  reload: {
    describes: 'Reads the configuration again.',
    params: {},
    result: objectOf<ReloadOutcome>(),
  },
  down: {
    describes: 'Begins the orderly end of a daemon. An agent that belongs to a program refuses.',
    params: {},
    result: record({ drainMs: count }),
  },
  restraints: {
    describes: 'Lists the peers that are limited, in quarantine or blocked.',
    params: {},
    result: record({ restraints: listOf(objectOf<Restraint>()) }),
  },
  judge: {
    describes:
      'Explains whether a peer that connects `from` a multiaddr may send a message type, and which step decides.',
    params: { agent: shortText, type: shortText, from: someText },
    result: objectOf<PeerExplanation>(),
  },
  lift: {
    describes: 'Ends the restraint of a peer.',
    params: { agent: shortText },
    result: record({ restraint: objectOf<Restraint>() }),
  },
  send: {
    describes:
      "Sends a message, or with `receipt` a mail. With `at-least-once` it answers when the peer has handled it, and with `at-most-once` when it has arrived. Without either, one that no program handles goes to the peer's inbox.",
    params: {
      ...message,
      delivery: optional(oneOf('at-most-once', 'at-least-once')),
      receipt: optional(oneOf('none', 'sent', 'stored', 'delivered', 'read')),
      priority: optional(oneOf(...mailPriorities)),
      path: optional(oneOf('auto', ...mailPathNames)),
      ttlMs: optional(milliseconds(mailTtlMsMax)),
      idempotencyKey: someText,
    },
    result: objectOf<{
      readonly agent: AgentId
      readonly name: string
      readonly bytes: number
      readonly receipt?: ControlReceipt
      readonly isInInbox?: boolean
    }>(),
  },
  publish: {
    describes:
      'Publishes under a topic, after connecting to the trusted peers that have no session.',
    params: { ...content, topic: shortText },
    result: objectOf<PublishOutcome>(),
  },
  request: {
    describes:
      'Sends a request, and returns its answer. With `pool`, `to` is a topic, and one of its workers answers.',
    params: { ...request, pool: optional(record(anycastChecks)) },
    result: record(answer),
  },
  'request-stream': {
    describes: 'Sends a request whose answer may be streamed. `timeoutMs` limits all of it.',
    params: request,
    yields: record(answer),
  },
  listen: {
    describes:
      'Returns the next message of these types, or of any. The first call answers at once, and starts to keep messages.',
    params: { types: optional(listOf(shortText, listenedTypesMax)), waitMs: timeLimit },
    result: objectOf<{ readonly message?: ControlReceived }>(),
  },
  hear: {
    describes:
      'Returns the next publication on a topic. The first call answers at once, and starts to keep them. If it has `gaps`, a call may return gaps instead.',
    params: { topic: shortText, waitMs: timeLimit, gaps: option },
    result: objectOf<{
      readonly message?: ControlReceived & Pick<Publication, 'topic' | 'number' | 'gap'>
      readonly gaps?: readonly TopicGap[]
    }>(),
  },
  inbox: {
    describes:
      'Lists received mail, and waits up to `waitMs` for some. For `forMs`, other callers that pass it do not get the same unread mail.',
    params: { ...mailPage, isUnread: option, waitMs: timeLimit, forMs: timeLimit },
    result: record({
      mails: listOf(objectOf<ControlMail>()),
      unread: record({ messages: count, bytes: count }),
    }),
  },
  'inbox-ack': {
    describes: 'Acknowledges a mail of the inbox.',
    params: { cursor: count },
    result: record({ isAcknowledged: flag }),
  },
} as const satisfies MethodDeclarations

export type OwnMethods = MethodsOf<typeof ownMethods>
