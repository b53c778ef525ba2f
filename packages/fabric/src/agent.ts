// The interface of an agent, as programs use it.

import type { AgentId } from '@myelin/identity'
import type { RequestOptions, SessionStream } from '@myelin/session'
import type { BuiltInName, BuiltInPayloads, MessageTypes } from '@myelin/wire'
import type { PeerTarget } from './connections/address-book.ts'
import type { CloseOptions } from './connections/closing.ts'
import type { KeepOptions } from './connections/keeper.ts'
import type { PeerEvent, PeerInfo, Traffic } from './connections/peer-info.ts'
import type { PoolStats } from './connections/pool.ts'
import type {
  DatagramChannel,
  GroupOptions,
  MulticastGroup,
  OwnedGroup,
} from './datagrams/ports.ts'
import type { Mailbox } from './mailbox/mailbox.ts'
import type { PathExplanation } from './mailbox/path-choice.ts'
import type { MailReader, ReaderOptions } from './mailbox/reader.ts'
import type { Receipt } from './mailbox/receipt.ts'
import type { BroadcastOutcome } from './messages/audience.ts'
import type {
  AnswerOf,
  DeliveryOptions,
  Handler,
  HandlerInput,
  MailSendOptions,
  MessageOptions,
  PathOptions,
  PayloadOf,
  Received,
  SendOptions,
} from './messages/message.ts'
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
 * An agent: it sends and receives messages, and manages the sessions with its peers. `createAgent`
 * makes one.
 */
export interface Agent extends AsyncDisposable {
  readonly id: AgentId
  readonly name: string
  /** Multiaddrs that peers can dial. Each ends in `/p2p/` and this agent's id. */
  readonly addresses: readonly string[]
  /** The registry of message types. Register your own types before you use them. */
  readonly types: MessageTypes

  /**
   * Sets the handler for messages and requests of a type. A type has one handler; dispose the
   * returned object to remove it. The handler of `*` gets every message that has no other handler
   * or reader, except mail, which waits in the inbox. If it throws `FABRIC_NO_HANDLER`, the message
   * counts as unhandled.
   */
  handle<Name extends BuiltInName>(type: Name, handler: Handler<BuiltInPayloads[Name]>): Disposable
  handle<Payload = unknown>(type: string, handler: Handler<Payload>): Disposable

  /** Sets the handler for streams that peers open with a type. */
  handleStream(type: string, handler: (stream: SessionStream, from: AgentId) => unknown): Disposable

  /**
   * Reads messages of a type that has no handler, with one reader for each type. The sender waits
   * while you do not read. Leaving the loop ends the reader.
   */
  messages<Name extends BuiltInName>(
    type: Name,
  ): AsyncIterableIterator<HandlerInput<BuiltInPayloads[Name]>>
  messages<Payload = unknown>(type: string): AsyncIterableIterator<HandlerInput<Payload>>

  /**
   * Sends a message, and connects first if necessary. Resolves when the session has accepted it,
   * unless `delivery` asks for more. After that you may change the payload.
   */
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options?: SendOptions,
  ): Promise<void>

  /**
   * Sends mail. Resolves with a signed receipt of the requested level, or with undefined for
   * `none`.
   */
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options: MailSendOptions & { readonly receipt: 'none' },
  ): Promise<void>
  send<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options: MailSendOptions,
  ): Promise<Receipt>

  /**
   * Reads mail that has no handler, at your own pace: use `for await`, or `next` with a timeout.
   * Mail that you do not acknowledge is delivered again.
   */
  inbox(options?: ReaderOptions): MailReader

  /** Tells which path mail to a peer takes at the moment, and why. */
  explain(to: PeerTarget): PathExplanation

  /** Durable mail: what is waiting, which paths exist, and why one is chosen. */
  readonly mailbox: Mailbox

  /**
   * Sends several messages of one type in order. This costs less than as many calls of `send`,
   * because they are framed and queued together. Resolves when the session has accepted all of
   * them. If it rejects, the messages before the failure may have been accepted.
   */
  sendMany<Type extends string>(
    to: PeerTarget,
    type: Type,
    payloads: readonly PayloadOf<Type>[],
    options?: DeliveryOptions & PathOptions,
  ): Promise<void>

  /** Sends a request and resolves with the answer. The default timeout is 60 s. */
  request<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options?: MessageOptions & PathOptions & RequestOptions,
  ): Promise<Received<AnswerOf<Type>>>

  /**
   * Sends a request when you begin to read, and gives you each value that its handler yields. The
   * handler waits while you are behind, and leaving the loop cancels it. `timeoutMs` limits the whole
   * answer; without it, you wait at most 60 s for each value.
   */
  requestStream<Type extends string>(
    to: PeerTarget,
    type: Type,
    payload: PayloadOf<Type>,
    options?: DeliveryOptions & PathOptions & RequestOptions,
  ): AsyncIterableIterator<Received<AnswerOf<Type>>>

  /** Opens a stream to the peer's stream handler for the type. */
  stream(
    to: PeerTarget,
    type: string,
    options?: PathOptions & Pick<DeliveryOptions, 'signal'>,
  ): Promise<SessionStream>

  /** The UDP addresses on which this agent receives datagrams. */
  readonly datagramAddresses: readonly string[]

  /**
   * Opens a channel of encrypted datagrams (docs/guides/datagrams.md). Each message arrives once or not at
   * all, in any order. Both agents have to listen on a UDP address, and the peer has to handle the
   * type with `handleDatagrams`. Resolves when the peer has proved its address; rejects with
   * `FABRIC_UNREACHABLE` if none of its addresses answers.
   */
  datagrams<Name extends BuiltInName = 'data'>(
    to: PeerTarget,
    options?: { readonly type?: Name; readonly signal?: AbortSignal },
  ): Promise<DatagramChannel<BuiltInPayloads[Name]>>
  datagrams<Payload = unknown>(
    to: PeerTarget,
    options: { readonly type: string; readonly signal?: AbortSignal },
  ): Promise<DatagramChannel<Payload>>

  /**
   * Accepts channels that peers open for the type. The handler is called before the first message
   * arrives.
   */
  handleDatagrams<Name extends BuiltInName>(
    type: Name,
    handler: (channel: DatagramChannel<BuiltInPayloads[Name]>) => void,
  ): Disposable
  handleDatagrams<Payload = unknown>(
    type: string,
    handler: (channel: DatagramChannel<Payload>) => void,
  ): Disposable

  /** Creates a multicast group. This agent owns it: it admits members and distributes the keys. */
  multicastGroup<Payload = unknown>(options: GroupOptions): Promise<OwnedGroup<Payload>>

  /** Joins a multicast group that a peer owns. A member that only listens has no sender number. */
  joinMulticastGroup<Payload = unknown>(
    owner: PeerTarget,
    name: string,
    options?: { readonly isListener?: boolean; readonly signal?: AbortSignal },
  ): Promise<MulticastGroup<Payload>>

  /** Sends a message to every connected peer that may receive the type. */
  broadcast<Type extends string>(
    type: Type,
    payload: PayloadOf<Type>,
    options?: Omit<DeliveryOptions, 'trace'>,
  ): Promise<BroadcastOutcome>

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

  /** Connects to a peer unless a session is open. Resolves with information about the peer. */
  connect(
    to: PeerTarget,
    options?: {
      readonly signal?: AbortSignal | undefined
      readonly token?: Uint8Array | undefined
    },
  ): Promise<PeerInfo>
  /**
   * Keeps a session with the peer open until disposed: connects at once, and again whenever the
   * session has ended, with growing delays. `watchPeers` reports the progress. Throws
   * `FABRIC_PEER_UNKNOWN`.
   */
  keep(to: PeerTarget, options?: KeepOptions): Disposable
  /** Ends all sessions with a peer. */
  disconnect(agent: AgentId): Promise<void>
  /** Lists the peers with an open session, one entry for each. */
  peers(): PeerInfo[]
  /** Measures the round trip to a peer, in milliseconds. */
  ping(to: PeerTarget): Promise<number>
  /** Counters over all sessions, including those that have ended. */
  traffic(): Traffic
  /** The size of the session pool and its counters. */
  poolStats(): PoolStats
  /** Calls `listener` for each event of a session, such as its beginning and its end. */
  watchPeers(listener: (event: PeerEvent) => void): Disposable

  /**
   * Shows a peer an access token, which gives this agent further rights there. They last until the
   * token expires, in later sessions too. Throws `FABRIC_FORBIDDEN` with the reason if the peer
   * does not accept the token.
   */
  showAccessToken(
    to: PeerTarget,
    token: Uint8Array,
    options?: { readonly signal?: AbortSignal | undefined; readonly timeoutMs?: number },
  ): Promise<void>

  /**
   * Closes the agent: it stops listening, aborts the `signal` of running handlers, gives them
   * `drainMs` to finish, and then ends all sessions.
   */
  close(options?: CloseOptions): Promise<void>
  /** Aborts with `FABRIC_CLOSED` when the agent closes. */
  readonly closeSignal: AbortSignal
}
