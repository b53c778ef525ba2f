// Commands, scripts and subscriptions at the primary of one Redis, for mail and for jobs. The link
// replaces its session whenever that ends.

import { createHash } from 'node:crypto'
import { backoffMs, describeError, hexEncode, sleep } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import type { LinkParts, Subscription } from '../broker-link.ts'
import { EngineError } from '../errors.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { engineAnswerMs } from '../limits.ts'
import { Confirmations } from '../redis/confirmations.ts'
import type { Listener, RedisConnection, Words } from '../redis/connection.ts'
import { Discovery } from '../redis/discovery.ts'
import { explained, type Warning, warningsOf } from '../redis/faults.ts'
import { commandBytesMax, uploadSilenceMs } from '../redis/limits.ts'
import { type Purpose, RedisSession, subscribing } from '../redis/session.ts'
import { WriteCounter } from '../redis/write-counter.ts'

export interface RedisLinkParts extends LinkParts {
  /** The link's own keys begin with `NAME:` and this, for which the user has permission. */
  readonly use?: 'jobs' | 'mail' | 'topics'
  /** Called when the session has ended, and after each failed attempt at a new one. */
  lost?(error: EngineError): void
}

export type RedisReader = <Answer>(words: Words) => Promise<Answer>

interface Current {
  readonly session: RedisSession
  readonly confirmations: Confirmations
}

interface Subscriber {
  readonly channel: string
  readonly heard: Listener
  connection?: RedisConnection
}

/** Others take a worker whose connection stays away for a dead one. */
const retryMsMax = { jobs: 250, mail: 2000, topics: 2000 }
const uploading: Purpose = { silenceMs: uploadSilenceMs }
const downloading: Purpose = { silenceMs: engineAnswerMs }

export class RedisLink implements Disposable {
  readonly title: string
  /** The `NAME` of the address. A number there is a database. */
  readonly name: string
  readonly #address: StoreAddress
  readonly #parts: RedisLinkParts
  readonly #discovery: Discovery
  readonly #counter: WriteCounter
  readonly #scriptKeys: readonly string[]
  readonly #digests = new Map<string, string>()
  readonly #subscribers = new Set<Subscriber>()
  readonly #closing = new AbortController()
  #life: AbortController | undefined
  #first: Promise<Current> | undefined
  #current: Current | undefined
  /** Why there is no session, once there has been one. */
  #failure: EngineError | undefined
  #storedId: string | undefined

  constructor(address: StoreAddress, parts: RedisLinkParts) {
    this.title = `Redis at ${address.hosts.join(', ')}`
    this.name = /^\d+$/.test(address.name) ? 'myelin' : address.name
    this.#address = address
    this.#parts = parts
    const prefix = `${this.keyPrefix(this.name)}:${parts.use ?? 'jobs'}:`
    // This key never exists. So while its slot moves, Redis refuses each script before it begins,
    // and not halfway, at the first key that has left.
    const slotKey = `${prefix}slot`
    this.#scriptKeys = address.isCluster ? ['1', slotKey] : ['0']
    this.#discovery = new Discovery(address, slotKey, parts.clock)
    this.#counter = new WriteCounter(prefix, parts.clock)
  }

  get isConnected(): boolean {
    return this.#current !== undefined
  }

  /** Whether a large value is in progress, so that a long call is no sign of a silent server. */
  get isTransferring(): boolean {
    return this.#current?.session.isTransferring ?? false
  }

  /** What is unsafe about the server, although it can be used. */
  get warnings(): readonly Warning[] {
    return this.#current === undefined ? [] : [...warningsOf(this.#current.session, this.title)]
  }

  /** How often a server has lacked writes that were confirmed. It rises before `reset` is called. */
  get rollbacks(): number {
    return this.#counter.rollbacks
  }

  /** In a cluster, a hash tag puts all keys of a name into one slot. */
  keyPrefix(name: string): string {
    return this.#address.isCluster ? `{${name}}` : name
  }

  /** Commands run in the order of the calls, except that small ones overtake large ones. */
  async send<Answer>(words: Words): Promise<Answer> {
    const { session } = this.#current ?? (await this.#connected())
    try {
      if (session.durability === undefined) await session.requireDurable()
      let bytes = 0
      for (const word of words) bytes += word.length
      if (bytes > commandBytesMax) return await session.sendFor<Answer>(uploading, words)
      return await session.commands.send<Answer>(words)
    } catch (error) {
      throw this.#failed(session, error)
    }
  }

  /** Also works at a server that is not durable, so that what it holds can be taken out. */
  sendUnchecked<Answer>(words: Words): Promise<Answer> {
    return this.#use(({ commands }) => commands.send<Answer>(words))
  }

  /** For a command whose answer may be large. It delays no `send`, and lasts while bytes arrive. */
  download<Answer>(words: Words): Promise<Answer> {
    return this.#use((session) => session.sendFor<Answer>(downloading, words))
  }

  /** The same on a connection of its own, for commands that block. `signal` ends it. */
  reader(signal: AbortSignal): RedisReader {
    const purpose = { ...downloading, signal }
    return (words) => this.#use((session) => session.sendFor(purpose, words))
  }

  /** Runs a script with `words` as ARGV. Its text is sent only if the server lacks it. */
  async evaluate<Answer>(
    script: string,
    words: Words,
    way: 'send' | 'download' = 'send',
  ): Promise<Answer> {
    const digest = this.#digests.get(script)
    if (digest === undefined)
      this.#digests.set(script, createHash('sha1').update(script).digest('hex'))
    // NOSCRIPT would make a large value travel twice.
    else if (words.every(({ length }) => length <= commandBytesMax))
      try {
        return await this[way](['EVALSHA', digest, ...this.#scriptKeys, ...words])
      } catch (error) {
        // biome-ignore lint/plugin: the text is that of Redis
        if (!describeError(error).includes('NOSCRIPT')) throw error
      }
    return await this[way](['EVAL', script, ...this.#scriptKeys, ...words])
  }

  /**
   * Runs scripts in the order of these calls, whatever their sizes. Redis keeps an order only within
   * one connection. The text travels each time, since a later call would overtake a repeated one.
   */
  evaluateInOrder<Answer>(script: string, words: Words): Promise<Answer> {
    return this.#use(async (session) => {
      await session.requireDurable()
      return await session.sendFor(uploading, ['EVAL', script, ...this.#scriptKeys, ...words])
    })
  }

  /**
   * Resolves once the replicas have all that the primary had when `call` ended, also the writes of
   * others that it has read. Rejects if the primary has changed meanwhile.
   */
  async confirmed<Answer>(call: () => Promise<Answer>): Promise<Answer> {
    const { session, confirmations } = this.#current ?? (await this.#connected())
    const isCounted = confirmations.begin()
    const answer = await call()
    try {
      await confirmations.end(isCounted)
    } catch (error) {
      throw this.#failed(session, error)
    }
    return answer
  }

  /**
   * A random name that is stored under a key, so that another one shows that the data were lost.
   * Undefined while there is none and the server is full.
   */
  async storeId(key: string): Promise<string | undefined> {
    const fresh = ['SET', key, hexEncode(systemRandom.fill(new Uint8Array(8))), 'NX']
    const stored = await this.#use(async ({ commands }) => {
      const known = await commands.send<Buffer | null>(['GET', key])
      if (known !== null) return String(known)
      await commands.send(fresh).catch(() => {})
      return (await commands.send<Buffer | null>(['GET', key]))?.toString()
    })
    // The counter has gone with the other data, and that loss needs no second report.
    if (this.#storedId !== undefined && stored !== this.#storedId) this.#counter.confirm(0)
    this.#storedId = stored
    return stored
  }

  subscribe(channel: string, heard: Listener): Subscription {
    const subscriber: Subscriber = { channel, heard }
    let joining: Promise<void> | undefined
    const join = async (session: RedisSession): Promise<void> => {
      await this.#subscribe(session, subscriber)
      this.#subscribers.add(subscriber)
    }
    const leave = async (): Promise<void> => {
      this.#subscribers.delete(subscriber)
      await subscriber.connection?.unsubscribe(channel, heard)
    }
    return {
      ready: () => {
        joining ??= this.#use(join).catch((error: unknown) => {
          joining = undefined
          throw error
        })
        return joining
      },
      [Symbol.dispose]: () => void joining?.then(leave).catch(() => {}),
    }
  }

  [Symbol.dispose](): void {
    const reason = new Error('the link is closed')
    this.#failure = explained(reason, this.title, true)
    this.#closing.abort(reason)
    this.#life?.abort(reason)
  }

  async #subscribe(session: RedisSession, subscriber: Subscriber): Promise<void> {
    subscriber.connection = await session.connectionFor(subscribing)
    await subscriber.connection.subscribe(subscriber.channel, subscriber.heard)
  }

  async #use<Answer>(call: (session: RedisSession) => Promise<Answer>): Promise<Answer> {
    const { session } = this.#current ?? (await this.#connected())
    try {
      return await call(session)
    } catch (error) {
      throw this.#failed(session, error)
    }
  }

  #failed(session: RedisSession, error: unknown): EngineError {
    session.failed(error)
    return explained(error, this.title, true)
  }

  /** Callers wait for the first session only. */
  #connected(): Promise<Current> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    this.#first ??= this.#connect().catch((error: unknown) => {
      this.#first = undefined
      throw explained(error, this.title, false)
    })
    return this.#first
  }

  async #connect(): Promise<Current> {
    this.#closing.signal.throwIfAborted()
    const [discovery, counter] = [this.#discovery, this.#counter]
    const [{ clock }, life] = [this.#parts, new AbortController()]
    const { signal } = life
    this.#life = life
    try {
      const primary = await discovery.connect({ signal, ended: (reason) => life.abort(reason) })
      const session = new RedisSession(primary, { discovery, clock, life })
      await counter.check(session.commands)
      if (this.#subscribers.size > 0) await session.connectionFor(subscribing)
      await Promise.all(Array.from(this.#subscribers, (one) => this.#subscribe(session, one)))
      signal.throwIfAborted()
      signal.addEventListener('abort', () => void this.#reconnect(signal.reason))
      const parts = { counter, clock, replicasMin: this.#address.replicas ?? 0 }
      this.#current = { session, confirmations: new Confirmations(session, parts) }
      return this.#current
    } catch (error) {
      life.abort(error)
      throw error
    }
  }

  async #reconnect(reason: unknown): Promise<void> {
    const { clock, logger, use = 'jobs' } = this.#parts
    const { signal } = this.#closing
    const backoff = { maxMs: retryMsMax[use], jitter: 0.25 }
    this.#current = undefined
    for (let [attempts, cause] = [0, reason]; !signal.aborted; attempts++) {
      // An address that has worked may work again, whatever its server says now.
      const { message } = explained(cause, this.title, true)
      this.#failure = new EngineError('ENGINE_UNREACHABLE', message, { kind: 'recoverable' })
      logger.log('debug', 'engine-delayed', { engine: 'Redis', reason: message })
      this.#parts.lost?.(this.#failure)
      try {
        await sleep(clock, backoffMs(attempts + 1, systemRandom, backoff), signal)
        await this.#connect()
      } catch (error) {
        cause = error
        continue
      }
      return this.#parts.reset()
    }
  }
}
