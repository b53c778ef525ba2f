// A running agent as a program in another process has it (docs/guides/attaching.md).

import type { Logger } from '@myelin/base'
import type {
  AnswerOf,
  BroadcastOutcome,
  DeliveryOptions,
  HandlerInput,
  MailSendOptions,
  NextOptions,
  PathOptions,
  PayloadOf,
  Publication,
  PublishOptions,
  PublishOutcome,
  ReaderOptions,
  Receipt,
  Received,
  SendOptions,
  Subscription,
  TakenMail,
} from '@myelin/fabric'
import type { HealthReport } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { BuiltInName, BuiltInPayloads, MessageTypes } from '@myelin/wire'
import type { ControlPeer } from '../protocol/control-peer.ts'

/** Options of `attachAgent`. */
export interface AttachOptions {
  /** The home of the agent, or the folder in which `myelin init` has run. */
  readonly home?: string | undefined
  /** A socket of `myelin door --socket`, in place of a home. */
  readonly socket?: string | undefined
  /** How long to wait for the agent to start. The default is 0, and `Infinity` has no limit. */
  readonly waitMs?: number | undefined
  /** Ends that wait. */
  readonly signal?: AbortSignal | undefined
  /** Gets the errors of handlers, and the loss and return of the agent. */
  readonly logger?: Logger | undefined
}

/** The protocol does not carry these two members of a message. */
export type Carried<Message> = Omit<Message, 'timestampMs' | 'priority'>

export type AttachedHandler<Payload> = (message: Carried<HandlerInput<Payload>>) => unknown
export type Sending = Omit<SendOptions, 'signal' | 'isRepeatable'>
export type Mailing = Omit<MailSendOptions, 'signal' | 'retries' | 'delivery'>
export type Asking = DeliveryOptions & PathOptions & { readonly timeoutMs?: number | undefined }
export type Publishing = Omit<PublishOptions, 'signal' | 'isFor'>

export interface Sharing {
  /** Takes turns with other programs that share the type. */
  readonly isShared?: boolean | undefined
}

/** Reads mail. A loop acknowledges each mail when it asks for the next one. */
export interface AttachedInbox extends AsyncIterable<TakenMail>, Disposable {
  /** Resolves with undefined if no mail arrives in time, or the reader is closed. */
  next(options?: NextOptions): Promise<TakenMail | undefined>
}

export interface AttachedMail {
  /** Sends mail and resolves with a signed receipt: `stored` by default. */
  send<Type extends string>(
    to: string,
    type: Type,
    payload: PayloadOf<Type>,
    options: Mailing & { readonly receipt: 'none' },
  ): Promise<undefined>
  send<Type extends string>(
    to: string,
    type: Type,
    payload: PayloadOf<Type>,
    options?: Partial<Mailing>,
  ): Promise<Receipt>
  /** Reads mail that no handler takes. */
  inbox(options?: Pick<ReaderOptions, 'types'>): AttachedInbox
}

export interface AttachedTopics {
  /** Publishes to all connected peers that subscribe to a topic. */
  publish<Type extends string = 'data'>(
    topic: string,
    payload: PayloadOf<Type>,
    options?: Publishing & { readonly type?: Type },
  ): Promise<PublishOutcome>
  /** Subscribes to a topic or a prefix. Without a handler, read it with `for await`. */
  subscribe<Payload = unknown>(
    topic: string,
    handler: (publication: Carried<Publication<Payload>>) => unknown,
  ): Subscription
  subscribe<Payload = unknown>(
    topic: string,
  ): Subscription & AsyncIterable<Carried<Publication<Payload>>>
}

export type CommonCore = Omit<AttachedCore, 'peers'>

/** The members of an attached agent that belong to no feature. */
export interface AttachedCore extends AsyncDisposable {
  readonly id: AgentId
  readonly name: string
  readonly addresses: readonly string[]
  /** The message types of this program. Register your own types before you use them. */
  readonly types: MessageTypes
  /** Sends a message, or with `receipt` a mail. */
  send<Type extends string>(
    to: string,
    type: Type,
    payload: PayloadOf<Type>,
    options?: Sending | (Mailing & { readonly receipt: 'none' }),
  ): Promise<void>
  send<Type extends string>(
    to: string,
    type: Type,
    payload: PayloadOf<Type>,
    options: Mailing,
  ): Promise<Receipt>
  /** Sends a request and resolves with its answer. */
  request<Type extends string>(
    to: string,
    type: Type,
    payload: PayloadOf<Type>,
    options?: Asking,
  ): Promise<Carried<Received<AnswerOf<Type>>>>
  /** Sends a request and gives you the values that its handler yields. */
  requestStream<Type extends string>(
    to: string,
    type: Type,
    payload: PayloadOf<Type>,
    options?: Asking,
  ): AsyncIterableIterator<Carried<Received<AnswerOf<Type>>>>
  /** Sends a message to all connected peers that may receive its type. */
  broadcast<Type extends string>(
    type: Type,
    payload: PayloadOf<Type>,
    options?: DeliveryOptions,
  ): Promise<BroadcastOutcome>
  /** Handles messages and requests of a type. `ready` rejects if the agent refuses the handler. */
  handle<Name extends BuiltInName>(
    type: Name,
    handler: AttachedHandler<BuiltInPayloads[Name]>,
    options?: Sharing,
  ): Subscription
  handle<Payload = unknown>(
    type: string,
    handler: AttachedHandler<Payload>,
    options?: Sharing,
  ): Subscription
  /** The peers that have an open session. */
  peers(): Promise<readonly ControlPeer[]>
  /** Closes all sessions with a peer. */
  disconnect(agent: string): Promise<void>
  /** What works, what does not, and what to do about it. */
  health(): Promise<HealthReport>
  readonly mail: AttachedMail
  readonly topics: AttachedTopics
  /** Gives running jobs back, waits up to `drainMs` for handlers, and detaches. The agent goes on running. */
  close(options?: { readonly drainMs?: number | undefined }): Promise<void>
  /** Aborts with `FABRIC_CLOSED` when you call `close`. */
  readonly closeSignal: AbortSignal
}
