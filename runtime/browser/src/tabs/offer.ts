// The holder's end of a link: a `Holder` in the form that can cross it. Payloads are bytes, and what a tab would
// dispose is a call that lasts until its signal aborts. linked-holder.ts is the other end.

import {
  type AgentStats,
  type HandlerInput,
  type KeepOptions,
  mailOf,
  type PeerEvent,
  type PeerInfo,
  type Publication,
  type Received,
  reply,
  type SubscribeOptions,
} from '@myelin/fabric'
import type { AgentId, TrustEntry } from '@myelin/identity'
import type { ReaderOptions, TakenMail } from '@myelin/mail'
import type { SessionStream } from '@myelin/session'
import type { MessageTypes } from '@myelin/wire'
import type { Holder } from './holder.ts'
import { type OfferedStream, offerStream } from './linked-stream.ts'
import { decodeMessage, decodePayload, encodeMessage } from './payloads.ts'

type Passed =
  | 'id'
  | 'name'
  | 'publicKey'
  | 'sign'
  | 'peersNamed'
  | 'hears'
  | 'connect'
  | 'disconnect'
  | 'join'
  | 'ping'
  | 'flush'
  | 'learn'
  | 'ack'
  | 'lend'
type Sends = 'send' | 'sendMany' | 'sendMail' | 'broadcast' | 'request'

/** What the members of a tab return at once. */
export interface Snapshot {
  readonly peers: PeerInfo[]
  readonly trusted: TrustEntry[]
  readonly stats: AgentStats
}

export interface Answer {
  readonly type: string
  readonly payload: Uint8Array
}

export interface Answers {
  next(): Promise<Answer | undefined>
  leave(reason: unknown): Promise<unknown>
}

export interface LoginAnswer {
  readonly status: number
  readonly date: string
  readonly text: string
}

type Run = (input: HandlerInput, cursor?: number) => Promise<Answer | Answers | undefined>
type Next<Value> = () => Promise<Value | undefined>
/** `opened` gets what the tab can use until `until` aborts. */
type Lasting<Given extends unknown[], Opened = void> = (
  lease: { readonly until: AbortSignal; opened(value: Opened): void },
  ...given: Given
) => Promise<void>

interface OfferedSends extends Pick<Holder, Sends> {
  publish(topic: string, bytes: Uint8Array, options: object, only?: AgentId[]): Promise<unknown>
  readonly requestStream: Lasting<Parameters<Holder['requestStream']>, Next<Received>>
}

interface OfferedReceives {
  readonly handle: Lasting<[type: string, run: Run]>
  readonly subscribe: Lasting<[string, (one: Publication) => Promise<void>, SubscribeOptions?]>
  readonly inbox: Lasting<[ReaderOptions | undefined, wake: () => void], Next<TakenMail>>
}

interface OfferedStreams {
  stream(...given: Parameters<Holder['stream']>): Promise<OfferedStream>
  readonly handleStream: Lasting<[string, (stream: OfferedStream, from: AgentId) => unknown]>
}

export interface Offer extends Pick<Holder, Passed>, OfferedSends, OfferedReceives, OfferedStreams {
  readonly trust: Pick<Holder['trust'], 'add' | 'remove' | 'lapse'>
  readonly watchTrust: Lasting<Parameters<Holder['trust']['watch']>>
  readonly watch: Lasting<[(event: PeerEvent) => void]>
  readonly keep: Lasting<[string, KeepOptions | undefined]>
  visit(login: (signal: AbortSignal) => Promise<LoginAnswer>): Promise<AgentId>
}

/** `whenMailIsBack` is called after the end of the link. */
export function offerOf(holder: Required<Holder>, whenMailIsBack: () => Promise<void>): Offer {
  const { id, name, publicKey, sign, peersNamed, hears, connect, disconnect, join } = holder
  const { ping, flush, learn, ack, lend, trust, fabric } = holder
  return {
    id,
    name,
    publicKey,
    sign,
    peersNamed,
    hears,
    connect,
    disconnect,
    join,
    ping,
    flush,
    learn,
    ack,
    lend,
    ...offerSends(holder, fabric.types),
    ...offerReceives(holder, fabric.types, whenMailIsBack),
    ...offerStreams(holder),
    trust: {
      add: (entry) => trust.add(entry),
      remove: (agent) => trust.remove(agent),
      lapse: (agent) => trust.lapse(agent),
    },
    watchTrust: ({ until }, watcher) => keepUntil(until, trust.watch(watcher)),
    watch: ({ until }, listener) => keepUntil(until, holder.watch(listener)),
    keep: ({ until }, to, options) => keepUntil(until, holder.keep(to, options)),
    visit: (login) =>
      holder.visit(async (signal) => {
        const { status, date, text } = await login(signal)
        return new Response(text || null, { status, headers: { date } })
      }),
  }
}

export function snapshotOf({ peers, trust, stats }: Holder): Snapshot {
  return { peers: peers(), trusted: trust.list(), stats: stats() }
}

function offerSends(holder: Holder, types: MessageTypes): OfferedSends {
  const decode = (type: string, bytes: unknown): unknown => decodePayload(types, type, bytes)
  return {
    send: (to, type, bytes, options) => holder.send(to, type, decode(type, bytes), options),
    sendMail: (to, type, bytes, options) => holder.sendMail(to, type, decode(type, bytes), options),
    sendMany: (to, type, all, options) =>
      holder.sendMany(
        to,
        type,
        all.map((bytes) => decode(type, bytes)),
        options,
      ),
    broadcast: (type, bytes, options) => holder.broadcast(type, decode(type, bytes), options),
    publish: (topic, bytes, options: { readonly type?: string }, only) =>
      holder.publish(topic, decode(options.type ?? 'data', bytes), {
        ...options,
        ...(only && { isFor: (agent: AgentId) => only.includes(agent) }),
      }),
    request: async (to, type, bytes, options) =>
      encodeMessage(types, await holder.request(to, type, decode(type, bytes), options)),
    requestStream: ({ until, opened }, to, type, bytes, options) => {
      const values = holder.requestStream(to, type, decode(type, bytes), options)
      opened(() => values.next().then(({ value }) => value && encodeMessage(types, value)))
      return keepUntil(until, { [Symbol.dispose]: () => void values.return?.() })
    },
  }
}

function offerReceives(
  holder: Holder,
  types: MessageTypes,
  whenMailIsBack: () => Promise<void>,
): OfferedReceives {
  const { ended } = holder
  const replyOf = (answer: Answer): unknown => {
    const { type, payload } = decodeMessage(types, answer)
    return reply(type, payload)
  }
  const valuesOf = ({ next, leave }: Answers, input: HandlerInput): AsyncIterable<unknown> => ({
    [Symbol.asyncIterator]: () => ({
      next: () =>
        next().then((one) => (one ? { value: replyOf(one) } : { done: true, value: undefined })),
      return: async () => ({ done: true, value: await leave(input.signal.reason) }),
    }),
  })
  const call = async (run: Run, input: HandlerInput, cursor?: number): Promise<unknown> => {
    const { deadlineMs, isStreamed } = input
    // Only a request is over when its holder is.
    const signal = input.kind === 'request' ? input.signal : undefined
    const sent = { ...encodeMessage(types, input), deadlineMs, isStreamed, signal }
    try {
      const answer = await run(sent as HandlerInput, cursor)
      return answer && ('next' in answer ? valuesOf(answer, input) : replyOf(answer))
    } catch (error) {
      if (!ended.aborted || (input.isAwaited && cursor === undefined)) throw error
      if (cursor !== undefined) await whenMailIsBack()
      return mailOf(input)?.postpone()
    }
  }
  return {
    handle: ({ until }, type, run) =>
      keepUntil(
        until,
        holder.handle(type, (input, cursor) => call(run, input, cursor)),
      ),
    subscribe: ({ until, opened }, topic, handler, options) => {
      const tell = (one: Publication): Promise<unknown> =>
        handler(encodeMessage(types, one)).catch((error) => ended.aborted || Promise.reject(error))
      const subscription = holder.subscribe(topic, tell, options)
      void subscription.ready.then(() => opened())
      return keepUntil(until, subscription)
    },
    inbox: ({ until, opened }, options, wake) => {
      const inbox = holder.inbox(options, wake)
      const close = (): void => inbox[Symbol.dispose]()
      opened(() => inbox.take().then((mail) => mail && encodeMessage(types, mail)))
      return keepUntil(until, {
        [Symbol.dispose]: () => (ended.aborted ? void whenMailIsBack().then(close) : close()),
      })
    },
  }
}

function offerStreams(holder: Holder): OfferedStreams {
  // A session holds its streams while they are open.
  const streams = new Set<WeakRef<SessionStream>>()
  const cancel = (stream: SessionStream | undefined): void => {
    stream?.reset()
    stream?.stop()
  }
  const offer = (stream: SessionStream): OfferedStream => {
    for (const one of streams) if (one.deref() === undefined) streams.delete(one)
    streams.add(new WeakRef(stream))
    if (holder.ended.aborted) cancel(stream)
    return offerStream(stream)
  }
  holder.ended.addEventListener('abort', () => {
    for (const one of streams) cancel(one.deref())
  })
  return {
    stream: async (...given) => offer(await holder.stream(...given)),
    handleStream: ({ until }, type, run) =>
      keepUntil(
        until,
        holder.handleStream(type, (stream, from) => run(offer(stream), from)),
      ),
  }
}

function keepUntil(until: AbortSignal, kept: Disposable): Promise<void> {
  return new Promise((resolve) =>
    until.addEventListener('abort', () => resolve(kept[Symbol.dispose]())),
  )
}
