// Requests on one connection to NATS, whose answers are read in the order of their arrival.

import { utf8Encode } from '@myelin/base'
import type { Msg, NatsConnection } from '@nats-io/transport-node'
import { answerMs } from '../key-values/limits.ts'
import { Trouble } from '../key-values/trouble.ts'
import type { NatsClient } from './dialer.ts'
import { errorOfClient, isSubscriptionLimit } from './faults.ts'
import type { NatsTraffic } from './traffic.ts'

export interface Outgoing {
  readonly subject: string
  readonly body: Uint8Array | object
  readonly headers?: Readonly<Record<string, string>>
}

/** Gets the answers to any number of requests, until it is disposed. */
export interface Inbox extends Disposable {
  /** The subjects of the answers end with the tag. */
  send(request: Outgoing, tag?: string): void
  /** Rejects when the connection is lost or the signal aborts. */
  next(): Promise<Msg>
}

export interface NatsSession {
  readonly client: NatsClient
  readonly place: string
  readonly connection: NatsConnection
  readonly traffic: NatsTraffic
  /** Told why no answer will come: to all requests, or to those for one subject. */
  readonly waiting: Set<(reason: unknown, subject?: string) => void>
}

type Listener = (error: Error | null, message: Msg) => void

interface Listening {
  readonly name: string
  stop(): void
}

interface SharedInbox {
  readonly prefix: string
  readonly listeners: Map<string, Listener>
  count: number
}

const sharedInboxes = new WeakMap<NatsSession, SharedInbox>()

/** Pulled messages keep their own subjects, so only an inbox for them needs its own subscription. */
export function openInbox(session: NatsSession, signal: AbortSignal, isForPulls: boolean): Inbox {
  const { connection, place, waiting } = session
  const subjects = new Set<string>()
  const arrived: Msg[] = []
  let failure: Error | undefined
  let wake = () => {}
  const fail = (reason: unknown, subject?: string) => {
    if (!isForPulls && isSubscriptionLimit(reason)) return
    if (subject === undefined || subjects.has(subject)) failure ??= errorOfClient(place, reason)
    wake()
  }
  const abort = () => fail(new Trouble('unsure', `there was no answer for ${answerMs / 1000} s`))
  const callback = (error: Error | null, message: Msg) => {
    if (error === null) arrived.push(message)
    else fail(error)
    wake()
  }
  if (connection.isClosed()) throw new Trouble('down', 'the connection was lost')
  const { name, stop } = (isForPulls ? listenAlone : listenShared)(session, callback)
  waiting.add(fail)
  signal.addEventListener('abort', abort)
  return {
    send: (request, tag = 'answer') => {
      subjects.add(request.subject)
      sendRequest(session, request, `${name}.${tag}`)
    },
    next: async () => {
      while (arrived.length === 0 && failure === undefined)
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      return arrived.shift() ?? Promise.reject(failure)
    },
    [Symbol.dispose]: () => {
      waiting.delete(fail)
      signal.removeEventListener('abort', abort)
      stop()
      abort()
    },
  }
}

function listenAlone({ client, connection }: NatsSession, callback: Listener): Listening {
  const name = client.createInbox()
  const subscription = connection.subscribe(`${name}.*`, { callback })
  return { name, stop: () => subscription.unsubscribe() }
}

function listenShared(session: NatsSession, listener: Listener): Listening {
  const shared = sharedInboxes.get(session) ?? subscribeShared(session)
  const name = `${shared.prefix}.${shared.count++}`
  shared.listeners.set(name, listener)
  return { name, stop: () => shared.listeners.delete(name) }
}

function subscribeShared(session: NatsSession): SharedInbox {
  const shared: SharedInbox = {
    prefix: session.client.createInbox(),
    listeners: new Map(),
    count: 0,
  }
  const callback: Listener = (error, message) => {
    if (error === null) {
      shared.listeners.get(message.subject.slice(0, message.subject.lastIndexOf('.')))?.(
        null,
        message,
      )
      return
    }
    sharedInboxes.delete(session)
    for (const listener of shared.listeners.values()) listener(error, message)
  }
  session.connection.subscribe(`${shared.prefix}.*.*`, { callback })
  sharedInboxes.set(session, shared)
  return shared
}

export function sendRequest(
  { client, connection, place, traffic }: NatsSession,
  { subject, body, headers: fields }: Outgoing,
  reply: string,
): void {
  const headers = fields && client.headers()
  for (const field in fields) headers?.set(field, fields[field] as string)
  const bytes = body instanceof Uint8Array ? body : utf8Encode(JSON.stringify(body))
  try {
    connection.publish(subject, bytes, headers ? { reply, headers } : { reply })
    traffic.sent(bytes.length)
  } catch (error) {
    throw errorOfClient(place, error)
  }
}
