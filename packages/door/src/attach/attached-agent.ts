// A running agent as a program in another process has it (docs/guides/programs/attaching.md).

import type { Logger } from '@myelin/base'
import type { Contract } from '@myelin/base/contracts'
import type {
  Agent,
  AgentMail,
  AgentTopics,
  ContractCalls,
  ContractHandler,
  ContractMail,
  ContractMesh,
  ContractTopics,
  Handler,
  HandlerInput,
  MailSendOptions,
  MessageOptions,
  PathOptions,
  PayloadOf,
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  Received,
  SendOptions,
  SubscribeOptions,
  Subscription,
} from '@myelin/fabric'
import type { AnycastOptions, HealthReport } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { DeadLetter, MessageReader, ReaderOptions, TakenMail } from '@myelin/mail'
import type { RequestOptions } from '@myelin/session'
import type { BuiltInName, BuiltInPayloads } from '@myelin/wire'
import type { ControlPeer } from '../protocol/control-peer.ts'
import type { StreamHandler } from './attached-streams.ts'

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

export type AttachedHandler<Payload> = (message: HandlerInput<Payload>) => unknown
export type Sending = SendOptions
export type Mailing = Omit<MailSendOptions, 'delivery'>
export type Asking = MessageOptions & PathOptions & RequestOptions
export type Balancing = Omit<AnycastOptions, 'isFor'>
export type Publishing = Omit<PublishOptions, 'isFor'>

/** A handler or subscription. In an attached program, it is in effect when `ready` has resolved. */
export interface Registration extends Disposable {
  readonly ready?: Promise<void>
}

export interface Sharing {
  /** Takes turns with other programs that share the type. */
  readonly isShared?: boolean | undefined
}

/** Reads mail. A loop acknowledges each mail when it asks for the next one. */
export interface AttachedInbox extends MessageReader<TakenMail> {}

export interface CommonMail extends Pick<AgentMail, 'send'> {
  /** Reads mail that no handler takes. */
  inbox(options?: Pick<ReaderOptions, 'types' | 'attemptsMax'>): AttachedInbox
  readonly box: Pick<AgentMail['box'], 'revive' | 'forget'> & {
    /** Returns the dead letters after a number, the oldest first. Await the result. */
    deadLetters(
      after?: number,
      messagesMax?: number,
    ): readonly DeadLetter[] | Promise<readonly DeadLetter[]>
  }
}

export interface AttachedMail extends CommonMail {
  readonly box: Pick<AgentMail['box'], 'revive' | 'forget'> & {
    /** Resolves with the dead letters after a number, the oldest first. */
    deadLetters(after?: number, messagesMax?: number): Promise<readonly DeadLetter[]>
  }
}

export interface CommonTopics extends Pick<AgentTopics, 'subscribe'> {
  /** Publishes to all connected peers that subscribe to a topic. */
  publish<Type extends string = 'data'>(
    topic: string,
    payload: PayloadOf<Type>,
    options?: Publishing & { readonly type?: Type },
  ): Promise<PublishOutcome>
}

/** Pools of workers, and the topics of the mesh (docs/guides/messages/anycast.md). */
export interface CommonMesh<Registered extends Registration = Registration> {
  /** Sends a request to one worker of a topic, and to another if that one cannot take it. */
  anycast(topic: string, type: string, payload: unknown, options?: Balancing): Promise<Received>
  /** Sends a request to one worker of a topic, and gives you the values that its handler yields. */
  anycastStream(
    topic: string,
    type: string,
    payload: unknown,
    options?: Balancing,
  ): AsyncIterableIterator<Received>
  /** Handles a type, and joins the pool that `anycast` calls under the topic, until disposed. */
  serve<Payload = unknown>(topic: string, type: string, handler: Handler<Payload>): Registered
  /** Sends a message to the subscribers of a topic in the mesh. Resolves with the number of its direct recipients. */
  publish(topic: string, payload: unknown, type?: string): Promise<number>
  /** Subscribes to a topic of the mesh, until disposed. */
  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options?: SubscribeOptions,
  ): Registered
}

export type AttachedMesh = CommonMesh<Subscription>

type Messaging = { readonly [Name in keyof ContractCalls]: ContractCalls[Name] & Agent[Name] }
type Peer = Pick<ControlPeer, 'agent' | 'name' | 'roles'>

/** The members that belong to no feature, with types that fit an own agent and an attached one. */
export interface CommonCore
  extends AsyncDisposable,
    Messaging,
    Pick<Agent, 'id' | 'name' | 'addresses' | 'types' | 'stream'> {
  /** Handles messages and requests of a type. */
  handle<Of extends Contract>(contract: Of, handler: NoInfer<ContractHandler<Of>>): Registration
  handle<Name extends BuiltInName>(
    type: Name,
    handler: Handler<BuiltInPayloads[Name]>,
  ): Registration
  handle<Payload = unknown>(type: string, handler: Handler<Payload>): Registration
  /** Handles the streams that peers open for a type. */
  handleStream(type: string, handler: StreamHandler): Registration
  /** Joins the swarm of an agent that has issued a token, and resolves with its id. */
  join(
    token: string,
    options?: {
      readonly roles?: readonly string[] | undefined
      readonly signal?: AbortSignal | undefined
    },
  ): Promise<AgentId>
  /** Opens a session with a peer, if there is none. */
  connect(to: string, options?: { readonly signal?: AbortSignal | undefined }): Promise<Peer>
  /** Closes all sessions with a peer. */
  disconnect(agent: AgentId): Promise<void>
  /** The peers that have an open session. Await the result. */
  peers(): readonly Peer[] | Promise<readonly Peer[]>
  /** What works, what does not, and what to do about it. */
  health(): Promise<HealthReport>
  readonly mail: ContractMail & CommonMail
  readonly topics: ContractTopics & CommonTopics
  /** Undefined if the agent is in no mesh. */
  readonly mesh: (ContractMesh<Balancing, Registration> & CommonMesh) | undefined
  /** Waits up to `drainMs` for handlers, jobs and writes. An own agent then ends, and an attached program detaches. */
  close(options?: { readonly drainMs?: number | undefined }): Promise<void>
  /** Aborts with `FABRIC_CLOSED` when you call `close`. */
  readonly closeSignal: AbortSignal
}

/** The members of an attached agent that belong to no feature. */
export interface AttachedCore extends CommonCore {
  /** Handles messages and requests of a type. `ready` rejects if the agent refuses the handler. */
  handle<Of extends Contract>(
    contract: Of,
    handler: NoInfer<ContractHandler<Of>>,
    options?: Sharing,
  ): Subscription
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
  /** Handles the streams that peers open for a type. `ready` rejects if the agent refuses the handler. */
  handleStream(type: string, handler: StreamHandler): Subscription
  /** The peers that have an open session. */
  peers(): Promise<readonly ControlPeer[]>
  /** Closes all sessions with a peer, by its id or name. */
  disconnect(agent: string): Promise<void>
  readonly mail: ContractMail & AttachedMail
  /** Undefined if the agent is in no mesh. */
  readonly mesh: (ContractMesh<Balancing, Subscription> & AttachedMesh) | undefined
}
