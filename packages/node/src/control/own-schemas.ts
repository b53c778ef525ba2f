// The checks of the parameters of those control methods that belong to no feature. Pure.

import { anycastChecks, listenedTypesMax } from '@myelin/door'
import { mailPathNames, mailPriorities, mailTtlMsMax } from '@myelin/fabric'
import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type MethodSchemas,
  millisecondsCheck,
  payloadCheck,
  wholeCheck,
} from '@myelin/feature'
import { checks, type Schema } from '@myelin/wire'
import type { ControlMessage, OwnMethods } from './control-protocol.ts'
import { controlMailsMax, controlTokenBytesMax, invitationLifetimeMsMax } from './limits.ts'

const { count, flag, listOf, optional } = checks
const text = checks.text(controlTextBytesMax)
const roles = optional(listOf(checks.text(64), 16))
const timeoutMs = optional(millisecondsCheck(controlTimeoutMsMax))
const message: Schema<ControlMessage> = {
  to: text,
  type: text,
  payload: payloadCheck,
  isCustom: optional(flag),
  timeoutMs,
}

const { to: _to, ...content } = message

const request = { ...message, path: optional(checks.oneOf('auto', 'circuit')) }

export const ownSchemas: MethodSchemas<OwnMethods> = {
  status: {},
  peers: {},
  nat: {},
  topology: {},
  evidence: {},
  health: {},
  'feature-end': { name: text },
  metrics: {},
  events: { after: optional(count), waitMs: optional(count) },
  reload: {},
  down: {},
  invite: {
    roles,
    lifetimeMs: optional(millisecondsCheck(invitationLifetimeMsMax)),
    addresses: optional(listOf(text, 16)),
    isSwarm: optional(flag),
  },
  'invite-list': {},
  'invite-withdraw': { invitation: checks.text(controlTokenBytesMax) },
  join: { token: checks.text(controlTokenBytesMax), roles, timeoutMs },
  enrol: { token: checks.text(controlTokenBytesMax), timeoutMs },
  'trust-list': {},
  'trust-add': { agent: text, name: optional(text), roles, postQuantumKey: optional(text) },
  'trust-pin': { agent: text, key: text },
  'trust-remove': { agent: text, keepMemberships: optional(flag) },
  restraints: {},
  judge: { agent: text, type: text, from: optional(text) },
  lift: { agent: text },
  send: {
    ...message,
    delivery: optional(checks.oneOf('at-most-once', 'at-least-once')),
    receipt: optional(checks.oneOf('none', 'sent', 'stored', 'delivered', 'read')),
    priority: optional(checks.oneOf(...mailPriorities)),
    path: optional(checks.oneOf('auto', ...mailPathNames)),
    ttlMs: optional(millisecondsCheck(mailTtlMsMax)),
    idempotencyKey: optional(text),
  },
  publish: { ...content, topic: text },
  listen: {
    types: optional(listOf(text, listenedTypesMax)),
    waitMs: optional(millisecondsCheck(controlTimeoutMsMax)),
  },
  hear: { topic: text, waitMs: optional(millisecondsCheck(controlTimeoutMsMax)) },
  request,
  'request-stream': request,
  anycast: { ...content, ...anycastChecks, topic: text },
  services: {
    type: optional(text),
    topic: optional(text),
    agents: optional(listOf(text, 1024)),
    timeoutMs,
  },
  ping: { to: text, timeoutMs },
  inbox: {
    after: optional(count),
    limit: optional(wholeCheck(controlMailsMax)),
    isUnread: optional(flag),
    waitMs: optional(millisecondsCheck(controlTimeoutMsMax)),
    forMs: optional(millisecondsCheck(controlTimeoutMsMax)),
  },
  'inbox-ack': { cursor: count },
  outbox: {},
  'dead-letters': { after: optional(count), limit: optional(wholeCheck(controlMailsMax)) },
  'dead-letter-end': { number: count, isRevived: flag },
  explain: { to: text },
}
