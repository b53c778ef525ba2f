// The options of an attached agent. One that the door does not carry is refused, and not ignored.

import { between, custom } from '@myelin/base/check'
import { is, type OptionRules, optionCheck } from '@myelin/base/options'
import { mailPathNames, mailPriorities, type NextOptions } from '@myelin/fabric'
import { misuse } from '../protocol/door-faults.ts'
import type { Asking, AttachOptions, Mailing, Publishing, Sending } from './attached-agent.ts'

export const checkOptions = optionCheck(misuse, true)

const { number, signal, text } = is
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
}

export const broadcastRules = { priority, signal }

export const requestRules: OptionRules<Asking> = {
  ...broadcastRules,
  path: is.oneOf('auto', 'circuit'),
  timeoutMs: span,
}

export const publishRules: OptionRules<Publishing> = {
  priority,
  type: text,
  ifUnheard: is.oneOf('fail', 'ignore'),
}

export const nextRules: OptionRules<NextOptions> = { signal, timeoutMs: span }
export const inboxRules = { types: custom('a list of types', Array.isArray) }
export const handleRules = { isShared: is.flag }
export const closeRules = { drainMs: span }
