// The groups of members that an agent has, by what you do with them.

import type {
  KeepOptions,
  KnownPeer,
  PeerEvent,
  PeerTarget,
  PoolStats,
  Traffic,
} from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Mailbox, MailReader, PathExplanation, ReaderOptions, Receipt } from '@myelin/mail'
import type { BuiltInName, BuiltInPayloads } from '@myelin/wire'
import type { ContractMail, ContractTopics } from './contracts/contract-calls.ts'
import type {
  DatagramChannel,
  GroupOptions,
  MulticastGroup,
  OwnedGroup,
} from './datagrams/ports.ts'
import type { DeliveryCounts } from './delivery/delivery-receiver.ts'
import type { DispatchCounts } from './messages/handler-runs.ts'
import type { DeliveryOptions, MailSendOptions, PayloadOf } from './messages/message.ts'
import type {
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  SubscribeOptions,
  Subscription,
  TopicReader,
  TopicReaderOptions,
} from './topics/ports.ts'

/**
 * Durable mail: it is stored until its recipient has it (docs/guides/messages/mail.md).
 *
 * @see docs/reference/api.md#mail
 */
export interface AgentMail {
  /** Sends mail and resolves with a signed receipt: `stored` by default. With `none` it resolves when the mail is kept here. */
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options: Partial<MailSendOptions> & { readonly receipt: 'none' },
  ): Promise<undefined>
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options?: Partial<MailSendOptions>,
  ): Promise<Receipt>
  /**
   * Reads mail that has no handler, at your own pace: use `for await`, or `next` with a timeout.
   * Mail that you do not acknowledge is delivered again.
   */
  inbox(options?: ReaderOptions): MailReader
  /** Tells which path mail to a peer takes at the moment, and why. */
  explain(to: PeerTarget): PathExplanation
  /** Counts, dead letters and further paths. */
  readonly box: Mailbox
}

/** @see docs/reference/api.md#topics */
export interface AgentTopics {
  /**
   * Publishes under a topic, such as `news/ai`, to all connected peers that subscribe to it.
   * Resolves when their sessions have accepted the message and have room for more. Rejects with
   * `FABRIC_NO_SUBSCRIBER` if it reaches no subscriber, unless `ifUnheard` is `ignore`.
   */
  publish<Type extends string = 'data'>(
    topic: string,
    payload: PayloadOf<Type>,
    options?: PublishOptions & { readonly type?: Type },
  ): Promise<PublishOutcome>
  /**
   * Subscribes to a topic, to all topics below a prefix (`news/*`) or to all topics (`*`). What
   * connected peers publish goes to the handler; without a handler, read the subscription with `for
   * await`. A program does not receive its own publications.
   */
  subscribe<Payload = unknown>(
    topic: string,
    handler: PublicationHandler<Payload>,
    options?: SubscribeOptions,
  ): Subscription
  subscribe<Payload = unknown>(topic: string, options?: TopicReaderOptions): TopicReader<Payload>
}

/**
 * The mail of an agent that `createAgent` returns (docs/guides/messages/mail.md). Its calls also take contracts.
 *
 * @see docs/reference/api.md#mail
 */
export interface MailWithContracts extends AgentMail {
  /** Sends mail and resolves with a signed receipt: `stored` by default. With `none` it resolves when the mail is kept here. */
  readonly send: ContractMail['send'] & AgentMail['send']
  /** Reads mail that has no handler, at your own pace. Mail that you do not acknowledge is delivered again. */
  readonly inbox: ContractMail['inbox'] & AgentMail['inbox']
}

/**
 * The topics of an agent that `createAgent` returns. Its calls also take contracts.
 *
 * @see docs/reference/api.md#topics
 */
export interface TopicsWithContracts extends AgentTopics {
  /** Publishes under a topic, such as `news/ai`, to all connected peers that subscribe to it. */
  readonly publish: ContractTopics['publish'] & AgentTopics['publish']
  /** Subscribes to a topic, to all topics below a prefix (`news/*`) or to all topics (`*`). */
  readonly subscribe: ContractTopics['subscribe'] & AgentTopics['subscribe']
}

/**
 * Encrypted datagrams over UDP (docs/guides/messages/streams.md#datagrams).
 *
 * @see docs/reference/api.md#udp
 */
export interface AgentUdp {
  /** The UDP addresses on which the agent listens. */
  readonly addresses: readonly string[]
  /**
   * Opens a channel of encrypted datagrams. Each message arrives once or not at
   * all, in any order. Both agents have to listen on a UDP address, and the peer has to handle the
   * type with `handle`. Resolves when the peer has proved its address; rejects with
   * `FABRIC_UNREACHABLE` if none of its addresses answers.
   */
  open<Name extends BuiltInName = 'data'>(
    to: PeerTarget,
    options?: { readonly type?: Name; readonly signal?: AbortSignal },
  ): Promise<DatagramChannel<BuiltInPayloads[Name]>>
  open<Payload = unknown>(
    to: PeerTarget,
    options: { readonly type: string; readonly signal?: AbortSignal },
  ): Promise<DatagramChannel<Payload>>
  /**
   * Accepts channels that peers open for the type. The handler is called before the first message
   * arrives.
   */
  handle<Name extends BuiltInName>(
    type: Name,
    handler: (channel: DatagramChannel<BuiltInPayloads[Name]>) => void,
  ): Disposable
  handle<Payload = unknown>(
    type: string,
    handler: (channel: DatagramChannel<Payload>) => void,
  ): Disposable
  /** Creates a multicast group. This agent owns it: it admits members and distributes the keys. */
  createGroup<Payload = unknown>(options: GroupOptions): Promise<OwnedGroup<Payload>>
  /** Joins a multicast group that a peer owns. A member that only listens has no sender number. */
  joinGroup<Payload = unknown>(
    owner: PeerTarget,
    name: string,
    options?: { readonly isListener?: boolean; readonly signal?: AbortSignal },
  ): Promise<MulticastGroup<Payload>>
}

/** @see docs/reference/api.md#sessions */
export interface AgentSessions {
  /**
   * Keeps a session with the peer open until disposed: connects at once, and again whenever the
   * session has ended, with growing delays. `watch` reports the progress. Throws
   * `FABRIC_PEER_UNKNOWN`.
   */
  keep(to: PeerTarget, options?: KeepOptions): Disposable
  /** Measures the round trip to a peer, in milliseconds. */
  ping(to: PeerTarget): Promise<number>
  /** Resolves when the peer has received the earlier messages of a priority in its present session. A ping passes queued ones. */
  flush(to: PeerTarget, options?: Omit<DeliveryOptions, 'trace'>): Promise<void>
  /** Calls `listener` for each event of a session, such as its beginning and its end. */
  watch(listener: (event: PeerEvent) => void): Disposable
  /** Tells the agent where a peer is, without connecting. */
  learn(peer: KnownPeer): void
  /** What the agent knows of where a peer is. */
  known(agent: AgentId): KnownPeer | undefined
  /** The agent id of a target. Throws `FABRIC_PEER_UNKNOWN`. */
  resolve(to: PeerTarget): AgentId
}

/** Counters of acknowledged messages in both directions. */
export interface DeliveryStats extends DeliveryCounts {
  /** This agent's unacknowledged messages, and their bytes. */
  readonly pending: number
  readonly pendingBytes: number
}

/** @see docs/reference/api.md#members */
export interface AgentStats {
  /** Messages by outcome. */
  readonly messages: Readonly<DispatchCounts>
  /** Messages with delivery `at-least-once`. */
  readonly deliveries: DeliveryStats
  /** Messages and bytes of all sessions, closed ones included. */
  readonly traffic: Traffic
  /** The pool of sessions. */
  readonly sessions: PoolStats
}
