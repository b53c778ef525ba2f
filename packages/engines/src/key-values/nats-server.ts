// Speaks to one server of NATS. The client library could move among the servers by itself, but only
// when a connection breaks, and a server that is cut off from the others keeps its connections.

import { isIP } from 'node:net'
import { utf8Encode } from '@myelin/base'
import type { Msg, NatsConnection } from '@nats-io/transport-node'
import { answerMs } from './limits.ts'
import { errorOfClient, errorOfJetStream } from './nats-faults.ts'
import type { StoreAddress } from './store-address.ts'
import { Trouble } from './trouble.ts'

export type NatsClient = typeof import('@nats-io/transport-node')

/** A connection is closed when two pings in a row, at this distance in ms, get no answer. */
const pingMs = 10_000
/** How long a connection may take to open, in ms. Until then no other one is tried. */
const connectMs = 5000
const noResponders = 503

export interface NatsServerParts {
  readonly client: NatsClient
  readonly address: StoreAddress
  readonly place: string
  /** Called with the other servers of which this one has told, and the name to expect of them. */
  found(hosts: readonly string[], certifiedName: string | undefined): void
}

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

interface Link {
  readonly connection: NatsConnection
  /** Told why no answer will come: to all requests, or to those for one subject. */
  readonly waiting: Set<(reason: unknown, subject?: string) => void>
}

/** All methods throw `Trouble` for what another server may do better. */
export class NatsServer implements AsyncDisposable {
  readonly host: string
  readonly #certifiedName: string
  readonly #parts: NatsServerParts
  #link: Promise<Link> | undefined
  #connection: NatsConnection | undefined
  #isClosed = false

  constructor(host: string, parts: NatsServerParts, certifiedName?: string) {
    const name = host.replace(/:\d+$/, '').replace(/^\[|\]$/g, '')
    this.host = host
    this.#parts = parts
    this.#certifiedName = isIP(name) === 0 ? name : (certifiedName ?? name)
  }

  /** What the server has said of itself, while there is a connection. */
  get info(): NatsConnection['info'] {
    return this.#connection?.info
  }

  /** In 2.9, replicas can give one message different revisions after a restart. */
  get replicatesSafely(): boolean {
    const [major = 0, minor = 0] = (this.info?.version ?? '').split('.').map(Number)
    return major > 2 || minor >= 10
  }

  /** Makes a request to JetStream. */
  async call<Answer>(request: Outgoing, signal: AbortSignal): Promise<Answer> {
    using inbox = await this.inbox(signal)
    inbox.send(request)
    return this.read(await inbox.next())
  }

  /** Returns an answer of JetStream, or throws its refusal. */
  read<Answer>(message: Msg): Answer {
    const { place } = this.#parts
    if (message.headers?.code === noResponders)
      throw errorOfClient(place, new Error('no responders'))
    let answer: { readonly error?: { readonly err_code: number; readonly description: string } }
    try {
      answer = { ...message.json<object>() }
    } catch {
      throw new Trouble('unsure', 'the answer is not one of JetStream')
    }
    if (answer.error) throw errorOfJetStream(place, answer.error.err_code, answer.error.description)
    return answer as Answer
  }

  /** For subscriptions, which end with it. */
  async connection(): Promise<NatsConnection> {
    this.#link ??= this.#connect()
    return (await this.#link).connection
  }

  async inbox(signal: AbortSignal): Promise<Inbox> {
    const { client, place } = this.#parts
    this.#link ??= this.#connect()
    const link = await this.#link
    // A write that was given up must not be sent later.
    signal.throwIfAborted()
    return openInbox(link, { client, place, signal })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    // Closing waits for the socket to take what was written, which a frozen server never does.
    void this.#connection?.close()
  }

  async #connect(): Promise<Link> {
    const { client, address, place } = this.#parts
    const { scheme, user, password, ca, cert, key } = address
    // The client gives TLS no name for an IP address, so a certificate for "localhost" would pass.
    const tls = { host: this.#certifiedName, ...(ca && { ca }), ...(cert && { cert, key }) }
    try {
      const connection = await client.connect({
        servers: this.host,
        ...(scheme === 'tls' && { tls: tls as object }),
        ...(user !== undefined && { user }),
        ...(password !== undefined && { pass: password }),
        ...{ reconnect: false, timeout: connectMs, pingInterval: pingMs, maxPingOut: 2 },
      })
      const link: Link = { connection, waiting: new Set() }
      this.#connection = connection
      if (this.#isClosed) void connection.close()
      void this.#follow(link)
      return link
    } catch (cause) {
      this.#link = undefined
      const error = errorOfClient(place, cause)
      const isUnsure = error instanceof Trouble && error.kind === 'unsure'
      throw isUnsure ? new Trouble('down', error.message, cause) : error
    }
  }

  async #follow({ connection, waiting }: Link): Promise<void> {
    const name = isIP(this.#certifiedName) === 0 ? this.#certifiedName : undefined
    const tell = () => this.#parts.found(connection.info?.connect_urls ?? [], name)
    void connection.closed().then((cause) => {
      this.#link = undefined
      this.#connection = undefined
      const reason = `the connection was lost${cause ? `: ${cause.message}` : ''}`
      for (const fail of waiting) fail(new Trouble('unsure', reason, cause))
    })
    tell()
    for await (const status of connection.status()) {
      if (status.type === 'update') tell()
      if (status.type !== 'error' || !('subject' in status.error)) continue
      // A subject for which the user has no permission.
      for (const fail of waiting) fail(status.error, String(status.error.subject))
    }
  }
}

function openInbox(
  { connection, waiting }: Link,
  { client, place, signal }: { client: NatsClient; place: string; signal: AbortSignal },
): Inbox {
  const name = client.createInbox()
  const subjects = new Set<string>()
  const arrived: Msg[] = []
  let failure: Error | undefined
  let wake = () => {}
  const fail = (reason: unknown, subject?: string) => {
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
  const subscription = connection.subscribe(`${name}.*`, { callback })
  waiting.add(fail)
  signal.addEventListener('abort', abort)
  return {
    send: ({ subject, body, headers: fields }, tag = 'answer') => {
      const headers = fields && client.headers()
      for (const [field, text] of Object.entries(fields ?? {})) headers?.set(field, text)
      const bytes = body instanceof Uint8Array ? body : utf8Encode(JSON.stringify(body))
      subjects.add(subject)
      try {
        connection.publish(subject, bytes, { reply: `${name}.${tag}`, ...(headers && { headers }) })
      } catch (error) {
        throw errorOfClient(place, error)
      }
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
      if (!connection.isClosed()) subscription.unsubscribe()
      abort()
    },
  }
}
