// The options that each call of an agent takes.

import { is, type OptionRule, type OptionRules } from '@myelin/base/options'
import type { ConnectOptions } from '@myelin/connections'
import { checkOptions, FabricError } from '@myelin/connections'
import { mailPriorities } from '@myelin/mail'
import type { RequestOptions } from '@myelin/session'
import type { GroupOptions } from './datagrams/ports.ts'
import type {
  DeliveryOptions,
  MessageOptions,
  PathOptions,
  SendOptions,
} from './messages/message.ts'
import type { PublishOptions, SubscribeOptions, TopicReaderOptions } from './topics/ports.ts'

const { flag, number, signal, text } = is

/** Mail has the word `direct` for a session, which these calls take anyway. */
const pathOf = (...paths: readonly string[]): OptionRule => ({
  ...is.oneOf(...paths, 'direct'),
  expects: is.oneOf(...paths).expects,
})

const path: OptionRule = {
  ...pathOf('auto', 'circuit'),
  expects: 'auto or circuit; only send takes the path "mix", as does agent.network.mix.request',
}

export const broadcastRules: OptionRules<Omit<DeliveryOptions, 'trace'>> = {
  priority: is.oneOf(...mailPriorities),
  signal,
}

const deliveryRules: OptionRules<DeliveryOptions> = { ...broadcastRules, trace: text }

export const sendManyRules: OptionRules<DeliveryOptions & PathOptions> = { ...deliveryRules, path }

const sendRules: OptionRules<SendOptions> = {
  ...deliveryRules,
  isRepeatable: flag,
  path: pathOf('auto', 'circuit', 'mix'),
  delivery: is.oneOf('at-most-once', 'at-least-once'),
  ttlMs: number,
}

const answerRules: OptionRules<RequestOptions> = {
  timeoutMs: number,
  stallMs: number,
  signal,
  isJoined: flag,
}

export const requestStreamRules: OptionRules<DeliveryOptions & PathOptions & RequestOptions> = {
  ...sendManyRules,
  ...answerRules,
}

export const requestRules: OptionRules<MessageOptions & PathOptions & RequestOptions> = {
  ...requestStreamRules,
  isRepeatable: flag,
}

export const streamRules = { path, signal } as const

export const connectRules: OptionRules<ConnectOptions> = { signal, token: is.bytes }

export const publishRules: OptionRules<PublishOptions> = {
  ...deliveryRules,
  type: text,
  ifUnheard: is.oneOf('fail', 'ignore'),
  isFor: is.callback,
}

export const subscribeRules: OptionRules<SubscribeOptions> = { onGap: is.callback }

export const topicReaderRules: OptionRules<TopicReaderOptions> = { ...subscribeRules, signal }

export const groupRules: OptionRules<GroupOptions> = {
  name: text,
  address: text,
  type: text,
  allow: is.callback,
  membersMax: number,
}

/** Checks the options of a `send` that is no mail. */
export function checkSendOptions(options: SendOptions): void {
  checkOptions('send', options, sendRules)
  if (options.ttlMs !== undefined && options.delivery !== 'at-least-once')
    throw new FabricError(
      'FABRIC_OPTION',
      'send: ttlMs needs delivery "at-least-once" or a receipt',
      { kind: 'usage' },
    )
}
