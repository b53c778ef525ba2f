// Keeps mail in Redis Streams. Each recipient has a stream whose keys contain `{<agent>}`, so that
// a cluster would keep everything of one agent in one place.
//
// Redis confirms a parcel only when it is on the disk; the settings for that are checked on each
// connection. Each agent has one reader, so a parcel can be deleted once it was taken, and no
// consumer group is needed.

import { describeError, sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { EngineTrouble } from './engine-trouble.ts'
import { EngineError } from './errors.ts'
import * as limits from './limits.ts'
import type { MailEngine, Taking } from './mail-engine.ts'
import { RedisConnection, type RedisOptions } from './redis-connection.ts'

/**
 * KEYS: the stream, the mark of the parcel. ARGV: the parcel, the most parcels, how long the mark
 * lives in ms, how long the stream lives in ms.
 */
const keepScript = `
if redis.call('EXISTS', KEYS[2]) == 1 then return 1 end
if redis.call('XLEN', KEYS[1]) >= tonumber(ARGV[2]) then return 0 end
redis.call('XADD', KEYS[1], '*', 'mail', ARGV[1])
redis.call('SET', KEYS[2], '1', 'PX', ARGV[3])
redis.call('PEXPIRE', KEYS[1], ARGV[4])
return 1`

/**
 * Connects to Redis. Throws `ENGINE_PACKAGE`, `ENGINE_UNREACHABLE`, `ENGINE_NOT_DURABLE`, and
 * `ENGINE_OPTION` for a cluster.
 */
export async function redis(options: RedisOptions): Promise<MailEngine> {
  const connection = await RedisConnection.open(options)
  try {
    await connection.requireDurable()
    return new RedisEngine(connection, options, await storeIdOf(connection))
  } catch (error) {
    connection[Symbol.dispose]()
    throw error
  }
}

/** Mail needs no name, so a user that may not read this key can still work. */
function storeIdOf(connection: RedisConnection): Promise<string | undefined> {
  return connection.storeId('myelin:mail:store').catch(() => undefined)
}

class RedisEngine implements MailEngine {
  readonly name = 'Redis'
  readonly #connection: RedisConnection
  readonly #options: RedisOptions
  readonly #trouble: EngineTrouble
  readonly #watchers = new Set<() => void>()
  readonly #watching: Disposable
  storeId: string | undefined

  constructor(connection: RedisConnection, options: RedisOptions, storeId: string | undefined) {
    this.#connection = connection
    this.#options = options
    this.#trouble = new EngineTrouble(this.name, options)
    this.storeId = storeId
    let wasOpen = this.isOpen
    this.#watching = connection.watch(() => {
      const { failure } = connection
      if (failure === undefined) this.#trouble.connected()
      else this.#trouble.disconnected(failure)
      if (wasOpen === this.isOpen) return
      wasOpen = this.isOpen
      if (wasOpen) void this.#readStoreId()
      for (const changed of this.#watchers) changed()
    })
    connection.watchDurability((error) => {
      const reason = describeError(error)
      options.logger.log('warn', 'engine-unfit', { engine: this.name, reason })
    })
  }

  get isOpen(): boolean {
    return this.#connection.isReady
  }

  get trouble(): EngineError | undefined {
    return this.#trouble.current
  }

  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  async #readStoreId(): Promise<void> {
    const storeId = await storeIdOf(this.#connection)
    if (storeId === undefined || storeId === this.storeId) return
    this.storeId = storeId
    for (const changed of this.#watchers) changed()
  }

  keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    return this.#trouble.keeping(this.#keep(to, id, sealed))
  }

  async #keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    await this.#connection.requireDurable()
    const [stream, mark] = [streamOf(to), `myelin:had:{${to}}:${id}`]
    const bounds = [limits.engineParcelsMax, limits.engineRepeatMs, limits.engineMailMs].map(String)
    const words = ['EVAL', keepScript, '2', stream, mark, Buffer.from(sealed), ...bounds]
    const isKept = await this.#connection.send<number>(words)
    if (isKept === 1) return
    const message = `Redis holds ${limits.engineParcelsMax} parcels for this agent already, which is the limit; the mail waits until the agent has fetched some`
    throw new EngineError('ENGINE_FULL', message, { kind: 'recoverable' })
  }

  fetch(self: AgentId, take: (sealed: Uint8Array) => Promise<Taking>): AsyncDisposable {
    const stop = new AbortController()
    // A command that waits for new parcels blocks all others on its connection, so it gets one of
    // its own.
    const reader = this.#connection.duplicate()
    const running = this.#fetchAll(reader, self, take, stop.signal)
    return {
      [Symbol.asyncDispose]: async () => {
        stop.abort()
        reader[Symbol.dispose]()
        await running
      },
    }
  }

  async #fetchAll(
    reader: RedisConnection,
    self: AgentId,
    take: (sealed: Uint8Array) => Promise<Taking>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, logger } = this.#options
    let after = '0'
    while (!signal.aborted) {
      try {
        await reader.connect()
        after = await this.#fetchSome(reader, { self, take, after })
      } catch (error) {
        if (signal.aborted) return
        // A parcel that was taken but not deleted comes again; its recipient recognises it.
        after = '0'
        logger.log('debug', 'engine-delayed', { engine: this.name, reason: describeError(error) })
        await sleep(clock, limits.enginePauseMs, signal).catch(() => {})
      }
    }
  }

  /** Returns the id of the last entry that was read, where the next call goes on. */
  async #fetchSome(
    reader: RedisConnection,
    options: {
      readonly self: AgentId
      readonly take: (sealed: Uint8Array) => Promise<Taking>
      readonly after: string
    },
  ): Promise<string> {
    const { self, take } = options
    let { after } = options
    const [stream, count] = [streamOf(self), String(limits.engineFetchMax)]
    const block = String(limits.engineFetchMs)
    const answerMs = limits.engineFetchMs + limits.engineAnswerMs
    const words = ['XREAD', 'COUNT', count, 'BLOCK', block, 'STREAMS', stream, after]
    const answer = await reader.send<Streams | null>(words, answerMs)
    // FLUSHALL ends no connection.
    if (answer === null) await this.#readStoreId()
    for (const [id, [, sealed]] of answer?.[0]?.[1] ?? []) {
      if ((await take(new Uint8Array(sealed))) === 'later') throw new Error('there is no room')
      await this.#connection.send(['XDEL', stream, id])
      after = id.toString()
    }
    return after
  }

  async tellRecord(agent: AgentId, encoded: Uint8Array): Promise<void> {
    const ms = String(limits.engineMailMs)
    const words = ['SET', recordOf(agent), Buffer.from(encoded), 'PX', ms]
    await this.#connection.send(words)
  }

  async findRecord(agent: AgentId): Promise<Uint8Array | undefined> {
    const found = await this.#connection.send<Buffer | null>(['GET', recordOf(agent)])
    return found === null ? undefined : new Uint8Array(found)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#watching[Symbol.dispose]()
    this.#connection[Symbol.dispose]()
  }
}

/** Streams by name, each with its entries. An entry has an id, and one field with its value. */
type Streams = readonly [Buffer, readonly [id: Buffer, fields: readonly [Buffer, Buffer]][]][]

function streamOf(agent: AgentId): string {
  return `myelin:mail:{${agent}}`
}

function recordOf(agent: AgentId): string {
  return `myelin:record:{${agent}}`
}
