// A connection to Redis that reconnects without end, and that waits for each answer only until a
// deadline.

import {
  BaseError,
  backoffMs,
  type Clock,
  describeError,
  hexEncode,
  type Logger,
  redactUrls,
  withDeadline,
} from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { RedisClientType } from '@redis/client'
import { EngineError, loadClient } from './errors.ts'
import * as limits from './limits.ts'
import { requireDurable } from './redis-durability.ts'

/** Options of `redis`. */
export interface RedisOptions {
  /** The address of the server: `redis://host:6379`, or `rediss://…` for TLS. */
  readonly url: string
  /** The user name, if the server asks for one. */
  readonly user?: string | undefined
  /** The password of `user`. */
  readonly password?: string | undefined
  readonly clock: Clock
  readonly logger: Logger
}

interface ConnectionOptions extends RedisOptions {
  /** Contents of PEM files, and the name to ask the server for. */
  readonly tls?: Readonly<Record<'ca' | 'cert' | 'key' | 'servername', string | undefined>>
  /** The longest pause before it connects again, in ms. */
  readonly retryMsMax?: number
}

/** Returns bulk strings (`$` in the protocol RESP) as bytes. */
const binary = { typeMapping: { 36: Buffer } }

export class RedisConnection implements Disposable {
  readonly #client: RedisClientType
  readonly #clock: Clock
  /** Tells a refusal by the server from a failure of the connection. */
  readonly #isReply: (error: unknown) => boolean
  /**
   * Resolves when the server at the other end has proved durable; undefined before it was asked.
   */
  #durable: Promise<void> | undefined
  /** Why the connection has ended, or the last attempt at a new one has failed. */
  #failure: string | undefined

  constructor(client: RedisClientType, clock: Clock, isReply: (error: unknown) => boolean) {
    this.#client = client
    this.#clock = clock
    this.#isReply = isReply
    client.on('error', (error) => {
      this.#failure = describeError(error)
    })
  }

  /** Connects to the server. Throws `ENGINE_PACKAGE` or `ENGINE_UNREACHABLE`. */
  static async open(options: ConnectionOptions): Promise<RedisConnection> {
    const { createClient, ErrorReply } = await loadClient(() => import('@redis/client'), 'redis')
    const { url, user, password, logger, clock, tls, retryMsMax: maxMs = 5_000 } = options
    const client = createClient({
      url,
      RESP: 2,
      ...(user !== undefined && { username: user }),
      ...(password !== undefined && { password }),
      disableOfflineQueue: true,
      // The ping reveals a server that has gone without closing the connection.
      pingInterval: limits.engineFetchMs,
      socket: {
        ...(tls as object),
        socketTimeout: limits.engineAnswerMs,
        reconnectStrategy: (attempts) =>
          backoffMs(attempts + 1, systemRandom, { maxMs, jitter: 0.25 }),
      },
    }) as unknown as RedisClientType
    client.on('error', (error) =>
      logger.log('debug', 'engine-delayed', { engine: 'Redis', reason: describeError(error) }),
    )
    await connect(client, clock)
    return new RedisConnection(client, clock, (error) => error instanceof ErrorReply)
  }

  get isReady(): boolean {
    return this.#client.isReady
  }

  /** Why it is not ready. */
  get failure(): string | undefined {
    return this.isReady ? undefined : (this.#failure ?? 'the connection was lost')
  }

  /**
   * A further connection to the same server, for commands that block all others. Open it with
   * `connect`.
   */
  duplicate(): RedisConnection {
    const client = this.#client.duplicate() as unknown as RedisClientType
    return new RedisConnection(client, this.#clock, this.#isReply)
  }

  async connect(): Promise<void> {
    if (!this.#client.isOpen) await this.#client.connect()
  }

  /** A connection with subscriptions takes no commands. It renews them when it connects again. */
  async subscribe(channel: string, heard: (message: Buffer) => void): Promise<void> {
    const terms = { clock: this.#clock, timeoutMs: limits.engineAnswerMs, what: 'the answer' }
    if (!this.isReady) throw new Error(this.failure)
    await withDeadline(this.#client.subscribe(channel, heard, true), terms)
  }

  async unsubscribe(channel: string, heard: (message: Buffer) => void): Promise<void> {
    if (this.#client.isOpen) await this.#client.unsubscribe(channel, heard, true)
  }

  watch(changed: () => void): Disposable {
    const events = ['ready', 'reconnecting', 'end', 'error']
    for (const event of events) this.#client.on(event, changed)
    return {
      [Symbol.dispose]: () => {
        for (const event of events) this.#client.off(event, changed)
      },
    }
  }

  /** Calls `failed` when a server that has replaced the last one does not keep mail durably. */
  watchDurability(failed: (error: unknown) => void): void {
    this.#client.on('ready', () => {
      this.#durable = undefined
      this.requireDurable().catch(failed)
    })
  }

  /**
   * Asks once for each connection whether the server is durable, and again after a refusal, since
   * the operator may have changed the settings by then.
   */
  requireDurable(): Promise<void> {
    this.#durable ??= requireDurable((words) => this.#ask(words)).catch((error) => {
      this.#durable = undefined
      throw error
    })
    return this.#durable
  }

  /** Resolves to undefined where the server refuses to answer. */
  async #ask(words: readonly string[]): Promise<unknown> {
    try {
      return await this.send(words)
    } catch (error) {
      if (error instanceof EngineError && this.#isReply(error.cause)) return undefined
      throw error
    }
  }

  /**
   * Sends a command. Throws `ENGINE_UNREACHABLE`, and `ENGINE_FULL` where the server has no memory
   * left.
   */
  async send<Answer>(
    words: readonly (string | Buffer)[],
    timeoutMs = limits.engineAnswerMs,
  ): Promise<Answer> {
    try {
      if (!this.isReady) throw new Error(this.failure)
      const answer = this.#client.sendCommand<Answer>(words, binary)
      return await withDeadline(answer, { clock: this.#clock, timeoutMs, what: 'the answer' })
    } catch (cause) {
      if (cause instanceof BaseError && cause.code === 'BASE_DEADLINE') this.#reconnect()
      const reason = describeError(cause)
      if (this.#isReply(cause) && reason.includes('OOM ')) {
        const message = 'Redis takes no more mail, as its memory is full; raise its maxmemory'
        throw new EngineError('ENGINE_FULL', message, { cause, kind: 'recoverable' })
      }
      const message = `Redis has not confirmed the mail: ${reason}; it will be tried again`
      throw new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
    }
  }

  /**
   * A random name that is stored under a key, so that another one shows that the data were lost.
   * Undefined while there is none and the server is full.
   */
  async storeId(key: string): Promise<string | undefined> {
    const known = await this.send<Buffer | null>(['GET', key])
    if (known !== null) return String(known)
    try {
      await this.send(['SET', key, hexEncode(systemRandom.fill(new Uint8Array(8))), 'NX'])
    } catch (error) {
      if (error instanceof EngineError && this.#isReply(error.cause)) return undefined
      throw error
    }
    return String(await this.send(['GET', key]))
  }

  /**
   * Without a new connection, each further try would add to the commands that wait for a silent
   * server.
   */
  #reconnect(): void {
    // Commands that were sent together run out of time together.
    if (!this.#client.isReady) return
    this.#failure = 'there was no answer in time'
    this.#client.destroy()
    this.#client.connect().catch(() => {})
  }

  [Symbol.dispose](): void {
    destroy(this.#client)
  }
}

/** The client lets a connection succeed that was under way, and its pings would keep the process alive. */
function destroy(client: RedisClientType): void {
  client.once('ready', () => queueMicrotask(() => client.destroy()))
  client.destroy()
}

/** The first connection must succeed at once; a later one is tried without end. */
async function connect(client: RedisClientType, clock: Clock): Promise<void> {
  const failed = new Promise<never>((_, reject) => client.once('error', reject))
  const connecting = Promise.race([client.connect(), failed])
  const timeoutMs = limits.engineAnswerMs
  try {
    await withDeadline(connecting, { clock, timeoutMs, what: 'connecting' })
  } catch (cause) {
    destroy(client)
    const message = `Redis cannot be used: ${redactUrls(describeError(cause))}; check relay.engine`
    throw new EngineError('ENGINE_UNREACHABLE', message, { cause, kind: 'recoverable' })
  }
}
