// Keeps mail in NATS JetStream. One stream holds all parcels, with the subject
// `myelin.mail.<agent>` for each recipient. The stream is a work queue, so a parcel is gone once
// its recipient has acknowledged it.
//
// The server acknowledges a parcel when it has written it. Only with `sync_interval: always` in the
// server's `jetstream` block (2.10 and later) is the parcel on the disk by then; without it, a
// power failure can take the last two minutes.

import { type Clock, describeError, type Logger, redactUrls, sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Consumer, JetStreamClient, JetStreamManager } from '@nats-io/jetstream'
import type { NatsConnection } from '@nats-io/transport-node'
import { EngineError, loadClient } from './errors.ts'
import * as limits from './limits.ts'
import type { MailEngine, Taking } from './mail-engine.ts'
import { fetchSome } from './nats-fetch.ts'
import { silence, tlsOf } from './nats-options.ts'
import { isFull, mailStream, makeConsumer, makeStreams, recordStream } from './nats-streams.ts'

/** Options of `nats` and `openEngine`. */
export interface NatsOptions {
  /**
   * The address of the server: `nats://host:4222`, or `tls://…`, which never speaks to a server
   * without TLS.
   */
  readonly url: string
  /** The user name, if the server asks for one. */
  readonly user?: string | undefined
  /** The password of `user`. */
  readonly password?: string | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** How many servers of a cluster keep each parcel; 1 by default. */
  readonly replicas?: number | undefined
}

/**
 * Connects to NATS, and creates the streams that are missing. Throws `ENGINE_PACKAGE` or
 * `ENGINE_UNREACHABLE`.
 */
export async function nats(options: NatsOptions): Promise<MailEngine> {
  const client = await loadClient(
    async () => ({
      ...(await import('@nats-io/transport-node')),
      ...(await import('@nats-io/jetstream')),
    }),
    'nats',
  )
  const { url, user, password, replicas = 1 } = options
  let connection: NatsConnection | undefined
  try {
    connection = await client.connect({
      servers: url,
      ...tlsOf(url),
      ...silence,
      ...(user !== undefined && { user }),
      ...(password !== undefined && { pass: password }),
      maxReconnectAttempts: -1,
      reconnectTimeWait: 250,
      reconnectJitter: 250,
      ignoreAuthErrorAbort: true,
    })
    const manager = await client.jetstreamManager(connection)
    const makeAll = () => makeStreams(manager, replicas)
    await makeAll()
    return new NatsEngine(connection, client.jetstream(connection), manager, {
      ...options,
      makeAll,
    })
  } catch (cause) {
    await connection?.close()
    const reason = redactUrls(describeError(cause))
    const message = `NATS cannot be used: ${reason}; check relay.engine and that the server runs with -js`
    throw new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
  }
}

interface NatsParts extends NatsOptions {
  /** Creates the streams that are missing. */
  makeAll(): Promise<void>
}

class NatsEngine implements MailEngine {
  readonly name = 'NATS'
  readonly #connection: NatsConnection
  readonly #stream: JetStreamClient
  readonly #manager: JetStreamManager
  readonly #options: NatsParts
  readonly #watchers = new Set<() => void>()
  readonly #waiting = new Set<(reason: Error) => void>()
  #isOpen = true
  /** Resolves when the streams exist; undefined when that is in doubt. */
  #streams: Promise<void> | undefined = Promise.resolve()

  constructor(
    connection: NatsConnection,
    stream: JetStreamClient,
    manager: JetStreamManager,
    options: NatsParts,
  ) {
    this.#connection = connection
    this.#stream = stream
    this.#manager = manager
    this.#options = options
    void this.#follow()
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  async #follow(): Promise<void> {
    for await (const { type } of this.#connection.status()) {
      if (type === 'disconnect' || type === 'reconnect') this.#changed(type === 'reconnect')
    }
    this.#changed(false)
  }

  #changed(isOpen: boolean): void {
    if (isOpen === this.#isOpen) return
    this.#isOpen = isOpen
    this.#streams = undefined
    if (!isOpen) for (const reject of this.#waiting) reject(new Error('the connection was lost'))
    for (const changed of this.#watchers) changed()
  }

  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  async keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    await this.#publish(`myelin.mail.${to}`, sealed, `${to} ${id}`)
  }

  #haveStreams(): Promise<void> {
    this.#streams ??= this.#options.makeAll().catch((error) => {
      this.#streams = undefined
      throw error
    })
    return this.#streams
  }

  /** The client waits for an answer even after the connection on which it would come has closed. */
  async #orLost<Answer>(work: Promise<Answer>): Promise<Answer> {
    const { promise: lost, reject } = Promise.withResolvers<never>()
    this.#waiting.add(reject)
    try {
      return await Promise.race([work, lost])
    } finally {
      this.#waiting.delete(reject)
    }
  }

  async #publish(subject: string, bytes: Uint8Array, msgID?: string): Promise<void> {
    if (!this.#isOpen) throw unreachable('there is no connection to NATS')
    const options = { timeout: limits.engineAnswerMs, ...(msgID !== undefined && { msgID }) }
    try {
      const publishing = this.#haveStreams().then(() =>
        this.#stream.publish(subject, bytes, options),
      )
      await this.#orLost(publishing)
    } catch (cause) {
      const reason = describeError(cause)
      if (isFull(cause)) throw fullError(`NATS takes no more mail for this agent: ${reason}`, cause)
      // The client counts the headers as well.
      if (reason.includes('max_payload')) {
        const fact = `mail of ${bytes.length} bytes is too large for the NATS server`
        throw fullError(`${fact}; raise its max_payload`, cause)
      }
      this.#streams = undefined
      throw unreachable(reason, cause)
    }
  }

  fetch(self: AgentId, take: (sealed: Uint8Array) => Promise<Taking>): AsyncDisposable {
    const stop = new AbortController()
    const running = this.#fetchAll(self, take, stop.signal)
    return {
      [Symbol.asyncDispose]: async () => {
        stop.abort()
        await running
      },
    }
  }

  /**
   * Each round asks for its consumer anew, so a consumer that fell silent or vanished with its
   * server does no harm.
   */
  async #fetchAll(
    self: AgentId,
    take: (sealed: Uint8Array) => Promise<Taking>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger } = this.#options
    let consumer: Consumer | undefined
    while (!signal.aborted && !this.#connection.isClosed()) {
      const lost = new AbortController()
      const lose = (reason: Error) => lost.abort(reason)
      this.#waiting.add(lose)
      try {
        consumer ??= await this.#orLost(this.#consumer(self))
        await fetchSome(consumer, take, AbortSignal.any([signal, lost.signal]))
        lost.signal.throwIfAborted()
      } catch (error) {
        consumer = undefined
        this.#streams = undefined
        logger.log('debug', 'engine-delayed', { engine: this.name, reason: describeError(error) })
        await sleep(clock, limits.enginePauseMs, signal).catch(() => {})
      } finally {
        this.#waiting.delete(lose)
      }
    }
  }

  async #consumer(self: AgentId): Promise<Consumer> {
    if (!this.#isOpen) throw unreachable('there is no connection to NATS')
    await this.#haveStreams()
    await makeConsumer(this.#manager, self)
    return await this.#stream.consumers.get(mailStream, self)
  }

  async tellRecord(agent: AgentId, encoded: Uint8Array): Promise<void> {
    await this.#publish(`myelin.record.${agent}`, encoded)
  }

  async findRecord(agent: AgentId): Promise<Uint8Array | undefined> {
    const query = { last_by_subj: `myelin.record.${agent}` }
    const found = await this.#manager.streams.getMessage(recordStream, query).catch(() => null)
    return found?.data
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close()
  }
}

function unreachable(reason: string, cause?: unknown): EngineError {
  const message = `NATS has not confirmed the mail: ${reason}; it will be tried again`
  return new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
}

function fullError(message: string, cause: unknown): EngineError {
  return new EngineError('ENGINE_FULL', message, { cause, kind: 'recoverable' })
}
