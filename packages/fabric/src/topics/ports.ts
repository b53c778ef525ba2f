// The publish and subscribe API (docs/guides/messages/messaging.md).

import type { AgentId } from '@myelin/identity'
import type { DeliveryOptions, Received } from '../messages/message.ts'

/** A published message, as subscribers receive it. */
export interface Publication<Payload = unknown> extends Received<Payload> {
  readonly topic: string
  /**
   * Counts the publications of its publisher on this topic, from 1 at each start of the publisher.
   * Those of programs of the same agent have none.
   */
  readonly number?: number | undefined
  /** What this subscription has missed of the publisher and topic since its last publication. */
  readonly gap?: PublicationGap | undefined
}

/** Publications that a subscription will never get. */
export interface PublicationGap {
  /** `dropped`: they have not arrived. `reset`: the publisher has restarted, so its last ones may be missing. */
  readonly reason: 'dropped' | 'reset'
  /** At most so many are missing. After a `reset`, the count is unknown. */
  readonly count?: number
}

/** A gap, with its publisher and topic. */
export interface TopicGap extends PublicationGap {
  readonly from: AgentId
  readonly topic: string
}

/** Options of `subscribe`. */
export interface SubscribeOptions {
  /** Called for each gap as soon as it is known, also if no further publication follows. */
  readonly onGap?: ((gap: TopicGap) => unknown) | undefined
}

/** Options of `subscribe` without a handler. */
export interface TopicReaderOptions extends SubscribeOptions {
  /** Ends the subscription. */
  readonly signal?: AbortSignal | undefined
}

/** Options of `publish`. */
export interface PublishOptions extends DeliveryOptions {
  /** The message type of the payload. The default is `data`, which stands for bytes. */
  readonly type?: string | undefined
  /**
   * What happens if there is no subscriber: `fail`, the default, rejects with
   * `FABRIC_NO_SUBSCRIBER`; `ignore` resolves.
   */
  readonly ifUnheard?: 'fail' | 'ignore' | undefined
  /** Chooses among the subscribers. The others get nothing, and do not count in the result. */
  readonly isFor?: ((subscriber: AgentId) => boolean) | undefined
}

/** The result of a publication. */
export interface PublishOutcome {
  /** The number of subscribers whose sessions have accepted it. */
  readonly delivered: number
  readonly failed: readonly { readonly agent: AgentId; readonly reason: string }[]
  /** If the topic is retained, the publication is stored under this number. */
  readonly cursor?: number
}

/** Stores a publication, which is encoded as in a session, and resolves with its cursor. */
export type Retain = (publication: Uint8Array) => Promise<number>

/** A subscription. Dispose it to end it. */
export interface Subscription extends Disposable {
  /**
   * Resolves when the connected peers know about the subscription. From then on, their publications
   * arrive.
   */
  readonly ready: Promise<void>
}

/**
 * A subscription that you read with `for await`. It ends when you leave the loop, call `return` or
 * dispose it.
 */
export interface TopicReader<Payload = unknown>
  extends AsyncIterableIterator<Publication<Payload>>,
    Subscription {}

/** Handles the publications of a subscription. */
export type PublicationHandler<Payload> = (publication: Publication<Payload>) => unknown

/** What an agent knows of a peer: its subscriptions, or how far it has received the peer's publications. */
export type TopicRecordKind = 'subscriber' | 'publisher' | 'author'

/** Stores what an agent knows of its peers' topics beyond a restart. */
export interface TopicMemory {
  /** What an earlier run has stored. It may be damaged. */
  stored(kind: TopicRecordKind): Iterable<readonly [AgentId, unknown]>
  /** Soon stores what `read` returns then, as JSON. Undefined deletes the record. */
  changed(kind: TopicRecordKind, agent: AgentId, read: () => unknown, isUrgent?: boolean): void
  /** False for a peer that must be neither stored nor called. */
  mayRemember(agent: AgentId): boolean
}
