// The jobs that a broker has for one worker. It picks them when the broker says that some wait, and a few
// times a second in case that was missed.

import { type Random, sleep, type Timer } from '@myelin/base'
import type { Consumer, JobSource, Report } from '../backend.ts'
import { closed, lostLease } from '../errors.ts'
import { Holds, isPassing } from '../holds.ts'
import type { Hold } from '../rpc/calls.ts'
import { workerKey } from '../worker-choice.ts'
import type { Listening } from './broker.ts'
import { BrokerRun } from './broker-run.ts'
import { JobPicker, type PickerParts } from './job-picker.ts'
import * as limits from './limits.ts'
import type { Found } from './record-store.ts'
import type { Member, StalledJobChecker } from './stalled-job-checker.ts'
import type { RegistryView } from './worker-registry.ts'
import { WorkerStanding } from './worker-standing.ts'

export interface SourceParts extends PickerParts {
  readonly leaseMs: number
  readonly random: Random
  readonly checker: StalledJobChecker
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
  /** Since when attempts count as lost. An old copy may have said so, so they are looked at once more. */
  readonly #lost = new Map<BrokerRun, number>()
  readonly #picker: JobPicker
  readonly #standing: WorkerStanding
  readonly #leaving = Promise.withResolvers<void>()
  #listening: readonly Listening[] = []
  #lease: Timer | undefined
  #next: Timer | undefined
  #wanted = 0
  #mayHave = true
  #hasNews = false
  #isBeating = false
  #isPicking = false
  #isClosed = false

  constructor(consumer: Consumer, parts: SourceParts) {
    this.left = this.#leaving.promise
    this.#parts = parts
    this.#consumer = consumer
    this.#holds = new Holds(consumer, this)
    const { registry, records, random, self: agent } = parts
    const { queue, number } = consumer
    const registration = registry.newName(queue, random)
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
        const isReady = !this.#isClosed && this.#lease !== undefined && !this.#standing.isCooling
        if (isReady) void this.#begin(found)
        return isReady
      },
    })
    parts.checker.members.add(this)
    parts.checker.start()
    parts.records.link.resets.add(this.#reset)
    this.#register()
  }

  get trouble(): string | undefined {
    return this.#parts.records.link.trouble ?? this.#picker.refusal
  }

  want(count: number): void {
    this.#wanted = count
    void this.#pump()
  }

  drain(): void {
    this.#standing.isDraining = true
    this.#wanted = 0
  }

  tick(view: RegistryView): void {
    const isListed = view.names.includes(this.registration)
    if (isListed) this.#standing.publish(view).catch(() => {})
    if (this.#hasNews || !isListed) void this.#beat()
    this.#picker.learn(view).then(this.#wake, () => {})
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#parts.checker.members.delete(this)
    this.#parts.records.link.resets.delete(this.#reset)
    this.#holds.loseAll(() => closed('worker'))
    for (const run of this.#runs) if (!this.#beginning.has(run)) this.#runs.delete(run)
    void this.#leave().then(this.#leaving.resolve, () => this.#leaving.resolve())
  }

  readonly #wake = (): void => {
    this.#mayHave = true
    void this.#pump()
  }

  readonly #reset = (): void => void this.#beat({ checks: true })

  #register(): void {
    const { records } = this.#parts
    this.#listening = [
      records.link.broker.onWaiting(this.#consumer.queue, this.#wake),
      records.link.broker.onRevoked(this.registration, (name) => {
        for (const run of this.#runs) if (run.name === name) this.#check(run)
      }),
    ]
    void this.#beat()
  }

  /** Others see that the registration is not connected, and take back its jobs. */
  #unregister(): void {
    for (const listening of this.#listening) listening[Symbol.dispose]()
    this.#lease?.cancel()
    this.#next?.cancel()
    this.#lease = undefined
    this.#runs.clear()
    this.#lost.clear()
    this.#beginning.clear()
    this.#holds.loseAll(lostLease)
  }

  async #leave(): Promise<void> {
    const { records, registry, checker } = this.#parts
    const { clock } = records.link
    const endMs = clock.monotonicMs() + limits.courtesyMs
    const isBusy = () => this.#isPicking || this.#isBeating || this.#runs.size > 0
    while (isBusy() && clock.monotonicMs() < endMs) await sleep(clock, 5)
    this.#unregister()
    await checker.reclaim(this.registration, await registry.get(this.registration), {
      outcome: 'handover',
      reason: 'its worker has stopped',
    })
  }

  async #beat({ checks = false }: { readonly checks?: boolean } = {}): Promise<void> {
    if (checks) this.#checkAll()
    if (this.#isBeating || this.#isClosed) return
    const { self: agent, leaseMs, records, registry } = this.#parts
    const { queue, number, concurrency } = this.#consumer
    const { clock } = records.link
    const { registration } = this
    this.#isBeating = true
    this.#hasNews = false
    try {
      await records.link.use(() => Promise.all(this.#listening.map(({ ready }) => ready)))
      const [sentMs, untilMs] = [clock.monotonicMs(), clock.wallMs() + leaseMs]
      const heartbeat = { agent, queue, number, concurrency, running: this.#holds.size, untilMs }
      const begun = [...this.#lost.keys(), ...this.#runs].filter((run) => !this.#beginning.has(run))
      // Others find the jobs of a registration that has ended by its last heartbeat, so that must stay as it is.
      if (!this.#isClosed)
        await registry.beat(
          registration,
          heartbeat,
          new Map(begun.map(({ name, fence }) => [name, fence])),
        )
      if (!this.#isClosed) this.#renew(sentMs + leaseMs - clock.monotonicMs())
    } catch {
      this.#hasNews = true
    }
    this.#isBeating = false
    if (this.#isClosed) return
    const pauseMs = Math.min(leaseMs / 3, limits.beatMsMax)
    this.#next ??= clock.setTimer(pauseMs, () => {
      this.#next = undefined
      void this.#beat({ checks: true })
    })
    void this.#pump()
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
      this.#hasNews = true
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
    this.#hasNews = true
    if (!isReported) this.#lost.set(run, this.#parts.records.link.clock.monotonicMs())
  }

  async #pump(): Promise<void> {
    if (this.#isPicking) return
    this.#isPicking = true
    try {
      const room = () => (this.#isClosed ? 0 : this.#wanted - this.#beginning.size)
      while (this.#mayHave && this.#lease !== undefined && room() > 0) {
        this.#mayHave = false
        if (await this.#picker.pick(Math.min(room(), limits.pickedMax))) this.#mayHave = true
      }
    } catch {
      // What was picked comes again, and the next tick asks for it.
    } finally {
      this.#isPicking = false
    }
  }

  async #begin(found: Found): Promise<void> {
    const { records, self } = this.#parts
    // The job has come again while its first beginning has no answer.
    for (const other of this.#beginning.keys()) if (other.name === found.name) return
    // A new attempt would fence off the result that this worker is about to report.
    for (const other of found.record.entry.attempt > 0 ? this.#runs : [])
      if (other.name === found.name && this.#holds.hasResult(other)) return
    const isRegistered = (): boolean => this.#runs.has(run)
    const run = new BrokerRun(found, {
      records,
      self,
      registration: this.registration,
      standing: this.#standing,
      isRegistered,
    })
    const beginning = { isDoubted: false }
    this.#runs.add(run)
    this.#beginning.set(run, beginning)
    const assignment = await run.begin()
    this.#beginning.delete(run)
    if (assignment === undefined || !isRegistered()) {
      this.#forget(run)
      return this.#wake()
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
    this.#hasNews = true
    this.#holds.take(assignment, { from: assignment.submitter, stored, report })
    if (beginning.isDoubted) this.#check(run)
  }
}
