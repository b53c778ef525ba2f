// One worker at a broker: its registration, its lease and its attempts.

import { type Random, sleep, type Timer } from '@myelin/base'
import type { Consumer, JobSource, Report, Transit } from '../backend.ts'
import { closed, lostLease } from '../errors.ts'
import { Holds, isPassing } from '../holds.ts'
import { submittedMs } from '../job-rules.ts'
import { skipTreeTime } from '../keeper/tree-time.ts'
import type { Hold } from '../rpc/records.ts'
import { workerKey } from '../worker-choice.ts'
import type { Listening, OfferTerms } from './broker.ts'
import { checkChild } from './broker-family.ts'
import { BrokerRun } from './broker-run.ts'
import type { JobNews } from './job-news.ts'
import { JobPicker, type PickerParts } from './job-picker.ts'
import * as limits from './limits.ts'
import type { Maintenance, Member } from './maintenance.ts'
import { PickLoop } from './pick-loop.ts'
import type { Found } from './record-store.ts'
import { runServices, treeStore, waking } from './run-services.ts'
import type { RegistryView } from './worker-registry.ts'
import { WorkerStanding } from './worker-standing.ts'

export interface SourceParts extends PickerParts {
  readonly leaseMs: number
  readonly random: Random
  readonly maintenance: Maintenance
  readonly news: JobNews
  sign(leaf: Uint8Array): Promise<Uint8Array>
}

export class BrokerSource implements JobSource, Member {
  readonly registration: string
  /** Resolves when it has closed, and has left the broker. */
  readonly left: Promise<void>
  readonly #parts: SourceParts
  readonly #consumer: Consumer
  readonly #holds: Holds
  /** All attempts that have begun or may have, and those that are yet to go to the worker. */
  readonly #runs = new Set<BrokerRun>()
  readonly #beginning = new Map<BrokerRun, { isDoubted: boolean }>()
  /** Offered jobs that are being begun, by name. */
  readonly #offers = new Map<string, Promise<boolean>>()
  /** Since when attempts count as lost. An old copy may have said so, so they are looked at once more. */
  readonly #lost = new Map<BrokerRun, number>()
  readonly #picker: JobPicker
  readonly #loop: PickLoop
  readonly #standing: WorkerStanding
  readonly #announcing = Promise.withResolvers<void>()
  readonly #leaving = Promise.withResolvers<void>()
  #listening: readonly Listening[] = []
  #lease: Timer | undefined
  #next: Timer | undefined
  #wanted = 0
  /** The attempts that the last heartbeat has named. Undefined if one is overdue. */
  #stored: string | undefined
  #isBeating = false
  #isClosed = false

  constructor(consumer: Consumer, parts: SourceParts) {
    this.left = this.#leaving.promise
    this.#parts = parts
    this.#consumer = consumer
    this.#holds = new Holds(consumer, this)
    const { registry, records, random, self: agent } = parts
    const { queue, number } = consumer
    const registration = registry.newName(consumer, random)
    this.registration = registration
    this.#standing = new WorkerStanding({
      queue,
      registration,
      key: workerKey({ agent, number }),
      clock: records.link.clock,
      registry,
    })
    this.#picker = new JobPicker(consumer, parts, {
      registration,
      standing: this.#standing,
      begin: (found) => {
        const isReady = this.#isReady
        if (isReady) void this.#beginPicked(found)
        return isReady
      },
      beginOffered: (found, terms) => {
        const isReady = this.#isReady
        if (isReady) void this.#beginOffered(found, terms)
        return isReady
      },
    })
    this.#loop = new PickLoop({
      queue,
      registration,
      link: records.link,
      picker: this.#picker,
      room: () =>
        this.#isClosed || this.#lease === undefined || this.#isRevoked
          ? 0
          : this.#wanted - this.#beginning.size,
      staggerMs: () => parts.maintenance.staggerMs(registry.inQueueOf(registration)),
    })
    parts.maintenance.members.add(this)
    parts.records.link.resets.add(this.#reset)
    this.#register()
  }

  get announced(): Promise<void> {
    return this.#announcing.promise
  }

  get trouble(): string | undefined {
    return this.#parts.records.link.trouble ?? this.#picker.refusal
  }

  get activeMs(): number {
    return this.#loop.activeMs
  }

  get transit(): Transit {
    return this.#parts.records.link.transit
  }

  want(count: number): void {
    this.#wanted = count
    void this.#loop.run()
  }

  drain(): void {
    this.#standing.isDraining = true
    this.want(0)
  }

  tick(view: RegistryView, isPoll: boolean): void {
    const isListed = view.names.includes(this.registration)
    if (this.#isRevoked) return void (isListed && this.#withdraw())
    if (isListed) this.#standing.publish(view).catch(() => {})
    if (this.#stored !== this.#summary() || !isListed) void this.#beat()
    this.#loop.tick(view, isPoll)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#parts.maintenance.members.delete(this)
    this.#parts.records.link.resets.delete(this.#reset)
    this.#holds.loseAll(() => closed('worker'))
    for (const run of this.#runs) if (!this.#beginning.has(run)) this.#runs.delete(run)
    void this.#leave().then(this.#leaving.resolve, () => this.#leaving.resolve())
  }

  get #isRevoked(): boolean {
    return this.#parts.exchange.isRevoked(this.#parts.self)
  }

  get #isReady(): boolean {
    const hasLease = !this.#isClosed && this.#lease !== undefined
    return hasLease && !this.#standing.isCooling && !this.#isRevoked
  }

  /** Others would refuse its results, so it leaves until its agent has a new certificate. */
  #withdraw(): void {
    if (this.#lease !== undefined)
      this.#parts.logger.log('warn', 'job-worker-revoked', { queue: this.#consumer.queue })
    this.#dropAttempts()
    void this.#loop.run()
    this.#handOver('the certificate of its worker was revoked').catch(() => {})
  }

  readonly #reset = (): void => void this.#beat({ checks: true })

  #register(): void {
    const { records } = this.#parts
    this.#listening = [
      this.#loop.feed,
      records.link.broker.onRevoked(this.registration, (name) => {
        for (const run of this.#runs) if (run.name === name) this.#check(run)
      }),
    ]
    void this.#beat()
  }

  #dropAttempts(): void {
    this.#lease?.cancel()
    this.#next?.cancel()
    this.#next = undefined
    this.#stored = undefined
    this.#lease = undefined
    this.#runs.clear()
    this.#lost.clear()
    this.#beginning.clear()
    this.#holds.loseAll(lostLease)
  }

  async #leave(): Promise<void> {
    const { clock } = this.#parts.records.link
    const endMs = clock.monotonicMs() + limits.courtesyMs
    const isBusy = () => this.#loop.isPicking || this.#isBeating || this.#runs.size > 0
    while (isBusy() && clock.monotonicMs() < endMs) await sleep(clock, 5)
    // If the handover fails, others see that the registration is not connected, and take back its jobs.
    for (const listening of this.#listening) listening[Symbol.dispose]()
    this.#dropAttempts()
    await this.#handOver('its worker has stopped')
  }

  async #handOver(reason: string): Promise<void> {
    const { registry, maintenance } = this.#parts
    for (const registration of await registry.get([this.registration]))
      await maintenance.checker.reclaim(registration, { outcome: 'handover', reason })
  }

  async #beat({ checks = false }: { readonly checks?: boolean } = {}): Promise<void> {
    if (checks) this.#checkAll()
    if (this.#isBeating || this.#isClosed || this.#isRevoked) return
    const { self: agent, leaseMs, records, registry } = this.#parts
    const { queue, number, concurrency } = this.#consumer
    const { clock } = records.link
    const { registration } = this
    this.#isBeating = true
    try {
      await records.link.use(() => Promise.all(this.#listening.map(({ ready }) => ready)))
      const [sentMs, untilMs] = [clock.monotonicMs(), clock.wallMs() + leaseMs]
      const heartbeat = { agent, queue, number, concurrency, running: this.#holds.size, untilMs }
      this.#stored = this.#summary()
      // Others find the jobs of a registration that has ended by its last heartbeat, so that must stay as it is.
      if (!this.#isClosed) await registry.beat(registration, heartbeat, this.#held())
      if (!this.#isClosed) this.#renew(sentMs + leaseMs - clock.monotonicMs())
    } catch {
      this.#stored = undefined
    }
    this.#isBeating = false
    this.#announcing.resolve()
    if (this.#isClosed) return
    const pauseMs = Math.min(leaseMs / 3, limits.beatMsMax)
    this.#next ??= clock.setTimer(pauseMs, () => {
      this.#next = undefined
      void this.#beat({ checks: true })
    })
    void this.#loop.run()
  }

  #held(): ReadonlyMap<string, number> {
    const begun = [...this.#lost.keys(), ...this.#runs].filter((run) => !this.#beginning.has(run))
    return new Map(begun.map(({ name, fence }) => [name, fence]))
  }

  #summary(): string {
    return `${this.#holds.size} ${[...this.#held()]}`
  }

  #renew(leftMs: number): void {
    const { clock } = this.#parts.records.link
    const dropped = ({ id, fence }: Hold) => {
      for (const run of this.#runs) if (run.id === id && run.fence === fence) this.#forget(run)
    }
    this.#lease?.cancel()
    this.#holds.renew()
    this.#lease = clock.setTimer(Math.max(0, leftMs), () => {
      this.#lease = undefined
      this.#stored = undefined
      this.#holds.expire({ clock, isDurable: true, dropped })
    })
  }

  #checkAll(): void {
    for (const run of this.#runs) this.#check(run)
    const nowMs = this.#parts.records.link.clock.monotonicMs()
    for (const [run, sinceMs] of this.#lost)
      if (nowMs - sinceMs > limits.staleMs)
        run.abandon().then(
          () => this.#lost.delete(run),
          () => {},
        )
  }

  #check(run: BrokerRun): void {
    const beginning = this.#beginning.get(run)
    if (beginning !== undefined) beginning.isDoubted = true
    else
      run.loss().then(
        (loss) => {
          // Only its report can tell whether a result still counts.
          if (loss === undefined || this.#holds.hasResult(run)) return
          this.#holds.revoke(run, loss)
          this.#forget(run)
        },
        () => {},
      )
  }

  #forget(run: BrokerRun, { isReported = false }: { readonly isReported?: boolean } = {}): void {
    if (!this.#runs.delete(run)) return
    if (!isReported && run.fence > 0)
      this.#lost.set(run, this.#parts.records.link.clock.monotonicMs())
  }

  /** Picks go on meanwhile, or each job behind this one would wait for another round trip. */
  async #beginOffered(found: Found, terms: OfferTerms): Promise<void> {
    const beginning = this.#begin(found, terms)
    this.#offers.set(found.name, beginning)
    const hasBegun = await beginning
    this.#offers.delete(found.name)
    if (!hasBegun) this.#loop.look({ isThorough: false })
  }

  /** A pick can bring an offered job before its refusal is known. */
  async #beginPicked(found: Found): Promise<void> {
    const offer = this.#offers.get(found.name)
    if (offer === undefined || (!(await offer) && this.#isReady)) await this.#begin(found)
  }

  /** Resolves with whether the attempt has gone to the worker. */
  async #begin(found: Found, offer?: OfferTerms): Promise<boolean> {
    const { records, self, sign, exchange, rights } = this.#parts
    // The job has come again while its first beginning has no answer.
    for (const other of this.#beginning.keys()) if (other.name === found.name) return false
    // A new attempt would fence off the result that this worker is about to report.
    for (const other of found.record.entry.attempt > 0 ? this.#runs : [])
      if (other.name === found.name && this.#holds.hasResult(other)) return false
    const isRegistered = (): boolean => this.#runs.has(run)
    const run = new BrokerRun(found, {
      records,
      self,
      registration: this.registration,
      standing: this.#standing,
      isRegistered,
      sign,
    })
    const beginning = { isDoubted: false }
    this.#runs.add(run)
    this.#beginning.set(run, beginning)
    const assignment = await run.begin(offer)
    this.#beginning.delete(run)
    if (assignment === undefined || !isRegistered()) {
      this.#forget(run)
      void this.#loop.run()
      return false
    }
    const ended = (error: unknown): never => {
      if (!isPassing(error)) this.#forget(run)
      throw error
    }
    const report = async (_: unknown, given: Report) => {
      await run.report(given, { hasResult: this.#holds.hasResult(run) }).catch(ended)
      if (given.outcome !== 'running') this.#forget(run, { isReported: true })
    }
    const stored = (_: unknown, index: number) => run.stored(index).catch(ended)
    this.#wanted -= 1
    this.#loop.activeMs = records.link.clock.monotonicMs()
    this.#holds.take(assignment, {
      from: run.from ?? assignment.submitter,
      stored,
      report,
      entries: (_, index) => run.entries(index).catch(ended),
      services: () => runServices(run, this.#parts),
      wake: waking(records),
      skipTree: (id) => skipTreeTime(treeStore(records), id),
      checkChild: (child) =>
        checkChild(found.record.entry, child, (agent, atMs) =>
          rights.allows({ agent, right: 'work', queue: child.queue, atMs }, assignment.submitter),
        ),
      admits: (agent, isAllowed) => exchange.admits(agent, isAllowed),
      standingOf: async (_, agent) => {
        const { queue } = this.#consumer
        const deed = { agent, right: 'approve', queue, atMs: submittedMs(run.id) } as const
        return (await rights.allows(deed, assignment.submitter)) ? 'manager' : 'unknown'
      },
    })
    if (beginning.isDoubted) this.#check(run)
    return true
  }
}
