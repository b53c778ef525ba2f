// The signatures with which the members of an agent take a contract in place of a message type.

import type {
  CallerInput,
  CallerOutput,
  Contract,
  HandlerOutput,
  HandlerPayload,
} from '@myelin/base/contracts'
import type { PeerTarget } from '@myelin/connections'
import type { MessageReader, ReaderOptions, Receipt, TakenMail } from '@myelin/mail'
import type { RequestOptions } from '@myelin/session'
import type { BroadcastOutcome } from '../messages/audience.ts'
import type {
  DeliveryOptions,
  HandlerInput,
  MailSendOptions,
  MessageOptions,
  PathOptions,
  Received,
  SendOptions,
} from '../messages/message.ts'
import type {
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  SubscribeOptions,
  Subscription,
  TopicReader,
  TopicReaderOptions,
} from '../topics/ports.ts'

type Answer<Value> = Value | AsyncIterable<Value> | Generator<Value>

/** Gets the parsed input of a contract, and returns or yields its output. */
export type ContractHandler<Of extends Contract> = (
  message: HandlerInput<HandlerPayload<Of>>,
) => Answer<HandlerOutput<Of>> | Promise<Answer<HandlerOutput<Of>>>

export type ContractHandle = <Of extends Contract>(
  contract: Of,
  handler: NoInfer<ContractHandler<Of>>,
) => Disposable

/** A call that sends the input of a contract to a peer, a list of peers or a topic. */
type Call<Target, Options, Result> = <Of extends Contract>(
  to: Target,
  contract: Of,
  payload: CallerInput<Of>,
  options?: Options,
) => Promise<Result>

type Request<Options> = <Of extends Contract>(
  to: PeerTarget,
  contract: Of,
  payload: CallerInput<Of>,
  options?: Options,
) => Promise<Received<CallerOutput<Of>>>

type StreamedRequest<Options> = <Of extends Contract>(
  to: PeerTarget,
  contract: Of,
  payload: CallerInput<Of>,
  options?: Options,
) => AsyncIterableIterator<Received<CallerOutput<Of>>>

type MailCall<Options, Result> = <Of extends Contract>(
  to: PeerTarget,
  contract: Of,
  payload: CallerInput<Of>,
  options: Options,
) => Promise<Result>

type Unreceipted = Partial<MailSendOptions> & { readonly receipt: 'none' }

export interface ContractCalls {
  readonly send: Call<PeerTarget, SendOptions | Unreceipted, void> &
    MailCall<MailSendOptions, Receipt>
  readonly sendMany: <Of extends Contract>(
    to: PeerTarget,
    contract: Of,
    payloads: readonly CallerInput<Of>[],
    options?: DeliveryOptions & PathOptions,
  ) => Promise<void>
  readonly request: Request<MessageOptions & PathOptions & RequestOptions>
  readonly requestStream: StreamedRequest<DeliveryOptions & PathOptions & RequestOptions>
  readonly broadcast: <Of extends Contract>(
    contract: Of,
    payload: CallerInput<Of>,
    options?: DeliveryOptions,
  ) => Promise<BroadcastOutcome>
  readonly messages: <Of extends Contract>(
    contract: Of,
  ) => AsyncIterableIterator<HandlerInput<HandlerPayload<Of>>>
}

export interface ContractMail {
  readonly send: MailCall<Unreceipted, undefined> &
    Call<PeerTarget, Partial<MailSendOptions>, Receipt>
  readonly inbox: <Of extends Contract>(
    options: Omit<ReaderOptions, 'types'> & { readonly types: readonly Of[] },
  ) => MessageReader<TakenMail<HandlerPayload<Of>>>
}

export interface ContractTopics {
  readonly publish: <Of extends Contract>(
    topic: string,
    payload: CallerInput<Of>,
    options: Omit<PublishOptions, 'type'> & { readonly type: Of },
  ) => Promise<PublishOutcome>
  readonly subscribe: Subscribe<Subscription> &
    (<Of extends Contract>(
      topic: string,
      options: TopicReaderOptions & { readonly type: Of },
    ) => TopicReader<HandlerPayload<Of>>)
}

type Subscribe<Registered> = <Of extends Contract>(
  topic: string,
  handler: NoInfer<PublicationHandler<HandlerPayload<Of>>>,
  options: SubscribeOptions & { readonly type: Of },
) => Registered

export interface ContractMesh<Options, Registered> {
  readonly anycast: Request<Options>
  readonly anycastStream: StreamedRequest<Options>
  readonly serve: <Of extends Contract>(
    topic: string,
    contract: Of,
    handler: NoInfer<ContractHandler<Of>>,
  ) => Registered
  readonly publish: <Of extends Contract>(
    topic: string,
    payload: CallerInput<Of>,
    contract: Of,
  ) => Promise<number>
  readonly subscribe: Subscribe<Registered>
}

/** What only the mesh of an own agent has. */
export interface ContractMeshSends {
  readonly broadcast: <Of extends Contract>(
    contract: Of,
    payload: CallerInput<Of>,
  ) => Promise<number>
  readonly multicast: Call<readonly PeerTarget[], never, BroadcastOutcome>
}
