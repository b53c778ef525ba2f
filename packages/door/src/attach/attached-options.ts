// The options of an attached agent. One that the door does not carry is refused, and not ignored.

import { between, custom } from '@myelin/base/check'
import { is, type OptionRules, optionCheck, rolesRule } from '@myelin/base/options'
import { mailPathNames, mailPriorities } from '@myelin/mail'
import { balances } from '@myelin/overlay/basics'
import { misuse } from '../protocol/door-faults.ts'
import type {
  Asking,
  AttachOptions,
  Balancing,
  Mailing,
  Publishing,
  Sending,
} from './attached-agent.ts'

export const checkOptions = optionCheck(misuse, true)

const { flag, number, signal, text } = is
const priority = is.oneOf(...mailPriorities)
const span = between(0, Infinity, 'a number of ms from 0')

export const attachRules: OptionRules<AttachOptions> = {
  home: text,
  socket: text,
  waitMs: span,
  signal,
  logger: custom('a logger', (value) => typeof Object(value).log === 'function'),
}

export const sendRules: OptionRules<Sending & Mailing> = {
  priority,
  path: is.oneOf('auto', ...mailPathNames),
  delivery: is.oneOf('at-most-once', 'at-least-once'),
  ttlMs: number,
  receipt: is.oneOf('none', 'sent', 'stored', 'delivered', 'read'),
  idempotencyKey: text,
  retries: number,
  isRepeatable: flag,
  signal,
  trace: text,
}

export const signalRules = { signal }

export const subscribeRules = { onGap: is.callback }
export const broadcastRules = { priority, signal }
export const streamRules = { path: is.oneOf('auto', 'circuit'), signal }
export const sendManyRules = { ...streamRules, priority, trace: text }
export const joinRules = { roles: rolesRule, signal }

const answerRules = {
  ...broadcastRules,
  timeoutMs: span,
  stallMs: number,
  isJoined: flag,
  trace: text,
  isRepeatable: flag,
}
export const requestRules: OptionRules<Asking> = { ...answerRules, ...streamRules }
export const anycastRules: OptionRules<Balancing> = {
  ...answerRules,
  balance: is.oneOf(...balances),
  key: text,
}

export const publishRules: OptionRules<Publishing> = {
  priority,
  type: text,
  ifUnheard: is.oneOf('fail', 'ignore'),
  trace: text,
  signal,
}

export const inboxRules = {
  types: custom('a list of types', Array.isArray),
  attemptsMax: is.number,
}
export const handleRules = { isShared: is.flag }
export const closeRules = { drainMs: span }
