// Keeps a connection to one server of NATS at a time. A server that is frozen, or cut off from the
// others, keeps its connections. So while requests go unanswered, a second connection looks for a
// better server, also behind the same address, and the first stays until one is found.

import type { Clock } from '@myelin/base'
import type { Msg, NatsConnection } from '@nats-io/transport-node'
import { within } from '../key-values/failover.ts'
import { answerMs, patienceMs, quietMs } from '../key-values/limits.ts'
import { isOverLimit, LimitTrouble, Trouble } from '../key-values/trouble.ts'
import { type NatsDialer, receivedBytesOf } from './dialer.ts'
import { errorOfClient, isSubscriptionLimit, readAnswer } from './faults.ts'
import { type Inbox, type NatsSession, type Outgoing, openInbox } from './inbox.ts'
import { accountInfoSubject } from './jetstream-api.ts'
import { NatsTraffic } from './traffic.ts'

/** With more pings open than this, a server counts as lost. */
const openPingsMax = 2

export interface NatsServerParts {
  readonly dialer: NatsDialer
  readonly clock: Clock
  /** Without it, any host of the dialer will do. */
  readonly host?: string
  /** Called with each new session, and with undefined when there is none any more. */
  changed?(session: NatsSession | undefined): void
}

/** All methods throw `Trouble` for what another server may do better. */
export class NatsServer implements AsyncDisposable {
  readonly host: string | undefined
  readonly #parts: NatsServerParts
  #opening: Promise<NatsSession> | undefined
  #session: NatsSession | undefined
  #doubts = { firstMs: 0, lastMs: Number.NEGATIVE_INFINITY, moves: 0 }
  #isSeeking = false
  #isClosed = false

  constructor(parts: NatsServerParts) {
    this.host = parts.host
    this.#parts = parts
  }

  /** What the server has said of itself, while there is a connection. */
  get info(): NatsConnection['info'] {
    return this.#session?.connection.info
  }

  get traffic(): NatsTraffic | undefined {
    return this.#session?.traffic
  }

  /** In 2.9, replicas can give one message different revisions after a restart. */
  get replicatesSafely(): boolean {
    return !/^2\.\d\./.test(this.info?.version ?? '')
  }

  /** Makes a request to JetStream. */
  async call<Answer>(request: Outgoing, signal: AbortSignal): Promise<Answer> {
    using inbox = await this.inbox(signal)
    inbox.send(request)
    return this.read(await inbox.next())
  }

  /** Returns an answer of JetStream, or throws its refusal. */
  read<Answer>(message: Msg): Answer {
    return readAnswer(this.#parts.dialer.place, message) as Answer
  }

  async session(): Promise<NatsSession> {
    if (this.#session !== undefined) return this.#session
    this.#opening ??= this.#dial()
      .then((connection) => this.#adopt(connection))
      .finally(() => {
        this.#opening = undefined
      })
    return await this.#opening
  }

  async inbox(signal: AbortSignal, { isForPulls = false } = {}): Promise<Inbox> {
    const session = await this.session()
    // A write that was given up must not be sent later.
    signal.throwIfAborted()
    return openInbox(session, signal, isForPulls)
  }

  /** Call it whenever a request is overdue, or finds no leader. */
  doubt(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    if (nowMs - this.#doubts.lastMs > answerMs / 2)
      this.#doubts = { firstMs: nowMs, lastMs: nowMs, moves: 0 }
    const doubts = this.#doubts
    doubts.lastMs = nowMs
    // If moving has not helped, the cause may be the same at all servers.
    const isDue = nowMs - doubts.firstMs >= Math.min(quietMs * (doubts.moves + 1), answerMs)
    const hasOthers = this.info?.cluster || this.#parts.dialer.hosts.length > 1
    if (!isDue || !hasOthers || this.#isSeeking || this.#session === undefined) return
    this.#isSeeking = true
    const pause = (): void =>
      void this.#parts.clock.setTimer(patienceMs / 4, () => {
        this.#isSeeking = false
      })
    this.#seek(this.#session).then(pause, pause)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    if (this.#session !== undefined) this.#end(this.#session, 'the connection is closed')
  }

  async #dial(): Promise<NatsConnection> {
    const hosts = this.host === undefined ? undefined : [this.host]
    const connection = this.#isClosed ? undefined : await this.#parts.dialer.dial(hosts)
    if (connection !== undefined && !this.#isClosed) return connection
    void connection?.close()
    throw new Trouble('down', 'the connection is closed')
  }

  async #seek(old: NatsSession): Promise<void> {
    const { clock } = this.#parts
    const pong = old.connection.flush().then(
      () => true,
      () => false,
    )
    const other = await this.#dial()
    const isBetter =
      other.info?.server_id !== old.connection.info?.server_id &&
      (!(await within(clock, patienceMs / 2, pong)) || (await reachesLeader(other)))
    if (!isBetter || this.#session !== old) return await other.close()
    this.#doubts.firstMs = clock.monotonicMs()
    this.#doubts.moves += 1
    this.#adopt(other)
    this.#end(old, 'there was no answer, so another server takes over')
  }

  #adopt(connection: NatsConnection): NatsSession {
    const { client, place } = this.#parts.dialer
    if (connection.isClosed()) throw new Trouble('down', 'the connection was lost')
    const traffic = new NatsTraffic({
      clock: this.#parts.clock,
      ping: () => connection.flush(),
      receivedBytes: () => receivedBytesOf(connection),
    })
    const session: NatsSession = { client, place, connection, traffic, waiting: new Set() }
    this.#session = session
    void this.#follow(session)
    this.#parts.changed?.(session)
    return session
  }

  async #follow(session: NatsSession): Promise<void> {
    const { connection, place, traffic, waiting } = session
    let complaint: Error | undefined
    const lose = (cause: unknown = complaint): void => {
      const error = cause ? errorOfClient(place, cause) : undefined
      const text = `the connection was lost${error ? `: ${error.message}` : ''}`
      this.#end(session, text, isOverLimit(error) ? LimitTrouble : Trouble)
    }
    void connection.closed().then(lose)
    for await (const status of connection.status()) {
      if (status.type === 'staleConnection') lose()
      if (status.type === 'ping' && status.pendingPings > 1) {
        const isExcused = traffic.isTransferring() || traffic.isStalled()
        if (status.pendingPings > openPingsMax && !isExcused) lose()
      }
      if (status.type !== 'error') continue
      const { error } = status
      // A subject for which the user has no permission.
      if ('subject' in error) for (const fail of waiting) fail(error, String(error.subject))
      else if (isSubscriptionLimit(error)) for (const fail of waiting) fail(error)
      else complaint = error
    }
  }

  #end(session: NatsSession, reason: string, Kind = Trouble): void {
    // Closing waits for the socket to take what was written, which a frozen server never does.
    void session.connection.close()
    for (const fail of session.waiting) fail(new Kind('unsure', reason))
    if (this.#session !== session) return
    this.#session = undefined
    this.#parts.changed?.(undefined)
  }
}

/** Only the leader of the cluster answers this. A user who may not ask has to try the server. */
async function reachesLeader(connection: NatsConnection): Promise<boolean> {
  try {
    const answer = await connection.request(accountInfoSubject, '', { timeout: patienceMs })
    return !('error' in answer.json<object>())
  } catch (error) {
    // biome-ignore lint/plugin: the text is that of NATS
    return /permissions violation/i.test(String(error))
  }
}
