// The `Holder` of a tab that does not hold the home. offer.ts is the other end of its link.

import { checkedVerdict, type Logger } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import {
  encodeAnswer,
  encodePayload,
  type HandlerInput,
  isStreamOfValues,
  mapValues,
  type Publication,
  type PublishOptions,
  type Received,
} from '@myelin/fabric'
import type { ReaderOptions, TakenMail } from '@myelin/mail'
import type { Drain } from '@myelin/mail/reading'
import type { MessageTypes } from '@myelin/wire'
import { holderOnly } from '../errors.ts'
import type { PageClock } from '../page-clock.ts'
import { callLogin } from '../visiting.ts'
import type { Holder, Inbox } from './holder.ts'
import type { Link } from './link.ts'
import { linkedStream } from './linked-stream.ts'
import type { Answer, Answers, Offer, Snapshot } from './offer.ts'
import { decodeMessage } from './payloads.ts'

export interface LinkedParts {
  readonly link: Link
  readonly offer: Offer
  readonly types: MessageTypes
  readonly clock: PageClock
  readonly drain: Drain
  readonly logger: Logger
  snapshot(): Snapshot
}

type Handler = Parameters<Holder['handle']>[1]
type Lasting<Opened> = (lease: { until: AbortSignal; opened(value: Opened): void }) => Promise<void>
type Lease<Opened> = Disposable & { readonly opened: Promise<Opened> }
type Sends = 'send' | 'sendMail' | 'sendMany' | 'broadcast' | 'publish' | 'request'

export function linkedHolder(parts: LinkedParts): Holder {
  const { link, offer, types, clock, drain, logger, snapshot } = parts
  /** The call has returned before the holder can refuse it. */
  const report = (error: unknown): void => {
    if (!link.ended.aborted) logger.log('error', 'tab-call-failed', exceptionFields(error))
  }
  const register = (call: Lasting<void>): Lease<void> => {
    const registration = lease(call)
    registration.opened.catch(report)
    return registration
  }
  return {
    ...offer,
    ...linkedSends(parts),
    ended: link.ended,
    peers: () => [...snapshot().peers],
    stats: () => snapshot().stats,
    trust: {
      ...offer.trust,
      get size() {
        return snapshot().trusted.length
      },
      get: (agent) => snapshot().trusted.find((entry) => entry.agent === agent),
      list: () => [...snapshot().trusted],
      watch: (watcher) => register((one) => offer.watchTrust(one, watcher)),
    },
    watch: (listener) => register((one) => offer.watch(one, listener)),
    keep: (to, options) => register((one) => offer.keep(one, to, options)),
    lend: (type) => void Promise.resolve(offer.lend(type)).catch(report),
    visit: (login) =>
      offer.visit(async (signal) => {
        const response = await callLogin(login, signal)
        const date = response.headers.get('date') ?? ''
        clock.follow(date)
        return { status: response.status, date, text: await response.text() }
      }),
    stream: async (...given) => linkedStream(await offer.stream(...given)),
    handleStream: (type, handler) =>
      register((one) =>
        offer.handleStream(one, type, (stream, from) =>
          counted(drain, async () => void (await handler(linkedStream(stream), from))),
        ),
      ),
    handle: (type, handler) =>
      register((one) =>
        offer.handle(one, type, (input, cursor) =>
          counted(drain, () => run(parts, handler, input, cursor)),
        ),
      ),
    subscribe: (topic, handler, options) => {
      const tell = async (one: Publication): Promise<void> =>
        void (await counted(drain, async () => await handler(decodeMessage(types, one))))
      const subscription = register((one) => offer.subscribe(one, topic, tell, options))
      return { ...subscription, ready: subscription.opened }
    },
    inbox: (options, wake) => linkedInbox(parts, options, wake),
  }
}

function linkedSends({
  offer,
  types,
  snapshot,
}: LinkedParts): Pick<Holder, Sends | 'requestStream'> {
  const encode = (type: string, payload: unknown): Uint8Array => encodePayload(types, type, payload)
  return {
    send: (to, type, payload, options) => offer.send(to, type, encode(type, payload), options),
    sendMail: (to, type, payload, options) =>
      offer.sendMail(to, type, encode(type, payload), options),
    sendMany: (to, type, payloads, options) =>
      offer.sendMany(
        to,
        type,
        payloads.map((payload) => encode(type, payload)),
        options,
      ),
    broadcast: (type, payload, options) => offer.broadcast(type, encode(type, payload), options),
    publish: (topic, payload, { isFor, ...options }: PublishOptions = {}) => {
      const peers = snapshot().peers.map(({ agent }) => agent)
      const only = isFor && peers.filter((agent) => checkedVerdict('isFor', isFor(agent)))
      return offer.publish(topic, encode(options.type ?? 'data', payload), options, only)
    },
    request: async (to, type, payload, options) =>
      decodeMessage(types, await offer.request(to, type, encode(type, payload), options)),
    requestStream: (to, type, payload, options?: { readonly signal?: AbortSignal }) => {
      const bytes = encode(type, payload)
      const call = lease<() => Promise<Received | undefined>>((one) =>
        offer.requestStream(one, to, type, bytes, options),
      )
      const leave = async (): Promise<IteratorResult<Received>> => ({
        done: true,
        value: call[Symbol.dispose](),
      })
      return iterable({
        next: async () => {
          try {
            const value = await (await call.opened)()
            return value === undefined ? await leave() : { value: decodeMessage(types, value) }
          } catch (error) {
            options?.signal?.throwIfAborted()
            throw error
          }
        },
        return: leave,
      })
    },
  }
}

function linkedInbox(
  { link, offer, types }: LinkedParts,
  options: ReaderOptions | undefined,
  wake: () => void,
): Inbox {
  const inbox = lease<() => Promise<TakenMail | undefined>>(async (one) => {
    if (options?.from !== undefined) throw holderOnly('the option "from" of mail.inbox')
    await offer.inbox(one, options, wake)
  })
  const take = async (): Promise<TakenMail | undefined> => {
    const mail = await (await inbox.opened)()
    if (mail === undefined) return undefined
    // If this tab has been frozen meanwhile, another one may have the mail.
    await link.ping()
    try {
      return decodeMessage(types, mail)
    } catch {
      return await mail.refuse().then(take)
    }
  }
  return { ...inbox, take }
}

async function run(
  { link, types, drain }: LinkedParts,
  handler: Handler,
  sent: HandlerInput,
  cursor: number | undefined,
): Promise<Answer | Answers | undefined> {
  // If this tab has been frozen meanwhile, another one may have the mail.
  if (cursor !== undefined) await link.ping()
  const left = new AbortController()
  const closing = sent.isStreamed ? drain.endSignal : drain.signal
  const isRequest = sent.kind === 'request'
  const signal = isRequest ? AbortSignal.any([sent.signal, left.signal, closing]) : closing
  const input = { ...decodeMessage(types, sent), signal }
  const result = await handler(input, cursor)
  if (!isRequest) return void (await runToEnd(result, input))
  const answerOf = (value: unknown): Answer => {
    const { type, bytes } = encodeAnswer(types, sent.type, value)
    return { type, payload: bytes }
  }
  if (!isStreamOfValues(result, input)) return answerOf(result)
  const values = mapValues(() => result, answerOf)
  const leave = async (reason: unknown): Promise<void> => {
    left.abort(reason)
    await values.return?.()
  }
  const lost = (): void => void leave(link.ended.reason).catch(() => {})
  const over = new AbortController()
  link.ended.addEventListener('abort', lost, {
    signal: AbortSignal.any([over.signal, left.signal]),
  })
  if (link.ended.aborted) lost()
  return { leave, next: () => values.next().then(({ value }) => value ?? over.abort()) }
}

/** The work of a handler that is a generator has not begun when it returns. */
export async function runToEnd(result: unknown, input: HandlerInput): Promise<void> {
  if (isStreamOfValues(result, input)) for await (const _ of result);
}

export function iterable<Value>(iterator: AsyncIterator<Value>): AsyncIterableIterator<Value> {
  const values = { ...iterator, [Symbol.asyncIterator]: () => values }
  return values
}

/** Makes a call that lasts until the result is disposed. `opened` rejects if the holder refuses it. */
function lease<Opened>(call: Lasting<Opened>): Lease<Opened> {
  const stop = new AbortController()
  const { promise, resolve, reject } = Promise.withResolvers<Opened>()
  promise.catch(() => {})
  call({ until: stop.signal, opened: resolve }).catch((error: unknown) => {
    if (!stop.signal.aborted) reject(error)
  })
  return { opened: promise, [Symbol.dispose]: () => stop.abort() }
}

/** A tab that closes waits for this work. */
async function counted<Value>(drain: Drain, work: () => Promise<Value>): Promise<Value> {
  drain.begin()
  try {
    return await work()
  } finally {
    drain.end()
  }
}
