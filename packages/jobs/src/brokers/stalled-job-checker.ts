// What a keeper does by itself, every agent at a broker does a share of: it lets delayed jobs wait for
// their turn, deletes expired ones, and takes back those of lost workers. Two that do the same do no harm.

import type { Random, Timer } from '@myelin/base'
import type { Failure } from '../attempt-rules.ts'
import { hasCode } from '../errors.ts'
import { workerKey } from '../worker-choice.ts'
import type { Stored } from './broker.ts'
import { workerFlag } from './flags.ts'
import * as limits from './limits.ts'
import type { RecordStore } from './record-store.ts'
import type { Registration, RegistryView, WorkerRegistry } from './worker-registry.ts'

/** A worker of this agent. */
export interface Member {
  readonly registration: string
  /** Called a few times a second. */
  tick(view: RegistryView): void
}

export class StalledJobChecker {
  readonly members: Set<Member> = new Set()
  readonly #records: RecordStore
  readonly #registry: WorkerRegistry
  readonly #random: Random
  /** Since when registrations have been seen without a connection. */
  #absent = new Map<string, number>()
  #timer: Timer | undefined
  #sweep: { readonly dueMs: number; readonly timer: Timer } | undefined
  #isSweeping = false
  #isTicking = false

  constructor(records: RecordStore, registry: WorkerRegistry, random: Random) {
    this.#records = records
    this.#registry = registry
    this.#random = random
  }

  /** Also call it when the first member has come. */
  start(): void {
    const { clock, isClosed } = this.#records.link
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
    const { clock, isClosed } = this.#records.link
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

  /** Ends the attempts of a registration, and forgets it unless it holds a job that cannot be read. */
  async reclaim(name: string, registration: Registration, failure: Failure): Promise<void> {
    const worker = registration.heartbeat && workerKey(registration.heartbeat)
    const records = this.#records
    const takeBack = async (job: string) => {
      const found = await records.get(job)
      if (found === undefined) return
      await records.change(found, ({ states, entry, record }) => {
        if (entry.state === 'running' && record.registration === name)
          states.fail(entry, { ...failure, worker }, { isReclaimed: true })
      })
    }
    const ends = await Promise.allSettled((await records.link.use(registration.held)).map(takeBack))
    for (const end of ends)
      if (end.status === 'rejected' && !hasCode(end.reason, 'JOB_PROTOCOL')) throw end.reason
    if (ends.every(({ status }) => status === 'fulfilled'))
      return void (await records.link.use(registration.drop))
    // A newer agent finds that job only through the registration, which must own no lanes meanwhile.
    const flag = workerFlag(name, 'draining')
    if (!(await this.#registry.view()).flags.has(flag)) await this.#registry.setFlag(flag, true)
  }

  /** The registrations form a ring. An agent looks after those that follow its own, or a random one. */
  async #tick(): Promise<void> {
    const view = await this.#registry.view()
    const { names } = view
    const own = Array.from(this.members, ({ registration }) => registration)
    for (const member of this.members) member.tick(view)
    const others = names.filter((name) => !own.includes(name))
    const [byte = 0] = this.#random.fill(new Uint8Array(1))
    const starts = own.map(
      (registration) => others.findLastIndex((name) => name < registration) + 1,
    )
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
    await this.#registry.clearStaleFlags(view)
  }

  async #isPresent(name: string, absent: Map<string, number>): Promise<boolean> {
    const { link } = this.#records
    const [askedMs, nowMs] = [link.clock.monotonicMs(), link.clock.wallMs()]
    const registration = await this.#registry.get(name)
    if (registration.isConnected && (registration.heartbeat?.untilMs ?? 0) > nowMs) return true
    const sinceMs = this.#absent.get(name) ?? askedMs
    absent.set(name, sinceMs)
    if (askedMs - sinceMs < limits.absenceMs || !link.isSteady) return false
    const reason = registration.isConnected
      ? 'its worker was silent for too long'
      : 'its worker was lost'
    await this.reclaim(name, registration, { outcome: 'lost', reason })
    return false
  }

  async #sweepNow(): Promise<void> {
    this.#sweep = undefined
    if (this.#isSweeping) return this.sweepAt(this.#records.link.clock.wallMs() + 20)
    this.#isSweeping = true
    try {
      const { jobs, nextMs } = await this.#records.link.use((broker) => broker.due())
      await Promise.all(jobs.map((stored) => this.#advance(stored)))
      if (nextMs !== undefined) this.sweepAt(nextMs)
    } catch {
      // They come again.
    } finally {
      this.#isSweeping = false
    }
  }

  async #advance(stored: Stored): Promise<void> {
    const records = this.#records
    const found = await records.openOrDefer(stored)
    if (found === undefined) return
    if (records.isExpired(found)) return void (await records.remove(found))
    const { state, dueMs = 0 } = found.record.entry
    const leftMs = Math.max(0, dueMs - records.link.clock.wallMs())
    if (state !== 'delayed' || leftMs > 0) {
      await records.link.use((broker) => broker.putBack(found.name, leftMs))
      return leftMs > 0 ? this.sweepAt(dueMs) : undefined
    }
    await records.change(found, ({ states, entry }) => {
      if (entry.state === 'delayed' && entry.dueMs === dueMs) states.release(entry)
    })
  }
}
