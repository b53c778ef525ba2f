// The interface of an agent, as programs use it.

import type { CloseOptions, PeerInfo, PeerTarget } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Receipt } from '@myelin/mail'
import type { RequestOptions, SessionStream } from '@myelin/session'
import type { BuiltInName, BuiltInPayloads, MessageTypes } from '@myelin/wire'
import type {
  AgentMail,
  AgentSessions,
  AgentStats,
  AgentTopics,
  AgentUdp,
} from './member-groups.ts'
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
   * answer, and `stallMs` the wait for each value. Without them, you wait while the peer is alive.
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

  /** Sends a message to every connected peer that may receive the type. */
  broadcast<Type extends string>(
    type: Type,
    payload: PayloadOf<Type>,
    options?: Omit<DeliveryOptions, 'trace'>,
  ): Promise<BroadcastOutcome>

  /** Connects to a peer unless a session is open. Resolves with information about the peer. */
  connect(
    to: PeerTarget,
    options?: {
      readonly signal?: AbortSignal | undefined
      readonly token?: Uint8Array | undefined
    },
  ): Promise<PeerInfo>
  /** Ends all sessions with a peer. */
  disconnect(agent: AgentId): Promise<void>
  /** Lists the peers with an open session, one entry for each. */
  peers(): PeerInfo[]
  stats(): AgentStats

  readonly mail: AgentMail
  readonly topics: AgentTopics
  readonly udp: AgentUdp
  readonly sessions: AgentSessions

  /**
   * Closes the agent: it stops listening, aborts the `signal` of running handlers, gives them
   * `drainMs` to finish, and then ends all sessions.
   */
  close(options?: CloseOptions): Promise<void>
  /** Aborts with `FABRIC_CLOSED` when the agent closes. */
  readonly closeSignal: AbortSignal
}
