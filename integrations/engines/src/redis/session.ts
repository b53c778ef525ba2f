// The connections to one primary. They end together when it fails, is silent or is replaced, so that no
// command and no subscription stays with an old primary.

import { setMaxListeners } from 'node:events'
import { type Clock, isError, sleep, type Timer } from '@myelin/base'
import { fieldOf, noAnswer, RedisConnection, type Words } from './connection.ts'
import type { Discovery, Primary } from './discovery.ts'
import { checkDurability } from './durability.ts'
import * as limits from './limits.ts'
import { Replicas } from './replicas.ts'

export interface SessionParts {
  readonly discovery: Discovery
  readonly clock: Clock
  /** Aborts with the reason when the session ends, and ends it. */
  readonly life: AbortController
}

/** Stands for a connection beside the one for commands. It is opened when it is needed. */
export interface Purpose {
  /** After this silence it closes alone. Without it, the connection ends the session when it ends. */
  readonly silenceMs?: number
  readonly signal?: AbortSignal
}

export const subscribing: Purpose = {}

const replaced = 'another server has become the primary'
/** What a server answers that is not the primary for our keys, also from inside a script. */
const demotion = /\bREADONLY |^(?:MOVED|UNBLOCKED|MASTERDOWN|REDIRECT) |WAIT cannot be used with/

export class RedisSession {
  readonly commands: RedisConnection
  readonly replicas: Replicas = new Replicas()
  readonly signal: AbortSignal
  /** A command that confirmations need, and that the server refuses. */
  lacks: 'INFO' | 'WAIT' | undefined
  /** Defined once the settings of the server have passed. */
  durability: { readonly risk: string | undefined } | undefined
  /** Set by each confirmation, so that a new replica is soon counted. */
  isWriting = false
  readonly #parts: SessionParts
  readonly #host: string
  readonly #runId: string | undefined
  readonly #others = new Map<Purpose, Promise<RedisConnection>>()
  #subscriber: RedisConnection | undefined
  #checking: Promise<void> | undefined
  #searching: Promise<void> | undefined
  #timer: Timer
  #transfers = 0
  #isSilent = false
  #ticks = 0
  #ticksSinceLoss = 0

  constructor({ host, connection, info }: Primary, parts: SessionParts) {
    this.commands = connection
    this.signal = parts.life.signal
    this.#parts = parts
    this.#host = host
    this.#runId = fieldOf(info, 'run_id')
    if (info === undefined) this.lacks = 'INFO'
    this.replicas.read(info)
    this.#timer = parts.clock.setTimer(limits.tickMs, () => this.#tick())
    setMaxListeners(0, this.signal)
    this.signal.addEventListener('abort', () => this.#timer.cancel())
  }

  /** Whether a command is open beside the connection for commands, on which the server answers. */
  get isTransferring(): boolean {
    return this.#transfers > 0 && !this.#isSilent
  }

  async sendFor<Answer>(purpose: Purpose, words: Words): Promise<Answer> {
    this.#transfers += 1
    try {
      return await (await this.connectionFor(purpose)).send<Answer>(words)
    } finally {
      this.#transfers -= 1
    }
  }

  connectionFor(purpose: Purpose): Promise<RedisConnection> {
    const opening = this.#others.get(purpose) ?? this.#open(purpose)
    this.#others.set(purpose, opening)
    return opening
  }

  /** Asks again after a refusal, since the operator may have changed the settings by then. */
  requireDurable(): Promise<void> {
    const { isRelaxed = false } = this.#parts.discovery.address
    this.#checking ??= checkDurability(this.commands, isRelaxed).then(
      (risk) => {
        this.durability = { risk }
      },
      (error: unknown) => {
        this.#checking = undefined
        throw error
      },
    )
    return this.#checking
  }

  /** Ends the session if the error of a command shows that the primary has changed. */
  failed(error: unknown): void {
    // biome-ignore lint/plugin: the text is that of Redis
    if (isError(error) && demotion.test(error.message)) this.#parts.life.abort(error)
  }

  /** Ends the session if the address leads to another primary. Rejects if none can be found. */
  search(): Promise<void> {
    this.#searching ??= this.#parts.discovery
      .leadsTo(this.#host, this.#runId, this.signal)
      .then((isSame) => (isSame ? undefined : this.#end(replaced)))
      .finally(() => {
        this.#searching = undefined
      })
    return this.#searching
  }

  async #open(purpose: Purpose): Promise<RedisConnection> {
    const { discovery, clock, life } = this.#parts
    const address = await discovery.renewAddress()
    const signal = purpose.signal ? AbortSignal.any([this.signal, purpose.signal]) : this.signal
    const ended = (reason: Error): void => {
      this.#others.delete(purpose)
      if (purpose.silenceMs === undefined) life.abort(reason)
    }
    const silence = purpose.silenceMs && {
      silenceMs: purpose.silenceMs + this.commands.trips.outageMs,
    }
    const terms = { ...silence, address, clock, ended, signal, host: this.#host }
    const connection = await RedisConnection.open(terms)
    try {
      const info = await connection.inTime(connection.ask<Buffer>(['INFO', 'server']))
      if (fieldOf(info, 'run_id') !== this.#runId) this.#end(replaced)
    } catch (error) {
      connection[Symbol.dispose]()
      throw error
    }
    if (purpose === subscribing) this.#subscriber = connection
    return connection
  }

  /** Silence is counted in ticks, so that a blocked event loop is not taken for a silent server. */
  #tick(): void {
    if (this.signal.aborted) return
    this.#timer = this.#parts.clock.setTimer(limits.tickMs, () => this.#tick())
    this.#ticks += 1
    const silentTicks = Math.max(this.commands.tick(), this.#subscriber?.tick() ?? 0)
    this.#isSilent = silentTicks >= limits.doubtTicks
    const outageTicks = this.commands.trips.outageMs / limits.tickMs
    if (silentTicks >= limits.silenceTicks + outageTicks) this.#end(noAnswer)
    else if (this.#isSilent || this.#isSearchDue()) this.search().catch(() => {})
    if (this.#ticks % limits.pingTicks === 0) this.#subscriber?.send(['PING']).catch(() => {})
    if (this.isWriting || this.#ticks % limits.infoTicks === 0) this.#poll().catch(() => {})
    this.isWriting = false
  }

  /** A primary can be replaced without being told. It then only sees a replica go. */
  #isSearchDue(): boolean {
    this.#ticksSinceLoss = this.replicas.hasLostOne ? this.#ticksSinceLoss + 1 : 0
    const ticks = this.#ticksSinceLoss
    if (ticks === 0) return false
    if (this.isWriting && ticks % limits.doubtTicks === 0) return true
    return ticks % (ticks < limits.searchTicks ? limits.infoTicks : limits.searchTicks) === 0
  }

  async #poll(): Promise<void> {
    if (this.lacks === 'INFO') return await this.commands.send(['PING'])
    const info = await this.commands.send<Buffer>(['INFO', 'replication'])
    if (fieldOf(info, 'role') === 'slave') return this.#end(replaced)
    const alive = this.replicas.read(info)
    if (alive >= this.replicas.count) return
    // Sentinels and addresses take a moment to follow a promotion.
    await sleep(this.#parts.clock, limits.replicaWaitMs, this.signal)
    await this.search()
    this.replicas.reduce(this.replicas.read(await this.commands.send(['INFO', 'replication'])))
  }

  #end(reason: string): void {
    this.#parts.life.abort(new Error(reason))
  }
}
