// What retained topics add to `agent.topics`, and the checks of their options. Pure.

import { is, type OptionRules } from '@myelin/base/options'
import type { AgentId } from '@myelin/identity'
import type { MessageReader, QueueReaderOptions } from '@myelin/mail'
import { queueReaderRules, type Taken } from '@myelin/mail/reading'

/** The limits of a retained topic. At either, the oldest publications are deleted. */
export interface RetainOptions {
  /** The default is 256 MiB. */
  readonly bytesMax?: number | undefined
  /** The default is seven days. */
  readonly keepMs?: number | undefined
}

/** Options of `topics.inbox`. */
export interface TopicInboxOptions extends QueueReaderOptions {
  /** The publisher. By default it is this agent, and with a broker it is any. */
  readonly from?: string | undefined
  /** The name of the stored cursor; `default` by default. Readers with one name share the publications. */
  readonly name?: string | undefined
  /** Where a name without a stored cursor begins. By default that is the oldest publication. */
  readonly after?: number | 'now' | undefined
}

/** A retained publication that a reader has taken. End it with `ack`, `release` or `refuse`. */
export interface TakenPublication<Payload = unknown> extends Taken {
  readonly topic: string
  readonly type: string
  readonly payload: Payload
  readonly from: AgentId
  /** When it was stored, as Unix time in ms. */
  readonly timestampMs: number
}

/** The topics that an agent retains, and the cursors that it stores. */
export interface RetainedOverview {
  readonly topics: readonly {
    readonly topic: string
    readonly bytesMax: number
    readonly keepMs: number
    /** The cursors of the oldest and the newest publication, and their size. Missing while a broker does not answer. */
    readonly first?: number
    readonly last?: number
    readonly bytes?: number
  }[]
  readonly readers: readonly {
    readonly topic: string
    readonly name: string
    readonly from?: AgentId
    /** It has ended all publications up to this cursor. */
    readonly cursor: number
    /** The publications in all its gaps. */
    readonly missed: number
    readonly deadLetters: number
    /** The dead letters that had to make room for newer ones. */
    readonly deadLettersDropped: number
  }[]
}

/** @see docs/guides/messages/topics.md#retain-a-topic */
export interface RetainedTopics {
  /** From now on, and after restarts, stores what this agent publishes under a topic or a prefix. */
  retain(topic: string, options?: RetainOptions): Promise<void>
  /** Opens a reader of a retained topic, which resumes from its stored cursor. */
  inbox<Payload = unknown>(
    topic: string,
    options?: TopicInboxOptions,
  ): Promise<MessageReader<TakenPublication<Payload>>>
  /** Lists the topics that this agent retains, and its readers. */
  retained(): Promise<RetainedOverview>
  /** Stops retaining a topic and deletes it. With `reader`, it deletes only the cursors and dead letters of that name. */
  forget(topic: string, options?: { readonly reader?: string | undefined }): Promise<void>
}

export const retainRules: OptionRules<RetainOptions> = { bytesMax: is.number, keepMs: is.number }
export const forgetRules = { reader: is.text }
export const inboxRules: OptionRules<TopicInboxOptions> = {
  ...queueReaderRules,
  from: is.text,
  name: is.text,
  after: is.either(is.number, is.oneOf('now')),
}
