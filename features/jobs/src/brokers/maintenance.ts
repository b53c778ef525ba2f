// When an agent does its share of what a keeper would do by itself. It acts on notifications, and polls
// rarely, so that an idle fleet costs its broker little.

import { backoffMs, type Random, type Timer } from '@myelin/base'
import type { Listening } from './broker.ts'
import type { BrokerLink } from './broker-link.ts'
import type { CredentialExchange } from './credential-exchange.ts'
import { DueJobSweeper } from './due-job-sweeper.ts'
import { pollMs, probeMs, settleMs, tickMs } from './limits.ts'
import type { PeerLists } from './peer-lists.ts'
import type { RecordStore } from './record-store.ts'
import { type Ring, StalledJobChecker } from './stalled-job-checker.ts'
import { type RegistryView, registryChanged, type WorkerRegistry } from './worker-registry.ts'

/** A worker of this agent. */
export interface Member {
  readonly registration: string
  /** When it has last heard of a job in its queue, by the monotonic clock. */
  readonly activeMs: number
  /** Called a few times a second. In a poll, the view is new, and jobs may have come unannounced. */
  tick(view: RegistryView, isPoll: boolean): void
}

export interface MaintenanceParts {
  readonly records: RecordStore
  readonly registry: WorkerRegistry
  readonly exchange: CredentialExchange
  readonly lists: PeerLists
  readonly random: Random
  /** Whether this agent waits for a job. */
  isWaiting(): boolean
}

export class Maintenance {
  readonly members: Set<Member> = new Set()
  readonly checker: StalledJobChecker
  readonly sweeper: DueJobSweeper
  readonly #parts: MaintenanceParts
  readonly #link: BrokerLink
  readonly #announcements: Listening
  /** Members whose neighbours may have taken jobs since their heartbeats were read. */
  readonly #active = new WeakSet<Member>()
  #timer: Timer | undefined
  #polledMs = Number.NEGATIVE_INFINITY
  #probedMs = Number.NEGATIVE_INFINITY

  constructor(parts: MaintenanceParts) {
    const { records, registry } = parts
    this.#parts = parts
    this.#link = records.link
    this.checker = new StalledJobChecker(records, registry)
    this.sweeper = new DueJobSweeper(records, () => this.staggerMs(registry.last.names))
    this.#link.resets.add(() => registry.invalidate())
    this.#announcements = this.#link.broker.onAnnounced((text) => {
      if (text === registryChanged) registry.invalidate()
      this.sweeper.heard(text)
      parts.exchange.heard(text)
      parts.lists.heard(text)
    })
    this.#schedule()
  }

  /** A random delay, with which the first of these workers acts after about a tick. */
  staggerMs(names: readonly string[]): number {
    const own = this.members.values().filter(({ registration }) => names.includes(registration))
    const firstMs = (tickMs * Math.max(1, names.length)) / Math.max(1, own.toArray().length)
    return backoffMs(1, this.#parts.random, { firstMs })
  }

  stop(): void {
    this.#timer?.cancel()
    this.sweeper.stop()
  }

  #schedule(): void {
    if (this.#link.isClosed) return
    this.#timer = this.#link.clock.setTimer(tickMs, async () => {
      await this.#tick().catch(() => {
        // The link remembers what has failed, and the next tick polls.
        this.checker.forgetAbsent()
        this.#parts.registry.invalidate()
      })
      this.#schedule()
    })
  }

  async #tick(): Promise<void> {
    const { registry } = this.#parts
    const nowMs = this.#link.clock.monotonicMs()
    const times = [registry.changedMs, registry.changedMs + settleMs, this.#polledMs + pollMs]
    const isPoll =
      this.#link.trouble !== undefined ||
      times.some((atMs) => this.#polledMs <= atMs && atMs <= nowMs)
    // Those who need it wait for it, and see its failure.
    this.#parts.exchange.sync().catch(() => {})
    this.#parts.lists.sync().catch(() => {})
    if (isPoll) return await this.#poll(nowMs)
    // This sends nothing, and fails when there is no connection.
    await this.#announcements.ready
    for (const member of this.members) member.tick(registry.last, false)
    await this.checker.checkAbsent(registry.last.names)
    if (nowMs - this.#probedMs >= probeMs) await this.#probe(nowMs)
  }

  async #poll(nowMs: number): Promise<void> {
    const { registry } = this.#parts
    this.#polledMs = nowMs
    this.#probedMs = nowMs
    await this.#announcements.ready.catch((error) => this.#link.use(() => Promise.reject(error)))
    const view = await registry.view()
    this.sweeper.sweepAt(0)
    for (const member of this.members) member.tick(view, true)
    await this.checker.checkAbsent(view.names)
    const rings = [...this.members].flatMap((member) => [
      this.#queueRing(member),
      this.#ring(view.names, member.registration),
    ])
    await this.checker.check(rings.length > 0 ? rings : [this.#randomRing()])
    await registry.clearStaleFlags(view)
  }

  /** Only queues with jobs are watched between polls. One that falls silent is checked once more. */
  async #probe(nowMs: number): Promise<void> {
    const [busy, silent]: [Ring[], Ring[]] = [[], []]
    this.#probedMs = nowMs
    for (const member of this.members) {
      const ring = this.#queueRing(member)
      const isActive = nowMs - member.activeMs < 2 * probeMs
      if (isActive) this.#active.add(member)
      if (!isActive && this.#active.delete(member)) silent.push(ring)
      else if (isActive || this.checker.isBusy(ring)) busy.push(ring)
    }
    if (this.#parts.isWaiting()) busy.push(this.#randomRing())
    await Promise.all([this.checker.check(silent), this.checker.probe(busy)])
  }

  #queueRing({ registration }: Member): Ring {
    return this.#ring(this.#parts.registry.inQueueOf(registration), registration)
  }

  #randomRing(): Ring {
    const { names } = this.#parts.registry.last
    const [byte = 0] = this.#parts.random.fill(new Uint8Array(1))
    return this.#ring(names, names[Math.floor((byte / 256) * names.length)] ?? '')
  }

  #ring(names: readonly string[], start: string): Ring {
    const own = new Set(this.members.values().map(({ registration }) => registration))
    const others = names.filter((name) => !own.has(name))
    return [...others.filter((name) => name > start), ...others.filter((name) => name <= start)]
  }
}
