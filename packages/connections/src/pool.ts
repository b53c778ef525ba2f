// The pool of sessions. It decides how many sessions this agent opens at once, which callers wait
// for a place, which idle sessions end and which old ones are replaced. Its parts open and end
// them.
//
// Sessions that peers have opened count only for the node's `limits.sessionsMax`, and it is up to
// those peers to end them.

import { type Clock, type Timer, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { FabricError } from './errors.ts'
import { Health, type HealthFault } from './health.ts'
import * as limits from './limits.ts'
import type { Link, Links } from './links.ts'

/** Settings of the session pool (docs/reference/networks.md). */
export interface PoolOptions {
  /** How many idle sessions stay open; the most recently used ones are kept. */
  readonly sessionsMin?: number
  /** How many sessions this agent may open at once. */
  readonly sessionsMax?: number
  /** After this time without use a session is idle, in ms. */
  readonly idleMs?: number
  /** After this time a session is replaced, in ms. */
  readonly lifetimeMs?: number
  /** How many attempts may wait for a place. */
  readonly waitersMax?: number
  /** How long an attempt waits for a place, in ms. */
  readonly waitMs?: number
  /** How often sessions are checked, in ms. */
  readonly checkMs?: number
  /** Checks in a row without an answer or without progress, after which a session is unhealthy. */
  readonly missesMax?: number
  /** The average round trip above which a session is unhealthy, in ms. */
  readonly roundTripMsMax?: number | undefined
}

/** Why the pool has ended a session. */
export type EvictionReason = 'idle' | 'lifetime' | 'unhealthy' | 'limit' | 'memory'

/** The present size of the pool, and its counters. */
export interface PoolStats {
  /** Open sessions, including those that peers opened. */
  readonly open: number
  /** Open sessions that this agent dialled, and how many of them are idle. */
  readonly dialled: number
  readonly idle: number
  /** Attempts that wait for a place at present. */
  readonly waiting: number
  /** Counters since the start: sessions opened, uses of an open session, and failed attempts. */
  readonly created: number
  readonly reused: number
  readonly failed: number
  /** Attempts that found no place in time. */
  readonly refused: number
  /** Sessions that the pool has ended, by reason. */
  readonly evicted: Readonly<Record<EvictionReason, number>>
}

export interface PoolParts {
  readonly clock: Clock
  readonly links: Links
  readonly options: PoolOptions
  /** Whether the peer has to stay connected, used or not. */
  isNeeded(agent: AgentId): boolean
  /** Whether this agent waits for what the peer may send in a session. It then ends only to make room. */
  isListening(link: Link): boolean
  /** Opens a replacement for the session, which then hands over. */
  replace(link: Link): void
  unhealthy(link: Link, fault: HealthFault): void
  /** Called when a session that was left may be ready to end. */
  retire(link: Link): void
}

interface Waiter {
  readonly resolve: () => void
  /** True if its place is counted. */
  isIn: boolean
}

export class Pool {
  reused = 0
  readonly #parts: PoolParts
  readonly #options: Required<PoolOptions>
  readonly #waiters = new Set<Waiter>()
  readonly #evicted: Record<EvictionReason, number> = {
    idle: 0,
    lifetime: 0,
    unhealthy: 0,
    limit: 0,
    memory: 0,
  }
  #dialling = 0
  #created = 0
  #failed = 0
  #refused = 0
  #timer: Timer | undefined

  constructor(parts: PoolParts) {
    this.#parts = parts
    this.#options = { ...defaults, ...parts.options }
  }

  get stats(): PoolStats {
    const { links } = this.#parts
    const dialled = links.dialled
    return {
      open: links.size,
      dialled: dialled.length,
      idle: dialled.filter((link) => this.#isIdle(link)).length,
      waiting: this.#waiters.size,
      created: this.#created,
      reused: this.reused,
      failed: this.#failed,
      refused: this.#refused,
      evicted: { ...this.#evicted },
    }
  }

  /**
   * Makes one attempt to open a session as soon as there is a place for it. Throws
   * `FABRIC_POOL_FULL` if too many attempts wait, and `FABRIC_POOL_TIMEOUT` if there was no place
   * in time. A session that replaces another takes its place.
   */
  async open<Value>(
    attempt: () => Promise<Value>,
    {
      isSuccessor = false,
      signal,
    }: { isSuccessor?: boolean; signal?: AbortSignal | undefined } = {},
  ): Promise<Value> {
    if (!isSuccessor) await this.#place(signal)
    try {
      const value = await attempt()
      this.#created += 1
      return value
    } catch (error) {
      this.#failed += 1
      throw error
    } finally {
      this.#dialling -= isSuccessor ? 0 : 1
      this.#admit()
    }
  }

  /** Called when a session has begun. */
  opened(): void {
    this.#timer ??= this.#parts.clock.setTimer(this.#options.checkMs, () => this.#check())
  }

  /** Called when a session has ended. */
  ended(): void {
    this.#admit()
    if (this.#parts.links.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  close(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Ends the sessions that nothing has used for some seconds, because memory is short. */
  shrink(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    for (const link of this.#idleOnes()) {
      link.observe(nowMs)
      if (nowMs - link.activeMs >= limits.poolShortIdleMs) this.#evict(link, 'memory')
    }
  }

  get #hasRoom(): boolean {
    return this.#parts.links.dialled.length + this.#dialling < this.#options.sessionsMax
  }

  /** Takes a place: the attempt is counted as soon as there is room for it. */
  async #place(signal: AbortSignal | undefined): Promise<void> {
    if (this.#waiters.size === 0 && (this.#hasRoom || this.#makeRoom())) {
      this.#dialling += 1
      return
    }
    const { sessionsMax, waitersMax, waitMs } = this.#options
    if (this.#waiters.size >= waitersMax) {
      this.#refused += 1
      throw new FabricError(
        'FABRIC_POOL_FULL',
        `${sessionsMax} sessions are in use and ${waitersMax} attempts wait for one; raise pool.sessionsMax`,
        { kind: 'recoverable' },
      )
    }
    const { promise, resolve } = Promise.withResolvers<void>()
    const waiter = { resolve, isIn: false }
    this.#waiters.add(waiter)
    try {
      const { clock } = this.#parts
      await withDeadline(promise, { clock, timeoutMs: waitMs, signal, what: 'a place in the pool' })
    } catch (cause) {
      if (waiter.isIn) this.#dialling -= 1
      if (signal?.aborted === true) throw cause
      this.#refused += 1
      throw new FabricError(
        'FABRIC_POOL_TIMEOUT',
        `${sessionsMax} sessions are in use and none ended within ${waitMs} ms; raise pool.sessionsMax`,
        { kind: 'recoverable', cause },
      )
    } finally {
      this.#waiters.delete(waiter)
    }
  }

  /** Admits the attempts that have waited longest, one for each free place. */
  #admit(): void {
    for (const waiter of this.#waiters) {
      if (!this.#hasRoom && !this.#makeRoom()) return
      this.#waiters.delete(waiter)
      this.#dialling += 1
      waiter.isIn = true
      waiter.resolve()
    }
  }

  /** Ends the session that has been idle longest, to make room for a new one. */
  #makeRoom(): boolean {
    const idle = this.#idleOnes()
    const [oldest] = idle
    if (oldest === undefined) return false
    this.#evict(oldest, 'limit')
    return this.#hasRoom
  }

  #check(): void {
    const { clock, links, isNeeded, isListening, replace, retire, unhealthy } = this.#parts
    const { idleMs, lifetimeMs, sessionsMin, checkMs } = this.#options
    const nowMs = clock.monotonicMs()
    this.#timer = clock.setTimer(checkMs, () => this.#check())
    for (const link of links.all()) {
      if (link.isRetiring) retire(link)
      if (!link.session.isOpen) continue
      link.observe(nowMs)
      if (link.session.isResting) link.dropGate()
      else link.health ??= new Health()
      const isLeft = link.isUnhealthy || link.isRetiring
      const fault = isLeft ? undefined : link.health?.check(link.session, this.#options)
      if (fault !== undefined) {
        this.#evicted.unhealthy += 1
        unhealthy(link, fault)
      }
    }
    const isUnused = (link: Link) => nowMs - link.activeMs >= idleMs && !isListening(link)
    const idle = this.#idleOnes().filter(isUnused)
    for (const link of idle.slice(0, Math.max(0, idle.length - sessionsMin)))
      this.#evict(link, 'idle')
    for (const link of links.dialled) {
      const { agent } = link.session.peer
      const isOld = nowMs - link.openedMs >= lifetimeMs && link.session.isOpen && !link.isUnhealthy
      // A session that is still handing over to this one has to finish first. The handover of one
      // that is held back would keep the messages of both sides waiting.
      if (!isOld || link.session.isHeldBack || links.all(agent).some((other) => other.isReplaced))
        continue
      if (!isNeeded(agent) && this.#isIdle(link) && isUnused(link)) this.#evict(link, 'lifetime')
      else {
        this.#evicted.lifetime += 1
        replace(link)
      }
    }
  }

  #evict(link: Link, reason: EvictionReason): void {
    this.#evicted[reason] += 1
    void link.session.close('SESSION_GOING_AWAY', `evicted: ${reason}`)
  }

  /** Returns the idle sessions, the least recently used first. */
  #idleOnes(): Link[] {
    const { links, isNeeded } = this.#parts
    return links.dialled
      .filter((link) => this.#isIdle(link) && !isNeeded(link.session.peer.agent))
      .sort((a, b) => a.activeMs - b.activeMs)
  }

  #isIdle(link: Link): boolean {
    return link.session.isOpen && link.after === undefined && link.isQuiet
  }
}

const defaults: Required<PoolOptions> = {
  sessionsMin: limits.poolSessionsMin,
  sessionsMax: limits.poolSessionsMax,
  idleMs: limits.poolIdleMs,
  lifetimeMs: limits.poolLifetimeMs,
  waitersMax: limits.poolWaitersMax,
  waitMs: limits.poolWaitMs,
  checkMs: limits.poolCheckMs,
  missesMax: limits.healthMissesMax,
  roundTripMsMax: undefined,
}
