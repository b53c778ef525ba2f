// Keeps mail in Redis Streams, one for each recipient. Each agent has one reader, so a parcel can be
// deleted once it was taken, and no consumer group is needed.

import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { RedisLink, type RedisReader } from './brokers/redis-link.ts'
import { EngineTrouble } from './engine-trouble.ts'
import { EngineError } from './errors.ts'
import { readBrokerAddress, type StoreAddress } from './key-values/store-address.ts'
import * as limits from './limits.ts'
import type { MailEngine, Taking } from './mail-engine.ts'
import type { Warning } from './redis/faults.ts'
import { rollbackShownMs } from './redis/limits.ts'

/** Options of `redis`. */
export interface RedisOptions {
  /**
   * The address of the server: `redis://host:6379`, or `rediss://…` for TLS. Add `?sentinel=NAME` or
   * `?cluster=true` for Sentinel and Cluster.
   */
  readonly url: string
  /** The user name, if the server asks for one. */
  readonly user?: string | undefined
  /** The password of `user`. */
  readonly password?: string | undefined
  readonly clock: Clock
  readonly logger: Logger
}

type Take = (sealed: Uint8Array) => Promise<Taking>

/** Streams by name, each with its entries. An entry has an id, and one field with its value. */
type Streams = readonly [Buffer, readonly [id: Buffer, fields: readonly [Buffer, Buffer]][]][]

const keepScript = `
local stream, mark, parcel, parcelsMax, markMs = unpack(ARGV)
if redis.call('EXISTS', mark) == 1 then return 1 end
if redis.call('XLEN', stream) >= tonumber(parcelsMax) then return 0 end
redis.call('XADD', stream, '*', 'mail', parcel)
redis.call('SET', mark, '1', 'PX', markMs)
redis.pcall('PERSIST', stream)
return 1`

/**
 * Connects to Redis. Throws `ENGINE_PACKAGE`, `ENGINE_UNREACHABLE`, `ENGINE_NOT_DURABLE`, and
 * `ENGINE_OPTION` for an address that does not fit the server.
 */
export async function redis(options: RedisOptions): Promise<MailEngine> {
  await using undo = new AsyncDisposableStack()
  const engine = undo.use(new RedisEngine(await addressOf(options), options))
  await engine.open()
  undo.move()
  return engine
}

async function addressOf(options: RedisOptions): Promise<StoreAddress> {
  const address = await readBrokerAddress(options.url)
  const { user = options.user, password = options.password } = address
  return { ...address, user, password, readAgain: () => addressOf(options) }
}

class RedisEngine implements MailEngine {
  readonly name = 'Redis'
  readonly #link: RedisLink
  readonly #prefix: string
  readonly #options: RedisOptions
  readonly #trouble: EngineTrouble
  readonly #watchers = new Set<() => void>()
  #store: { readonly id: string; readonly rollbacks: number } | undefined
  #rolledBackMs = Number.NEGATIVE_INFINITY
  #wasOpen = true

  constructor(address: StoreAddress, options: RedisOptions) {
    const { clock, logger } = options
    this.#link = new RedisLink(address, {
      clock,
      logger,
      use: 'mail',
      reset: () => this.#reconnected(),
      lost: (error) => this.#disconnected(error),
    })
    this.#prefix = this.#link.keyPrefix(this.#link.name)
    this.#options = options
    this.#trouble = new EngineTrouble(this.name, options)
  }

  get isOpen(): boolean {
    return this.#link.isConnected
  }

  get trouble(): EngineError | undefined {
    return this.#trouble.current
  }

  /** A rollback changes it too, so that senders repeat their mail. */
  get storeId(): string | undefined {
    const { id, rollbacks = 0 } = this.#store ?? {}
    return rollbacks === 0 ? id : `${id}.${rollbacks}`
  }

  get warning(): Warning | undefined {
    const all = [...this.#link.warnings]
    if (this.#options.clock.monotonicMs() - this.#rolledBackMs < rollbackShownMs) {
      const says = `${this.#link.title} went back in time and has lost mail, which is sent again`
      all.unshift({ says, mend: 'check its replicas and its disk' })
    }
    const joined = (part: keyof Warning): string => all.map((one) => one[part]).join('; ')
    return all.length === 0 ? undefined : { says: joined('says'), mend: joined('mend') }
  }

  async open(): Promise<void> {
    await this.#link.send(['PING']).catch(asOutage)
    await this.#readStore()
  }

  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    return this.#trouble.keeping(this.#keep(to, id, sealed).catch(asOutage))
  }

  fetch(self: AgentId, take: Take): AsyncDisposable {
    const stop = new AbortController()
    const running = this.#fetchAll(this.#keyOf('mail', self), take, stop.signal)
    return {
      [Symbol.asyncDispose]: async () => {
        stop.abort()
        await running
      },
    }
  }

  tellRecord(agent: AgentId, encoded: Uint8Array): Promise<void> {
    return this.#put(this.#keyOf('record', agent), encoded)
  }

  findRecord(agent: AgentId): Promise<Uint8Array | undefined> {
    return this.#find(this.#keyOf('record', agent))
  }

  tellCertificate(agent: AgentId, encoded: Uint8Array): Promise<void> {
    return this.#put(this.#keyOf('certificate', agent), encoded)
  }

  findCertificate(agent: AgentId): Promise<Uint8Array | undefined> {
    return this.#find(this.#keyOf('certificate', agent))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#link[Symbol.dispose]()
  }

  async #put(key: string, encoded: Uint8Array): Promise<void> {
    const ms = String(limits.engineRecordMs)
    await this.#link.send(['SET', key, Buffer.from(encoded), 'PX', ms]).catch(asOutage)
  }

  async #find(key: string): Promise<Uint8Array | undefined> {
    const found = await this.#link.send<Buffer | null>(['GET', key]).catch(asOutage)
    return found === null ? undefined : new Uint8Array(found)
  }

  async #keep(to: AgentId, id: string, sealed: Uint8Array): Promise<void> {
    const keys = [this.#keyOf('mail', to), `${this.#keyOf('had', to)}:${id}`]
    const bounds = [limits.engineParcelsMax, limits.engineRepeatMs].map(String)
    const words = [...keys, Buffer.from(sealed), ...bounds]
    if ((await this.#link.confirmed(() => this.#link.evaluate(keepScript, words))) === 1) return
    const message = `Redis holds ${limits.engineParcelsMax} parcels for this agent already, which is the limit; the mail waits until the agent has fetched some`
    throw new EngineError('ENGINE_FULL', message, { kind: 'recoverable' })
  }

  async #fetchAll(stream: string, take: Take, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options
    const read = this.#link.reader(signal)
    while (!signal.aborted) {
      try {
        await this.#fetchSome(read, stream, take)
      } catch (error) {
        if (signal.aborted) return
        logger.log('debug', 'engine-delayed', { engine: this.name, reason: describeError(error) })
        await sleep(clock, limits.enginePauseMs, signal).catch(() => {})
      }
    }
  }

  /**
   * A parcel that was taken but not deleted comes again; its recipient recognises it. Redis cannot bound
   * a read in bytes, so each is for one parcel, and travels while the last one is deleted.
   */
  async #fetchSome(read: RedisReader, stream: string, take: Take): Promise<void> {
    const words = ['XREAD', 'COUNT', '1', 'BLOCK', `${limits.engineFetchMs}`, 'STREAMS', stream]
    const readBehind = async (id: Buffer | string) =>
      (await read<Streams | null>([...words, id]))?.[0]?.[1][0]
    for (let entry = await readBehind('0'); entry !== undefined; ) {
      const [id, [, sealed]] = entry
      if ((await take(new Uint8Array(sealed))) === 'later') throw new Error('there is no room')
      const deleting = this.#link.sendUnchecked(['XDEL', stream, id])
      // A close aborts the read, and has to wait for the deletion.
      const [next] = await Promise.allSettled([readBehind(id), deleting])
      await deleting
      if (next.status === 'rejected') throw next.reason
      entry = next.value
    }
    // FLUSHALL ends no connection.
    await this.#readStore()
  }

  #disconnected({ message, data }: EngineError): void {
    this.#trouble.disconnected(`${data?.problem ?? message}`)
    if (this.#wasOpen) this.#changed()
  }

  #reconnected(): void {
    this.#trouble.connected()
    this.#link.send(['PING']).catch(({ code, message: reason }: EngineError) => {
      if (code === 'ENGINE_NOT_DURABLE')
        this.#options.logger.log('warn', 'engine-unfit', { engine: this.name, reason })
    })
    void this.#readStore()
    this.#changed()
  }

  /** Mail needs no name of the store, so a user that may not read this key can still work. */
  async #readStore(): Promise<void> {
    const id = await this.#link.storeId(`${this.#prefix}:mail:store`).catch(() => undefined)
    const [known, { rollbacks }] = [this.#store, this.#link]
    if (id === undefined || (id === known?.id && rollbacks === known.rollbacks)) return
    if (id === known?.id) this.#rolledBackMs = this.#options.clock.monotonicMs()
    this.#store = { id, rollbacks }
    this.#changed()
  }

  #changed(): void {
    this.#wasOpen = this.isOpen
    for (const changed of this.#watchers) changed()
  }

  /** Only the first hash tag of a key counts, which in a cluster is the prefix. */
  #keyOf(kind: 'mail' | 'had' | 'record' | 'certificate', agent: AgentId): string {
    return `${this.#prefix}:${kind}:{${agent}}`
  }
}

/** Mail waits for a refused login as for a server that is away. */
function asOutage(error: EngineError): never {
  if (error.code !== 'ENGINE_REFUSED') throw error
  throw new EngineError('ENGINE_UNREACHABLE', error.message, { kind: 'recoverable' })
}
