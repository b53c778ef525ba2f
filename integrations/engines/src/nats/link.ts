// Requests, pulls and subscriptions at whichever server of NATS answers, for jobs and mail.

import { describeError, redactUrls, type Timer, utf8Encode } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'
import type { Msg, NatsConnection } from '@nats-io/transport-node'
import type { LinkParts, Subscription } from '../broker-link.ts'
import { EngineError, loadClient } from '../errors.ts'
import { answerMs } from '../key-values/limits.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { isOverLimit, overLimit, Trouble } from '../key-values/trouble.ts'
import { type NatsClient, NatsDialer } from './dialer.ts'
import { Downloads, pullBytesMax } from './downloads.ts'
import {
  errorOfClient,
  faultOf,
  hadNoResponder,
  isSubscriptionLimit,
  nanosIn,
  readAnswer,
  storageCodes,
} from './faults.ts'
import type { NatsSession, Outgoing } from './inbox.ts'
import { LimitNotice } from './limit-notice.ts'
import { NatsRequests, type PullTerms } from './requests.ts'
import { NatsServer } from './server.ts'
import { type NatsWarning, type StreamInfo, StreamSetup, type StreamTerms } from './stream-setup.ts'

export type NatsMessage = Msg
export type NatsRequest = Outgoing

export interface NatsLinkParts extends LinkParts {
  /** The distance of pings, if a silent server has to be noticed sooner than usual. */
  readonly pingMs?: number
  /** Called when the connection is lost. */
  lost?(): void
}

interface Line {
  readonly connection: NatsConnection
  readonly requests: NatsRequests
  /** What consumers have said that a pull may ask for. */
  readonly pullMax: { batch: number; expires: number }
}

interface Interest {
  readonly subject: string
  readonly queue: string | undefined
  heard(message: Msg): void
  subscription?: { unsubscribe(): void }
}

const defaultPayloadBytesMax = 1024 * 1024
/** The statuses of a pull that has found no more messages. */
const exhausted: readonly unknown[] = [404, 408]

export class NatsLink implements AsyncDisposable {
  readonly title: string
  /** For calls whose answers may be large. */
  readonly downloads: Downloads = new Downloads()
  readonly #parts: NatsLinkParts
  readonly #server: NatsServer
  readonly #setup: StreamSetup
  readonly #limit: LimitNotice
  readonly #interests = new Set<Interest>()
  #line: Line | undefined
  #wasConnected = false
  #resubscribing: Timer | undefined

  constructor(client: NatsClient, address: StoreAddress, parts: NatsLinkParts) {
    const { clock, pingMs } = parts
    const dialer = new NatsDialer({ client, address, clock, pingMs })
    this.title = dialer.place
    this.#parts = parts
    this.#server = new NatsServer({ dialer, clock, changed: (session) => this.#changed(session) })
    this.#limit = new LimitNotice(clock)
    this.#setup = new StreamSetup(address, clock)
  }

  /** It does not connect yet. Throws `ENGINE_PACKAGE`. */
  static async load(address: StoreAddress, parts: NatsLinkParts): Promise<NatsLink> {
    return new NatsLink(await loadClient('nats'), address, parts)
  }

  get replicatesSafely(): boolean {
    return this.#server.replicatesSafely
  }

  /** Whether a large value is in progress, so that a long call is no sign of a silent server. */
  get isTransferring(): boolean {
    return this.#server.traffic?.isTransferring() ?? false
  }

  /** The limit for the body and the headers of a message together. */
  get payloadBytesMax(): number {
    return this.#server.info?.max_payload ?? defaultPayloadBytesMax
  }

  /** A limit that has lately refused something, and streams with too few replicas. */
  get warnings(): readonly NatsWarning[] {
    return [...this.#limit.warnings, ...this.#setup.warnings]
  }

  /** Creates a stream if it is missing, with the replicas and the size that the servers allow. */
  async ensureStream(terms: StreamTerms): Promise<StreamInfo> {
    try {
      const { requests } = await this.#connected()
      const call = async <Answer>(request: Outgoing): Promise<Answer> =>
        this.#server.read(await requests.call(request))
      return await this.#setup.ensure({ call, replicatesSafely: this.replicatesSafely }, terms)
    } catch (error) {
      return this.#rethrow(error)
    }
  }

  /** Asks JetStream. Resolves with undefined if it refuses with one of the `expected` codes. */
  async call<Answer>(
    request: Outgoing,
    ...expected: readonly number[]
  ): Promise<Answer | undefined> {
    try {
      const { requests } = this.#line ?? (await this.#connected())
      return readAnswer<Answer>(this.title, await requests.call(request), expected)
    } catch (error) {
      return this.#rethrow(error)
    }
  }

  /** Whether each subject has a subscriber, which gets an empty message. */
  hasListeners(subjects: readonly string[]): Promise<boolean[]> {
    return this.#connected()
      .then(({ requests }) => requests.hasListeners(subjects))
      .catch(this.#rethrow)
  }

  /**
   * Takes up to `batch` messages from a consumer, in several requests if that allows fewer at once.
   * Undefined if it does not answer, since it may be gone. The signal ends the wait.
   */
  async pull(
    subject: string,
    terms: PullTerms,
    signal?: AbortSignal,
  ): Promise<readonly Msg[] | undefined> {
    const all: Msg[] = []
    try {
      const { requests, pullMax } = this.#line ?? (await this.#connected())
      while (all.length < terms.batch && !signal?.aborted) {
        const batch = Math.min(terms.batch - all.length, pullMax.batch)
        const expires = Math.min(terms.expires ?? 0, pullMax.expires)
        const next = all.length > 0 ? { batch, no_wait: true } : { ...terms, batch, expires }
        const { messages, status } = await requests.pull(subject, next, signal)
        all.push(...messages)
        if (messages.length === batch && terms.max_bytes === undefined) continue
        if (all.length > 0 || exhausted.includes(status?.code) || signal?.aborted) break
        const reason = status?.description ?? ''
        // The next message alone is larger, or the consumer allows fewer bytes.
        if (terms.max_bytes !== undefined && /MaxBytes/.test(reason))
          return await this.pull(subject, { batch: 1, no_wait: true }, signal)
        const batchMax = Number(/MaxRequestBatch of ([1-9]\d*)/.exec(reason)?.[1])
        if (batchMax < batch) pullMax.batch = batchMax
        else if (/MaxRequestExpires/.test(reason) && nanosIn(reason) < expires)
          pullMax.expires = nanosIn(reason)
        else if (/^Exceeded/.test(reason))
          throw overLimit(this.title, {
            fact: reason,
            hint: 'raise the limit with: nats consumer edit',
          })
        else return undefined
      }
      return all
    } catch (error) {
      return this.#rethrow(error)
    }
  }

  /**
   * The same for messages of any size, without waiting for new ones. It ends at `pullBytesMax`, so
   * a short batch does not mean that the consumer is empty.
   */
  pullPage(
    subject: string,
    batch: number,
    signal: AbortSignal,
  ): Promise<readonly Msg[] | undefined> {
    const terms = { batch, max_bytes: pullBytesMax, no_wait: true }
    return this.downloads.run(pullBytesMax, () => this.pull(subject, terms, signal))
  }

  /** It may get lost. */
  tell(subject: string, text = ''): void {
    const connection = this.#line?.connection
    if (connection?.isClosed() === false) connection.publish(subject, text)
  }

  /** Does the same, and waits until the server has acted on it, the call fails or the signal aborts. */
  async tellAndWait(subject: string, text: string, signal: AbortSignal): Promise<void> {
    const told = this.#line?.requests.call({ subject, body: utf8Encode(text) }).catch(() => {})
    if (signal.aborted) return
    const { promise: aborted, resolve } = Promise.withResolvers<unknown>()
    signal.addEventListener('abort', resolve)
    await Promise.race([told, aborted])
    signal.removeEventListener('abort', resolve)
  }

  /** Of the subscribers with the same `queue`, only one gets each message. */
  subscribe(
    subject: string,
    heard: (message: Msg) => void,
    { queue }: { readonly queue?: string } = {},
  ): Subscription {
    const interest: Interest = { subject, queue, heard }
    this.#interests.add(interest)
    this.#listen(interest)
    return {
      // The server takes it before any later request of this connection.
      ready: () => this.#connected().then(() => {}, this.#rethrow),
      [Symbol.dispose]: () => {
        if (this.#interests.delete(interest)) interest.subscription?.unsubscribe()
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#resubscribing?.cancel()
    await this.#server[Symbol.asyncDispose]()
  }

  async #connected(): Promise<Line> {
    await this.#server.session()
    if (this.#line === undefined) throw new Trouble('down', 'the connection was lost')
    return this.#line
  }

  #changed(session: NatsSession | undefined): void {
    const { clock } = this.#parts
    this.#line = session && {
      connection: session.connection,
      requests: new NatsRequests(session, clock, () => this.#server.doubt()),
      pullMax: { batch: Number.POSITIVE_INFINITY, expires: Number.POSITIVE_INFINITY },
    }
    if (session === undefined) {
      this.#parts.lost?.()
      this.#connected().catch(() => {})
      return
    }
    session.waiting.add(
      (reason) => isSubscriptionLimit(reason) && this.#subscriptionRefused(reason),
    )
    for (const interest of this.#interests) this.#listen(interest)
    if (this.#wasConnected) clock.defer(() => this.#parts.reset())
    this.#wasConnected = true
  }

  #listen(interest: Interest): void {
    const connection = this.#line?.connection
    if (connection?.isClosed() !== false) return
    interest.subscription?.unsubscribe()
    interest.subscription = connection.subscribe(interest.subject, {
      ...(interest.queue !== undefined && { queue: interest.queue }),
      callback: (error, message) => void (error === null && interest.heard(message)),
    })
  }

  /** The server does not say which one it has refused, so all are made again. */
  #subscriptionRefused(reason: unknown): void {
    this.#limit.note(errorOfClient(this.title, reason))
    this.#resubscribing ??= this.#parts.clock.setTimer(answerMs / 2, () => {
      this.#resubscribing = undefined
      for (const interest of this.#interests) this.#listen(interest)
      this.#parts.reset()
    })
  }

  readonly #rethrow = (error: unknown): never => {
    const reason = redactUrls(
      error instanceof ConsensusError ? error.message : describeError(error),
    )
    if (error instanceof ConsensusError) {
      this.#limit.note(error)
      const isStorage = storageCodes.includes(error.data?.serverCode)
      // 2.9 replaces the last message of a subject before it checks the limit of the account.
      const risk =
        isStorage && !this.replicatesSafely
          ? '; NATS 2.9 may have lost a record that was being changed, so upgrade to 2.10.29'
          : ''
      const problem = redactUrls(`${error.data?.problem ?? reason}`) + risk
      const why = { reason: isStorage ? 'storage_limit' : error.reason, data: { problem } }
      if (!isOverLimit(error))
        throw new EngineError('ENGINE_REFUSED', reason, { kind: 'usage', ...why })
      throw new EngineError('ENGINE_FULL', reason + risk, { kind: 'recoverable', ...why })
    }
    const data = { problem: reason }
    if (error instanceof Trouble && error.kind === 'refused') {
      const message = `${this.title} cannot be used: ${reason}`
      if (!this.#wasConnected)
        throw new EngineError('ENGINE_REFUSED', message, { kind: 'usage', data })
      // A login that has worked may work again, so calls wait as they do in an outage.
      throw new EngineError('ENGINE_UNREACHABLE', message, { kind: 'recoverable', data })
    }
    this.#server.doubt()
    const hasAnswered = faultOf(error) !== undefined || isOverLimit(error)
    const message = `${this.title} ${hasAnswered ? 'refuses' : 'does not answer'}: ${reason}`
    // Other causes may contain a password.
    const cause = hadNoResponder(error) ? { cause: error } : {}
    throw new EngineError('ENGINE_UNREACHABLE', message, { kind: 'recoverable', data, ...cause })
  }
}
