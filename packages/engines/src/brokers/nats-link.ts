// Requests, pulls and subscriptions at one of the servers of NATS. It moves to the next server when
// its own is down, or has given no useful answer for a while.

import { describeError, redactUrls } from '@myelin/base'
import type { Msg, NatsConnection } from '@nats-io/transport-node'
import { EngineError, loadClient } from '../errors.ts'
import { answerMs, busyPatienceMs } from '../key-values/limits.ts'
import { JetStreamFault } from '../key-values/nats-faults.ts'
import {
  type Inbox,
  type NatsClient,
  NatsServer,
  type NatsServerParts,
  type Outgoing,
} from '../key-values/nats-server.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { Trouble } from '../key-values/trouble.ts'
import type { LinkParts, Subscription } from './link.ts'

export type NatsMessage = Msg
export type NatsRequest = Outgoing

interface Line {
  readonly server: NatsServer
  readonly connection: NatsConnection
}

interface Interest {
  readonly subject: string
  heard(message: Msg): void
  subscription?: { unsubscribe(): void }
}

const replicas = 3

export class NatsLink implements AsyncDisposable {
  readonly title: string
  readonly #parts: LinkParts
  readonly #servers: NatsServer[]
  readonly #interests = new Set<Interest>()
  #connecting: Promise<Line> | undefined
  #line: Line | undefined
  #wasConnected = false
  /** Since when calls have waited without any useful answer. */
  #askedMs: number | undefined
  #isClosed = false

  constructor(client: NatsClient, address: StoreAddress, parts: LinkParts) {
    this.title = `NATS at ${address.hosts.join(', ')}`
    this.#parts = parts
    const shared: NatsServerParts = {
      ...{ client, address, place: this.title },
      found: (hosts, name) => {
        for (const host of address.hosts.length > 1 ? [] : hosts)
          if (!this.#servers.some((known) => known.host === host))
            this.#servers.push(new NatsServer(host, shared, name))
      },
    }
    this.#servers = address.hosts.map((host) => new NatsServer(host, shared))
  }

  /** It does not connect yet. Throws `ENGINE_PACKAGE`. */
  static async load(address: StoreAddress, parts: LinkParts): Promise<NatsLink> {
    const load = () => import('@nats-io/transport-node')
    return new NatsLink(await loadClient(load, 'nats'), address, parts)
  }

  /** What a new stream should have. */
  get replicas(): number {
    const { cluster, connect_urls: told = [] } = this.#line?.server.info ?? {}
    const count = Math.max(this.#servers.length, told.length)
    return cluster && this.replicatesSafely && count >= replicas ? replicas : 1
  }

  get replicatesSafely(): boolean {
    return this.#line?.server.replicatesSafely !== false
  }

  /** Asks JetStream. Resolves with undefined if it refuses with one of the `expected` codes. */
  call<Answer>(request: Outgoing, ...expected: readonly number[]): Promise<Answer | undefined> {
    return this.#ask(answerMs, async (inbox, server) => {
      inbox.send(request)
      return answerOf<Answer>(server, await inbox.next(), expected)
    })
  }

  /** The same, and whether anybody listens to a subject. If not, the server says so before it answers. */
  probe<Answer>(
    subject: string,
    request: Outgoing,
    ...expected: readonly number[]
  ): Promise<{ readonly isHeard: boolean; readonly answer: Answer | undefined }> {
    return this.#ask(answerMs, async (inbox, server) => {
      inbox.send({ subject, body: new Uint8Array() }, 'probe')
      inbox.send(request)
      const first = await inbox.next()
      const isHeard = !first.subject.endsWith('.probe')
      const answer = answerOf<Answer>(server, isHeard ? first : await inbox.next(), expected)
      return { isHeard, answer }
    })
  }

  /** Takes up to `batch` messages from a consumer. Undefined if that does not answer, since it may be gone. */
  pull(subject: string, body: { readonly batch: number }): Promise<readonly Msg[] | undefined> {
    return this.#ask(busyPatienceMs, async (inbox) => {
      const messages: Msg[] = []
      inbox.send({ subject, body })
      while (messages.length < body.batch) {
        const message = await inbox.next().catch((error) => {
          if (!(error instanceof Trouble)) throw error
        })
        if (message?.reply) messages.push(message)
        else if (messages.length > 0 || [404, 408].includes(message?.headers?.code ?? 0)) break
        else return undefined
      }
      return messages
    })
  }

  /** It may get lost. */
  tell(subject: string, text = ''): void {
    const connection = this.#line?.connection
    if (connection?.isClosed() === false) connection.publish(subject, text)
  }

  subscribe(subject: string, heard: (message: Msg) => void): Subscription {
    const interest: Interest = { subject, heard }
    this.#interests.add(interest)
    if (this.#line?.connection.isClosed() === false) listen(this.#line.connection, interest)
    return {
      // The server takes it before any later request of this connection.
      ready: () => this.#connected().then(() => {}, this.#rethrow),
      [Symbol.dispose]: () => {
        if (this.#interests.delete(interest)) interest.subscription?.unsubscribe()
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    for (const server of this.#servers) await server[Symbol.asyncDispose]()
  }

  async #ask<Answer>(
    timeoutMs: number,
    ask: (inbox: Inbox, server: NatsServer) => Promise<Answer>,
  ): Promise<Answer> {
    const { clock } = this.#parts
    const stop = new AbortController()
    const timer = clock.setTimer(timeoutMs, () => stop.abort())
    try {
      this.#leaveIfUseless()
      const { server } = this.#line ?? (await this.#connected())
      using inbox = await server.inbox(stop.signal)
      const answer = await ask(inbox, server)
      if (!stop.signal.aborted) this.#askedMs = undefined
      return answer
    } catch (error) {
      return this.#rethrow(error)
    } finally {
      timer.cancel()
    }
  }

  /** A server that is frozen, or cut off from the others, keeps its connections. */
  #leaveIfUseless(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    this.#askedMs ??= nowMs
    if (this.#line === undefined || this.#servers.length === 1) return
    if (nowMs - this.#askedMs < busyPatienceMs) return
    void this.#line.connection.close()
    this.#lose(this.#line)
  }

  #lose(line: Line): void {
    if (this.#line !== line) return
    this.#line = undefined
    this.#connecting = undefined
    this.#servers.push(...this.#servers.splice(this.#servers.indexOf(line.server), 1))
    this.#connected().catch(() => {})
  }

  #connected(): Promise<Line> {
    this.#connecting ??= this.#connect().catch((error) => {
      this.#connecting = undefined
      throw error
    })
    return this.#connecting
  }

  async #connect(): Promise<Line> {
    let failure: unknown = new Trouble('down', 'the link is closed')
    for (const server of [...this.#servers])
      try {
        if (this.#isClosed) break
        const line = { server, connection: await server.connection() }
        for (const interest of this.#interests) listen(line.connection, interest)
        this.#line = line
        this.#askedMs = undefined
        void line.connection.closed().then(() => this.#lose(line))
        if (this.#wasConnected) this.#parts.clock.defer(() => this.#parts.reset())
        this.#wasConnected = true
        return line
      } catch (error) {
        failure = error
      }
    throw failure
  }

  readonly #rethrow = (error: unknown): never => {
    const reason = redactUrls(describeError(error))
    const hasCode = error instanceof Error && 'code' in error && /^CONSENSUS_/.test(`${error.code}`)
    if (hasCode && /raise the limit/.test(reason)) {
      // 2.9 replaces the last message of a subject before it checks the limit of the account.
      const risk = '; NATS 2.9 may have lost a job that was being changed, so upgrade to 2.10.29'
      const message = reason + (this.replicatesSafely ? '' : risk)
      throw new EngineError('ENGINE_FULL', message, { kind: 'recoverable' })
    }
    if (hasCode) throw new EngineError('ENGINE_REFUSED', reason, { kind: 'usage' })
    if (error instanceof Trouble && error.kind === 'refused') {
      const message = `${this.title} cannot be used: ${reason}`
      if (!this.#wasConnected) throw new EngineError('ENGINE_REFUSED', message, { kind: 'usage' })
      // A login that has worked may work again, so calls wait as they do in an outage.
      throw new EngineError('ENGINE_UNREACHABLE', message, { kind: 'recoverable' })
    }
    const message = `${this.title} does not answer: ${reason}`
    throw new EngineError('ENGINE_UNREACHABLE', message, { kind: 'recoverable' })
  }
}

function listen(connection: NatsConnection, interest: Interest): void {
  interest.subscription = connection.subscribe(interest.subject, {
    callback: (error, message) => void (error === null && interest.heard(message)),
  })
}

function answerOf<Answer>(
  server: NatsServer,
  message: Msg,
  expected: readonly number[],
): Answer | undefined {
  try {
    return server.read<Answer>(message)
  } catch (error) {
    if (error instanceof JetStreamFault && expected.includes(error.code)) return undefined
    throw error
  }
}
