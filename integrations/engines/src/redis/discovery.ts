// Finds the primary: behind one address, by asking the sentinels, or as the owner of a slot of a cluster.
//
// The client's `createSentinel` and `createCluster` choose a server for each command. That does not fit:
// `WAIT` and `PUBSUB NUMSUB` mean something only at the very process that took the write or subscription.

import { type Clock, describeError, withDeadline } from '@myelin/base'
import { EngineError } from '../errors.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { type ConnectionOptions, fieldOf, RedisConnection } from './connection.ts'
import { lateAnswerMs } from './limits.ts'

export interface Primary {
  readonly host: string
  readonly connection: RedisConnection
  /** Its answer to `INFO`, if the user may ask. */
  readonly info: Buffer | undefined
}

/** What one sentinel or node believes. The highest epoch is the latest. */
interface View {
  readonly host: string
  readonly epoch: number
  /** Further servers that can be asked. */
  readonly peers: readonly string[]
}

type SlotRange = readonly [from: number, to: number, ...nodes: [Buffer | null, number][]]

export class Discovery {
  readonly #slotKey: string
  readonly #clock: Clock
  #address: StoreAddress
  #peers: readonly string[] = []

  constructor(address: StoreAddress, slotKey: string, clock: Clock) {
    this.#address = address
    this.#slotKey = slotKey
    this.#clock = clock
  }

  get address(): StoreAddress {
    return this.#address
  }

  /** Passwords and certificates in files are rotated. A file that is missing just now changes nothing. */
  async renewAddress(): Promise<StoreAddress> {
    this.#address = (await this.#address.readAgain?.().catch(() => undefined)) ?? this.#address
    return this.#address
  }

  /** The caller owns the connection. Throws `ENGINE_OPTION` if the address does not fit the server. */
  async connect(terms: Pick<ConnectionOptions, 'signal' | 'ended'>): Promise<Primary> {
    const [address, clock] = [await this.renewAddress(), this.#clock]
    const host = this.#isPlain ? (address.hosts[0] ?? '') : await this.#locate(terms.signal)
    const connection = await RedisConnection.open({ ...terms, address, host, clock })
    try {
      const info = await connection.inTime(connection.ask<Buffer>(['INFO']))
      if (this.#isPlain) await connection.inTime(requirePlain(connection, info))
      if (fieldOf(info, 'role') === 'slave')
        throw new Error(`${host} is a read-only replica, and the address must lead to the primary`)
      return { host, connection, info }
    } catch (error) {
      connection[Symbol.dispose]()
      throw error
    }
  }

  /** Behind one address, only the id of the process tells two servers apart. */
  async leadsTo(host: string, runId: string | undefined, signal: AbortSignal): Promise<boolean> {
    if (!this.#isPlain) return (await this.#locate(signal)) === host
    const { connection, info } = await this.connect({ signal })
    connection[Symbol.dispose]()
    return fieldOf(info, 'run_id') === runId
  }

  get #isPlain(): boolean {
    return this.#address.sentinel === undefined && !this.#address.isCluster
  }

  /** Asks all at once, since some may be frozen or out of date. */
  async #locate(signal: AbortSignal): Promise<string> {
    const views: View[] = []
    const done = new AbortController()
    const asking = [...new Set([...this.#address.hosts, ...this.#peers])].map(async (host) => {
      views.push(await this.#ask(host, AbortSignal.any([signal, done.signal])))
    })
    await Promise.any(asking).catch(({ errors }: AggregateError) => {
      // A refusal says more than a server that is down.
      throw errors.find(({ syscall }) => syscall === undefined) ?? errors[0]
    })
    const terms = { clock: this.#clock, timeoutMs: lateAnswerMs, what: 'the other answers' }
    await withDeadline(Promise.allSettled(asking), terms).catch(() => {})
    done.abort()
    const latest = views.reduce((best, view) => (view.epoch > best.epoch ? view : best))
    this.#peers = latest.peers
    return latest.host
  }

  async #ask(host: string, signal: AbortSignal): Promise<View> {
    const { sentinel } = this.#address
    // Sentinels have a login of their own, and no databases.
    const address = { ...this.#address, ...sentinel, name: '' }
    try {
      using connection = await RedisConnection.open({ address, host, signal, clock: this.#clock })
      return await connection.inTime(
        sentinel === undefined
          ? askNode(connection, host, this.#slotKey)
          : askSentinel(connection, host, sentinel.group),
      )
    } catch (error) {
      const reason = describeError(error)
      if (sentinel === undefined || !/^(?:NOAUTH|WRONGPASS|ERR AUTH)/.test(reason)) throw error
      throw new Error(`${reason} (sentinels take sentinel-user= and sentinel-password-file=)`)
    }
  }
}

async function askSentinel(connection: RedisConnection, at: string, group: string): Promise<View> {
  const [primary, state, others = []] = await Promise.all([
    connection.ask<Buffer[] | null>(['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', group]),
    connection.ask<Buffer[]>(['SENTINEL', 'MASTER', group]),
    connection.ask<Buffer[][]>(['SENTINEL', 'SENTINELS', group]),
  ])
  if (primary === undefined)
    throw unfit(`${at} does not answer SENTINEL; name the sentinels, or leave out sentinel=`)
  if (primary === null)
    throw unfit(`the sentinel ${at} does not know this name; write ${await optionsAt(connection)}`)
  return {
    host: primary.join(':'),
    epoch: Number(entryOf(state ?? [], 'config-epoch') ?? 0),
    peers: others.map((other) => `${entryOf(other, 'ip')}:${entryOf(other, 'port')}`),
  }
}

async function askNode(connection: RedisConnection, at: string, key: string): Promise<View> {
  const [slot, ranges, info] = await Promise.all([
    connection.ask<number>(['CLUSTER', 'KEYSLOT', key]),
    connection.ask<SlotRange[]>(['CLUSTER', 'SLOTS']),
    connection.ask<Buffer>(['CLUSTER', 'INFO']),
  ])
  if (slot === undefined || ranges === undefined)
    throw unfit(`${at} does not answer CLUSTER; permit the command, or leave out cluster=true`)
  const [, , ...nodes] = ranges.find(([from, to]) => from <= slot && slot <= to) ?? [0, 0]
  // A node without an endpoint is at the host that was asked.
  const peers = nodes.map(([ip, port]) => `${ip?.length ? ip : at.replace(/:\d+$/, '')}:${port}`)
  if (peers[0] === undefined) throw new Error(`no node of the cluster serves the slot ${slot}`)
  return { host: peers[0], peers, epoch: Number(fieldOf(info, 'cluster_current_epoch') ?? 0) }
}

/**
 * The names of keys depend on `cluster=true`, so it is never guessed. A cluster of one shard holds
 * all keys, and can do without it.
 */
async function requirePlain(connection: RedisConnection, info: Buffer | undefined): Promise<void> {
  const mode = fieldOf(info, '(?:redis|server)_mode')
  if (mode === 'standalone') return
  if (mode === 'sentinel')
    throw unfit(`this Redis is a Sentinel; add ?${await optionsAt(connection)} to the address`)
  const nodes = Number(fieldOf(await connection.ask(['CLUSTER', 'INFO']), 'cluster_size'))
  if (nodes > 1)
    throw unfit(`this Redis is a cluster of ${nodes} nodes; add ?cluster=true to the address`)
}

async function optionsAt(sentinel: RedisConnection): Promise<string> {
  const groups = await sentinel.ask<Buffer[][]>(['SENTINEL', 'MASTERS'])
  return `sentinel=${groups?.map((group) => entryOf(group, 'name')).join(' or ') || 'NAME'}`
}

/** Names and values alternate in `entries`. */
function entryOf(entries: readonly Buffer[], name: string): string | undefined {
  return entries.find((_, i) => i % 2 === 1 && `${entries[i - 1]}` === name)?.toString()
}

function unfit(message: string): EngineError {
  return new EngineError('ENGINE_OPTION', message, { kind: 'usage' })
}
