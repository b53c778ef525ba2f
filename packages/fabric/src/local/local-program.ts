// The sending and receiving members of an agent, as one of its programs has them. What the program
// addresses to its own agent, and another program takes, goes through its loopback. Everything else
// goes to the fabric unchanged.

import { checkedVerdict, describeError } from '@myelin/base'
import { checkOptions, FabricError } from '@myelin/connections'
import type { MailOptions, ReaderOptions } from '@myelin/mail'
import { isFeatureType } from '@myelin/wire'
import {
  broadcastRules,
  checkSendOptions,
  publishRules,
  topicReaderRules,
} from '../call-options.ts'
import type { Fabric } from '../fabric.ts'
import type { BroadcastOutcome } from '../messages/audience.ts'
import type { DeliveryOptions, SendOptions } from '../messages/message.ts'
import { encodePayload } from '../messages/posting.ts'
import { withReasons } from '../messages/stream-refusal.ts'
import type { Messenger } from '../messenger.ts'
import type {
  PublicationHandler,
  PublishOptions,
  PublishOutcome,
  SubscribeOptions,
  TopicReaderOptions,
} from '../topics/ports.ts'
import { encodePublication } from '../topics/publication-codec.ts'
import { outcomeOf } from '../topics/publisher.ts'
import { requireTopic } from '../topics/topic.ts'
import { carriers, type LocalRoutes, type TopicKind } from './local-routes.ts'
import type { Loopback } from './loopback.ts'

export interface LocalProgramOptions {
  /** Whether this is the program that has created the agent. */
  readonly isHost?: boolean
  /** Whether a target means this agent. By default only its id does. */
  isOwn?(to: string): boolean
  /** Whether the program may get a publication of another. By default it may. */
  accepts?(topic: string, type: string): boolean
  /** The error if no other program takes a type. By default the fabric refuses the target. */
  unhandled?(type: string): Error
}

export interface LocalProgramParts {
  readonly origin: object
  readonly fabric: Fabric
  readonly routes: LocalRoutes
  isShared(): boolean
  openLoopback(origin: object): Pick<Loopback, 'messenger' | 'post' | 'close'>
}

interface Subject {
  readonly topic: string
  readonly type: string
}

export class LocalProgram {
  /** Identifies the program as a sender. */
  origin: object
  readonly #parts: LocalProgramParts
  readonly #options: LocalProgramOptions
  readonly #fabric: Fabric
  readonly #isOwn: (to: string) => boolean
  #loopback: ReturnType<LocalProgramParts['openLoopback']> | undefined
  #isClosed = false

  constructor(parts: LocalProgramParts, options: LocalProgramOptions) {
    this.origin = parts.origin
    this.#parts = parts
    this.#options = options
    this.#fabric = parts.fabric
    this.#isOwn = options.isOwn ?? ((to) => to === parts.fabric.id)
  }

  /** Makes it the same sender as earlier connections with this id. Call it before the program acts. */
  identify(id: string): void {
    this.origin = this.#fabric.mailbox.own.programOf(id)
  }

  /** Whether another program handles messages and requests of a type. */
  reaches(type: string): boolean {
    return this.#parts.routes.reaches(this.origin, type)
  }

  /** Mail waits for a program that is away, but not at an agent that has only ever had one. */
  takesMail(type: string): boolean {
    if (isFeatureType(this.#fabric.types, type)) return false
    return this.reaches(type) || this.#parts.isShared()
  }

  readonly send = ((to: string, type: string, payload: unknown, options?: SendOptions) =>
    this.#isOwn(to)
      ? this.#sendOwn(to, type, payload, options)
      : this.#fabric.send(to, type, payload, options)) as Fabric['send']

  readonly sendMail: Fabric['sendMail'] = (to, type, payload, options) =>
    this.#isOwn(to)
      ? this.#mailOwn(to, type, payload, options)
      : this.#fabric.sendMail(to, type, payload, options)

  readonly sendMany: Fabric['sendMany'] = (to, type, payloads, options) =>
    this.#isOwn(to)
      ? attempt(() => this.#via(type).sendMany(to, type, payloads, options))
      : this.#fabric.sendMany(to, type, payloads, options)

  readonly request: Fabric['request'] = (to, type, payload, options) =>
    this.#isOwn(to)
      ? attempt(() => this.#via(type).request(to, type, payload, options))
      : this.#fabric.request(to, type, payload, options)

  readonly requestStream: Fabric['requestStream'] = (to, type, payload, options) => {
    const via = this.#isOwn(to) ? this.#via(type) : this.#fabric
    return via.requestStream(to, type, payload, options) as AsyncIterableIterator<never>
  }

  readonly stream: Fabric['stream'] = async (to, type, options) => {
    const isTaken = () => this.#parts.routes.reachesStream(this.origin, type)
    if (!this.#isOwn(to) || !this.#isLocal(type, isTaken))
      return await this.#fabric.stream(to, type, options)
    return withReasons(await this.#open().messenger.stream(to, type, options))
  }

  readonly handleStream: Fabric['handleStream'] = (type, handler) => {
    const { streamOwners } = this.#parts.routes
    const handling = new DisposableStack()
    handling.use(this.#fabric.handleStream(type, handler))
    streamOwners.set(type, this.origin)
    handling.defer(() => void streamOwners.delete(type))
    return handling
  }

  readonly inbox: Fabric['inbox'] = (options = {}) => {
    const { from } = Object(options) as ReaderOptions
    // The mailbox refuses what is no filter.
    if (from != null && typeof from !== 'function') return this.#fabric.inbox(options)
    const isWanted: typeof from = (sender, origin?: object) =>
      origin !== this.origin && (from == null || checkedVerdict('from', from(sender)))
    return this.#fabric.inbox({ ...options, from: isWanted })
  }

  /** The outcome lists this agent if another program handles the type. */
  readonly broadcast: Fabric['broadcast'] = async (type, payload, options = {}) => {
    const fabric = this.#fabric
    if (!this.reaches(type)) return await fabric.broadcast(type, payload, options)
    checkOptions('broadcast', options, broadcastRules)
    const [failed, peers] = await Promise.all([
      this.broadcastLocally(type, payload, options),
      fabric.broadcast(type, payload, options),
    ])
    const delivered = failed.length > 0 ? peers.delivered : [...peers.delivered, fabric.id]
    return { delivered, failed: [...peers.failed, ...failed] }
  }

  /** This agent counts as one subscriber if other programs of it get the publication. */
  readonly publish: Fabric['publish'] = (topic, payload, options) =>
    this.hasSubscribers('peers', { topic, type: options?.type ?? 'data' })
      ? this.#publishToAll(topic, payload, options)
      : this.#fabric.publish(topic, payload, options)

  readonly subscribe = ((
    topic: string,
    use: PublicationHandler<unknown> | TopicReaderOptions = {},
    options?: SubscribeOptions,
  ) => {
    const subscribe = (
      pattern: string,
      handler: PublicationHandler<unknown>,
      given?: SubscribeOptions,
    ) => {
      const ofPeers = this.#fabric.subscribe(pattern, handler, given)
      const local = this.subscribeLocally('peers', pattern, handler)
      const end = () => {
        local[Symbol.dispose]()
        ofPeers[Symbol.dispose]()
      }
      return { ready: ofPeers.ready, [Symbol.dispose]: end }
    }
    if (typeof use === 'function') return subscribe(topic, use, options)
    checkOptions('topics.subscribe', use, topicReaderRules)
    return this.#fabric.internals.works.subscriptions.read(topic, use, { subscribe })
  }) as Fabric['subscribe']

  /** Subscribes to the publications of the other programs only. */
  subscribeLocally(
    kind: TopicKind,
    pattern: string,
    handler: PublicationHandler<unknown>,
  ): Disposable {
    const { accepts = () => true } = this.#options
    return this.#parts.routes.subscribe(kind, pattern, { origin: this.origin, handler, accepts })
  }

  hasSubscribers(kind: TopicKind, subject: Subject): boolean {
    return this.#parts.routes.subscribers(this.origin, kind, subject).length > 0
  }

  /** Publishes to the other programs only. Resolves with the failure of this agent, if there is one. */
  publishLocally(
    kind: TopicKind,
    { topic, type, payload }: Subject & { readonly payload: unknown },
    options: DeliveryOptions = {},
  ): Promise<BroadcastOutcome['failed']> {
    requireTopic(topic)
    const frame = { topic, type, payload: encodePayload(this.#fabric.types, type, payload) }
    return this.#post(carriers[kind], encodePublication(frame), options)
  }

  /** Sends to the handler of another program only, and resolves as `publishLocally` does. */
  broadcastLocally(
    type: string,
    payload: unknown,
    options: DeliveryOptions = {},
  ): Promise<BroadcastOutcome['failed']> {
    return this.#post(type, encodePayload(this.#fabric.types, type, payload), options)
  }

  /** What the program has sent still arrives, and its requests are cancelled. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#loopback?.close()
  }

  async #publishToAll(
    topic: string,
    payload: unknown,
    options: PublishOptions = {},
  ): Promise<PublishOutcome> {
    const fabric = this.#fabric
    checkOptions('topics.publish', options, publishRules)
    if (checkedVerdict('isFor', options.isFor?.(fabric.id)) === false)
      return await fabric.publish(topic, payload, options)
    options.signal?.throwIfAborted()
    const { type = 'data' } = options
    if (fabric.retentionOf?.(topic, type) !== undefined)
      return await this.#publishRetained({ topic, type, payload }, options)
    const [failed, peers] = await Promise.all([
      this.publishLocally('peers', { topic, type, payload }, options),
      fabric.publish(topic, payload, { ...options, ifUnheard: 'ignore' }),
    ])
    const subscribers = peers.delivered + peers.failed.length + 1
    return outcomeOf({ topic, subscribers, failed: [...peers.failed, ...failed] }, options)
  }

  /** The other programs get it only when it is stored. */
  async #publishRetained(
    { topic, type, payload }: Subject & { readonly payload: unknown },
    options: PublishOptions,
  ): Promise<PublishOutcome> {
    const frame = { topic, type, payload: encodePayload(this.#fabric.types, type, payload) }
    const publishing = this.#fabric.publish(topic, payload, options)
    const bytes = encodePublication(frame)
    const peers = await publishing
    const failed = await this.#post(carriers.peers, bytes, options)
    const delivered = peers.delivered + 1 - failed.length
    return { ...peers, delivered, failed: [...peers.failed, ...failed] }
  }

  async #post(
    carrier: string,
    bytes: Uint8Array,
    options: DeliveryOptions,
  ): Promise<BroadcastOutcome['failed']> {
    try {
      await this.#open().post({ subject: { type: carrier }, carrier, bytes, options })
      return []
    } catch (error) {
      return [{ agent: this.#fabric.id, reason: describeError(error) }]
    }
  }

  async #sendOwn(
    to: string,
    type: string,
    payload: unknown,
    options: SendOptions = {},
  ): Promise<unknown> {
    if ('receipt' in Object(options)) return await this.#mailOwn(to, type, payload, options)
    if (options?.path !== 'mix') return await this.#via(type).send(to, type, payload, options)
    // Mixes carry only mail, so the message has the guarantees of mail.
    const { delivery, isRepeatable: _, ...mail } = options
    checkSendOptions({ delivery })
    const receipt = delivery === 'at-least-once' ? 'read' : 'none'
    await this.#mailOwn(to, type, payload, { ...mail, receipt })
    return undefined
  }

  async #mailOwn(to: string, type: string, value: unknown, options: MailOptions = {}) {
    const fabric = this.#fabric
    if (!this.#isLocal(type, () => this.takesMail(type)))
      return await fabric.sendMail(to, type, value, options)
    const payload = encodePayload(fabric.types, type, value)
    return await fabric.mailbox.sendOwn(this.origin, { type, payload }, options)
  }

  /** The way of a message or request that names this agent. */
  #via(type: string): Pick<Messenger, 'send' | 'sendMany' | 'request' | 'requestStream'> {
    return this.#isLocal(type, () => this.reaches(type)) ? this.#open().messenger : this.#fabric
  }

  /** False if the fabric has to refuse the call. */
  #isLocal(type: string, isTaken: () => boolean): boolean {
    if (this.#fabric.closeSignal.aborted) return false
    if (isTaken()) return true
    if (this.#options.unhandled !== undefined) throw this.#options.unhandled(type)
    return false
  }

  #open(): ReturnType<LocalProgramParts['openLoopback']> {
    this.#fabric.closeSignal.throwIfAborted()
    if (this.#isClosed) throw new FabricError('FABRIC_CLOSED', 'the program has gone')
    this.#loopback ??= this.#parts.openLoopback(this.origin)
    return this.#loopback
  }
}

/** Turns an exception into a rejection, without delaying the call. */
async function attempt<Value>(call: () => Promise<Value>): Promise<Value> {
  return await call()
}
