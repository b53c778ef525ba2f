// What a keeper does by itself, every agent at a broker does a share of: it lets delayed jobs wait for
// their turn, deletes expired ones, and takes back those of lost workers. Two that do the same do no harm.

import type { Random, Timer } from '@myelin/base'
import { hasCode } from '../errors.ts'
import type { Stored } from './broker.ts'
import type { Ledger } from './ledger.ts'
import * as limits from './limits.ts'
import type { Shift, Shifts } from './shifts.ts'

/** A worker of this agent. */
export interface Member {
  readonly shift: string
  /** Called a few times a second, with the names of all shifts. */
  tick(names: readonly string[]): void
}

export class Patrol {
  readonly members: Set<Member> = new Set()
  readonly #ledger: Ledger
  readonly #shifts: Shifts
  readonly #random: Random
  /** Since when shifts have been seen without a connection. */
  #absent = new Map<string, number>()
  #timer: Timer | undefined
  #sweep: { readonly dueMs: number; readonly timer: Timer } | undefined
  #isSweeping = false
  #isTicking = false

  constructor(ledger: Ledger, shifts: Shifts, random: Random) {
    this.#ledger = ledger
    this.#shifts = shifts
    this.#random = random
  }

  /** Also call it when the first member has come. */
  start(): void {
    const { clock, isClosed } = this.#ledger.link
    this.#timer?.cancel()
    if (isClosed || this.#isTicking) return
    const isAlert = this.members.size > 0 || this.#absent.size > 0
    this.#timer = clock.setTimer(isAlert ? limits.tickMs : limits.slowTickMs, async () => {
      this.#isTicking = true
      this.sweepAt(0)
      // The link remembers what has failed, and the next tick tries again.
      await this.#tick().catch(() => this.#absent.clear())
      this.#isTicking = false
      this.start()
    })
  }

  sweepAt(dueMs: number): void {
    const { clock, isClosed } = this.#ledger.link
    if (isClosed || (this.#sweep !== undefined && this.#sweep.dueMs <= dueMs)) return
    const delayMs = this.#isSweeping ? Math.max(5, dueMs - clock.wallMs()) : dueMs - clock.wallMs()
    if (delayMs > limits.slowTickMs) return
    this.#sweep?.timer.cancel()
    const timer = clock.setTimer(Math.max(0, delayMs), () => void this.#sweepNow())
    this.#sweep = { dueMs, timer }
  }

  stop(): void {
    this.#timer?.cancel()
    this.#sweep?.timer.cancel()
  }

  /** Ends the attempts of a shift, and forgets it. */
  async bury(name: string, shift: Shift, reason: string): Promise<void> {
    const ledger = this.#ledger
    const takeBack = async (job: string) => {
      const found = await ledger.get(job)
      if (found === undefined) return
      await ledger.change(found, ({ book, entry, record }) => {
        if (entry.state === 'running' && record.shift === name) book.fail(entry, 'stopped', reason)
      })
    }
    const ends = await Promise.allSettled((await ledger.link.use(shift.held)).map(takeBack))
    for (const end of ends)
      if (end.status === 'rejected' && !hasCode(end.reason, 'JOB_PROTOCOL')) throw end.reason
    await ledger.link.use(shift.drop)
  }

  /** The shifts form a ring. An agent looks after those that follow its own, or a random one. */
  async #tick(): Promise<void> {
    const names = await this.#shifts.names()
    const own = Array.from(this.members, ({ shift }) => shift)
    for (const member of this.members) member.tick(names)
    const others = names.filter((name) => !own.includes(name))
    const [byte = 0] = this.#random.fill(new Uint8Array(1))
    const starts = own.map((shift) => others.findLastIndex((name) => name < shift) + 1)
    if (own.length === 0) starts.push(Math.floor((byte / 256) * others.length))
    const absent = new Map<string, number>()
    const checks = new Map<string, Promise<boolean>>()
    const check = (name: string) => {
      if (!checks.has(name)) checks.set(name, this.#isPresent(name, absent))
      return checks.get(name)
    }
    for (const start of starts) {
      const ring = [...others.slice(start), ...others.slice(0, start)]
      for (let present = 0; ring.length > 0 && present < limits.neighboursCount; ) {
        const found = await Promise.all(ring.splice(0, limits.neighboursCount).map(check))
        present += found.filter(Boolean).length
      }
    }
    await Promise.all(others.filter((name) => this.#absent.has(name)).map(check))
    this.#absent = absent
  }

  async #isPresent(name: string, absent: Map<string, number>): Promise<boolean> {
    const { link } = this.#ledger
    const [askedMs, nowMs] = [link.clock.monotonicMs(), link.clock.wallMs()]
    const shift = await this.#shifts.get(name)
    if (shift.isConnected && (shift.card?.untilMs ?? 0) > nowMs) return true
    const sinceMs = this.#absent.get(name) ?? askedMs
    absent.set(name, sinceMs)
    if (askedMs - sinceMs < limits.absenceMs || !link.isSteady) return false
    const reason = shift.isConnected ? 'its worker was silent for too long' : 'its worker was lost'
    await this.bury(name, shift, reason)
    return false
  }

  async #sweepNow(): Promise<void> {
    this.#sweep = undefined
    if (this.#isSweeping) return this.sweepAt(this.#ledger.link.clock.wallMs() + 20)
    this.#isSweeping = true
    try {
      const { jobs, nextMs } = await this.#ledger.link.use((broker) => broker.due())
      await Promise.all(jobs.map((stored) => this.#advance(stored)))
      if (nextMs !== undefined) this.sweepAt(nextMs)
    } catch {
      // They come again.
    } finally {
      this.#isSweeping = false
    }
  }

  async #advance(stored: Stored): Promise<void> {
    const ledger = this.#ledger
    const found = await ledger.openOrShelve(stored)
    if (found === undefined) return
    if (ledger.isExpired(found)) return await ledger.remove(found)
    const { state, dueMs = 0 } = found.record.entry
    const leftMs = Math.max(0, dueMs - ledger.link.clock.wallMs())
    if (state !== 'delayed' || leftMs > 0) {
      await ledger.link.use((broker) => broker.putBack(found.name, leftMs))
      return leftMs > 0 ? this.sweepAt(dueMs) : undefined
    }
    await ledger.change(found, ({ book, entry }) => {
      if (entry.state === 'delayed' && entry.dueMs === dueMs) book.release(entry)
    })
  }
}
