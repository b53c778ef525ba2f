// One connection to one server. It does not reconnect, so all its answers come from the same process.

import { isIP } from 'node:net'
import { type Clock, withDeadline } from '@myelin/base'
import type { RedisClientType } from '@redis/client'
import { loadClient } from '../errors.ts'
import { tripsMin } from '../key-values/limits.ts'
import { RoundTrips } from '../key-values/link-state.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { engineAnswerMs } from '../limits.ts'

export type Words = readonly (string | Buffer)[]
export type Listener = (message: Buffer) => void

export interface ConnectionOptions {
  /** Gives the login, the database and the settings of TLS. */
  readonly address: StoreAddress
  /** With its port. */
  readonly host: string
  readonly clock: Clock
  /** Ends the connection. */
  readonly signal: AbortSignal
  /** The connection ends when no byte has moved for this long. */
  readonly silenceMs?: number
  ended?(reason: Error): void
}

export const noAnswer = 'there was no answer in time'

/** Bulk strings (`$` in RESP) stay bytes. The client's default timeout costs a timer for each command. */
const commandOptions = { typeMapping: { 36: Buffer }, timeout: 0 }

interface Channel {
  readonly listeners: Set<Listener>
  readonly forward: Listener
  readonly ready: Promise<void>
}

export class RedisConnection implements Disposable {
  readonly trips: RoundTrips = new RoundTrips()
  readonly #client: RedisClientType
  /** The client does not count a listener whose subscription is in progress, and would unsubscribe its channel. */
  readonly #channels = new Map<string, Channel>()
  readonly #options: ConnectionOptions
  readonly #socket = new AbortController()
  readonly #abort = (): void => this.#end(this.#options.signal.reason)
  #failure: Error | undefined
  #pending = 0
  #silentTicks = 0

  private constructor(library: typeof import('@redis/client'), options: ConnectionOptions) {
    const { address, silenceMs, signal } = options
    const { scheme, name, user, password, ca, cert, key } = address
    const colon = options.host.lastIndexOf(':')
    const host = options.host.slice(0, colon).replace(/^\[|\]$/g, '')
    const tls = { tls: true, ca, cert, key, servername: isIP(host) === 0 ? host : undefined }
    this.#options = options
    this.#client = library.createClient({
      RESP: 2,
      disableOfflineQueue: true,
      disableClientInfo: true,
      commandOptions,
      ...(user !== undefined && { username: user }),
      ...(password !== undefined && { password }),
      ...(/^\d+$/.test(name) && { database: Number(name) }),
      socket: {
        host,
        port: Number(options.host.slice(colon + 1)),
        reconnectStrategy: false,
        ...(scheme === 'rediss' && (tls as object)),
        ...(silenceMs !== undefined && { socketTimeout: silenceMs }),
        // The client cannot destroy a socket that is still connecting.
        signal: this.#socket.signal,
      },
    }) as unknown as RedisClientType
    this.#client.on('error', (error: Error) =>
      this.#end(error instanceof library.SocketTimeoutError ? new Error(noAnswer) : error),
    )
    signal.addEventListener('abort', this.#abort)
  }

  /** Throws `ENGINE_PACKAGE`, or the error of the socket or the login. */
  static async open(options: ConnectionOptions): Promise<RedisConnection> {
    const library = await loadClient('redis')
    options.signal.throwIfAborted()
    const connection = new RedisConnection(library, options)
    await connection.inTime(connection.#client.connect()).catch((error: Error) => {
      connection.#end(error)
      throw connection.#failure
    })
    return connection
  }

  send<Answer>(words: Words): Promise<Answer> {
    return this.#awaited(this.#client.sendCommand<Answer>(words))
  }

  /** Resolves to undefined if the server lacks the command, or the user the permission. */
  async ask<Answer>(words: Words): Promise<Answer | undefined> {
    try {
      return await this.send<Answer>(words)
    } catch (error) {
      // biome-ignore lint/plugin: the text is that of Redis
      if (/^(?:NOPERM|ERR (?!max number|WAIT cannot be used))/.test((error as Error).message))
        return undefined
      throw error
    }
  }

  /** A connection with subscriptions takes no command but `PING`. */
  subscribe(channel: string, heard: Listener): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const known = this.#channels.get(channel)
    known?.listeners.add(heard)
    if (known !== undefined) return known.ready
    const listeners = new Set([heard])
    const forward: Listener = (message) => {
      for (const listener of listeners) listener(message)
    }
    const ready = this.#awaited(this.#client.subscribe(channel, forward, true))
    this.#channels.set(channel, { listeners, forward, ready })
    ready.catch(() => this.#channels.delete(channel))
    return ready
  }

  async unsubscribe(channel: string, heard: Listener): Promise<void> {
    const known = this.#channels.get(channel)
    if (!known?.listeners.delete(heard) || known.listeners.size > 0) return
    this.#channels.delete(channel)
    if (this.#failure === undefined) await this.#client.unsubscribe(channel, known.forward, true)
  }

  /** Puts a deadline on work with a connection whose ticks are not counted. */
  inTime<Answer>(work: Promise<Answer>): Promise<Answer> {
    const terms = { clock: this.#options.clock, timeoutMs: engineAnswerMs, what: 'the answer' }
    return withDeadline(work, terms).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'BASE_DEADLINE' ? new Error(noAnswer) : error
    })
  }

  /** Returns for how many ticks commands have waited without any answer. */
  tick(): number {
    return this.#pending === 0 ? 0 : this.#silentTicks++
  }

  [Symbol.dispose](): void {
    this.#end(new Error('the connection is closed'))
  }

  async #awaited<Answer>(answer: Promise<Answer>): Promise<Answer> {
    this.#pending += 1
    const { clock } = this.#options
    const sentMs = this.trips.count < tripsMin || this.trips.isFar ? clock.monotonicMs() : undefined
    try {
      const value = await answer
      if (sentMs !== undefined) this.trips.note(clock.monotonicMs() - sentMs)
      return value
    } catch (error) {
      throw this.#failure ?? error
    } finally {
      this.#pending -= 1
      this.#silentTicks = 0
    }
  }

  #end(reason: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = reason
    this.#options.signal.removeEventListener('abort', this.#abort)
    this.#client.destroy()
    this.#socket.abort()
    this.#options.ended?.(reason)
  }
}

/** A field in the answer to `INFO`. */
export function fieldOf(info: Buffer | string | undefined, name: string): string | undefined {
  return new RegExp(`^${name}:(.*)`, 'm').exec(`${info}`)?.[1]
}
