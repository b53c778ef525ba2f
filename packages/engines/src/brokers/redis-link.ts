// Commands, scripts and subscriptions at one Redis that keeps what it confirms.

import { createHash } from 'node:crypto'
import { isIP } from 'node:net'
import { describeError, redactUrls } from '@myelin/base'
import { EngineError } from '../errors.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { troubleOfSocket } from '../key-values/trouble.ts'
import { RedisConnection } from '../redis-connection.ts'
import type { LinkParts, Subscription } from './link.ts'

/** Others take a connection that stays away for that of a dead process. */
const retryMsMax = 250

interface Pair {
  readonly commands: RedisConnection
  readonly news: RedisConnection
}

export class RedisLink implements Disposable {
  readonly title: string
  readonly #address: StoreAddress
  readonly #parts: LinkParts
  readonly #digests = new Map<string, string>()
  #pair: Promise<Pair> | undefined
  #wasConnected = false
  #isClosed = false

  constructor(address: StoreAddress, parts: LinkParts) {
    this.title = `Redis at ${address.hosts.join(', ')}`
    this.#address = address
    this.#parts = parts
  }

  async send<Answer>(words: readonly (string | Buffer)[]): Promise<Answer> {
    try {
      const { commands } = await this.#connected()
      await commands.requireDurable()
      return await commands.send<Answer>(words)
    } catch (error) {
      throw this.#explained(error)
    }
  }

  /** See `RedisConnection.storeId`. */
  async storeId(key: string): Promise<string | undefined> {
    try {
      return await (await this.#connected()).commands.storeId(key)
    } catch (error) {
      throw this.#explained(error)
    }
  }

  /** Runs a script without declared keys. Its text is sent only if the server lacks it. */
  async evaluate<Answer>(script: string, words: readonly (string | Buffer)[]): Promise<Answer> {
    const digest = this.#digests.get(script)
    if (digest === undefined)
      this.#digests.set(script, createHash('sha1').update(script).digest('hex'))
    else
      try {
        return await this.send(['EVALSHA', digest, '0', ...words])
      } catch (error) {
        if (!describeError(error).includes('NOSCRIPT')) throw error
      }
    return await this.send(['EVAL', script, '0', ...words])
  }

  subscribe(channel: string, heard: (message: Buffer) => void): Subscription {
    let subscribing: Promise<RedisConnection> | undefined
    const subscribe = async () => {
      try {
        const { news } = await this.#connected()
        await news.subscribe(channel, heard)
        return news
      } catch (error) {
        subscribing = undefined
        throw this.#explained(error)
      }
    }
    return {
      ready: async () => {
        subscribing ??= subscribe()
        await subscribing
      },
      [Symbol.dispose]: () =>
        void subscribing?.then((news) => news.unsubscribe(channel, heard)).catch(() => {}),
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#pair?.then(
      (pair) => {
        for (const connection of Object.values(pair)) connection[Symbol.dispose]()
      },
      () => {},
    )
  }

  #connected(): Promise<Pair> {
    if (this.#isClosed) return Promise.reject(new Error('the link is closed'))
    this.#pair ??= this.#connect().catch((error) => {
      this.#pair = undefined
      throw error
    })
    return this.#pair
  }

  async #connect(): Promise<Pair> {
    const { scheme, hosts, name, user, password, ca, cert, key } = this.#address
    const url = `${scheme}://${hosts[0]}${/^\d+$/.test(name) ? `/${name}` : ''}`
    const host = hosts[0]?.replace(/:\d+$/, '').replace(/^\[|\]$/g, '') ?? ''
    const tls = { ca, cert, key, servername: isIP(host) === 0 ? host : undefined }
    const options = { ...this.#parts, url, user, password, retryMsMax }
    const open = () => RedisConnection.open(scheme === 'rediss' ? { ...options, tls } : options)
    using undo = new DisposableStack()
    const commands = undo.use(await open())
    // Without a login, the check of durability would only say that it gets no answer.
    await commands.send(['PING'])
    const news = undo.use(await open())
    commands.watchDurability(() => {})
    for (const connection of [commands, news])
      connection.watch(() => connection.isReady && this.#parts.reset())
    undo.move()
    this.#wasConnected = true
    return { commands, news }
  }

  /** The connection speaks of mail. */
  #explained(error: unknown): unknown {
    const code = error instanceof EngineError ? error.code : 'ENGINE_UNREACHABLE'
    if (code !== 'ENGINE_UNREACHABLE' && code !== 'ENGINE_FULL') return error
    const cause = error instanceof EngineError ? error.cause : error
    const reason = redactUrls(describeError(cause))
    if (code === 'ENGINE_FULL') {
      const message = `the memory of ${this.title} is full; raise its maxmemory`
      return new EngineError(code, message, { kind: 'recoverable' })
    }
    const trouble = troubleOfSocket(cause)
    const isLogin = /NOAUTH|WRONGPASS|NOPERM|ERR AUTH|can't (?:run|access|publish)/.test(reason)
    if (isLogin || trouble.kind === 'refused') {
      const why = isLogin ? `${reason}; check user, password and permissions` : trouble.message
      const message = `${this.title} cannot be used: ${why}`
      // A login that has worked may work again, so calls wait as they do in an outage.
      const isRefused = !this.#wasConnected || /NOPERM|can't (?:run|access|publish)/.test(reason)
      if (isRefused) return new EngineError('ENGINE_REFUSED', message, { kind: 'usage' })
      return new EngineError(code, message, { kind: 'recoverable' })
    }
    const message = `${this.title} does not answer: ${reason}`
    return new EngineError(code, message, { kind: 'recoverable' })
  }
}
