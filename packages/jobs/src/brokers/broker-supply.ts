// The jobs that a broker has for one worker. It picks them when the broker says that some wait, and a few
// times a second in case that was missed.

import { type Random, sleep, type Timer } from '@myelin/base'
import { closed, lostLease } from '../errors.ts'
import { Holds, isPassing } from '../holds.ts'
import type { Report, Supply, Taker } from '../place.ts'
import type { Listening } from './broker.ts'
import { BrokerRun } from './broker-run.ts'
import { JobPicker, type PickerParts } from './job-picker.ts'
import type { Found } from './ledger.ts'
import * as limits from './limits.ts'
import type { Member, Patrol } from './patrol.ts'

export interface SupplyParts extends PickerParts {
  readonly leaseMs: number
  readonly random: Random
  readonly patrol: Patrol
}

export class BrokerSupply implements Supply, Member {
  shift = ''
  /** Resolves when it has closed, and has left the broker. */
  readonly left: Promise<void>
  readonly #parts: SupplyParts
  readonly #taker: Taker
  readonly #holds: Holds
  /** All attempts that have begun or may have, and those that are yet to go to the worker. */
  readonly #runs = new Set<BrokerRun>()
  readonly #beginning = new Map<BrokerRun, { isDoubted: boolean }>()
  /** Since when attempts count as lost. An old copy may have said so, so they are looked at once more. */
  readonly #lost = new Map<BrokerRun, number>()
  readonly #picker: JobPicker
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

  constructor(taker: Taker, parts: SupplyParts) {
    this.left = this.#leaving.promise
    this.#parts = parts
    this.#taker = taker
    this.#holds = new Holds(taker, this)
    this.#picker = new JobPicker(taker, parts, {
      shift: () => this.shift,
      begin: (found) => {
        const isReady = !this.#isClosed && this.#lease !== undefined
        if (isReady) void this.#begin(found)
        return isReady
      },
    })
    parts.patrol.members.add(this)
    parts.patrol.start()
    parts.ledger.link.resets.add(this.#reset)
    this.#beginShift()
  }

  get trouble(): string | undefined {
    return this.#parts.ledger.link.trouble ?? this.#picker.refusal
  }

  want(count: number): void {
    this.#wanted = count
    void this.#pump()
  }

  tick(names: readonly string[]): void {
    if (this.#hasNews || !names.includes(this.shift)) void this.#beat()
    this.#picker.learn(names).then(this.#wake, () => {})
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#parts.patrol.members.delete(this)
    this.#parts.ledger.link.resets.delete(this.#reset)
    this.#holds.loseAll(() => closed('worker'))
    for (const run of this.#runs) if (!this.#beginning.has(run)) this.#runs.delete(run)
    void this.#leave().then(this.#leaving.resolve, () => this.#leaving.resolve())
  }

  readonly #wake = (): void => {
    this.#mayHave = true
    void this.#pump()
  }

  readonly #reset = (): void => void this.#beat({ checks: true })

  #beginShift(): void {
    const { ledger, shifts, random } = this.#parts
    this.#endShift()
    this.shift = shifts.newName(this.#taker.queue, random)
    this.#listening = [
      ledger.link.broker.onWaiting(this.#taker.queue, this.#wake),
      ledger.link.broker.onRevoked(this.shift, (name) => {
        for (const run of this.#runs) if (run.name === name) this.#check(run)
      }),
    ]
    void this.#beat()
  }

  /** Others see that the shift is not connected, and take back its jobs. */
  #endShift(): void {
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
    const { ledger, shifts, patrol } = this.#parts
    const { clock } = ledger.link
    const endMs = clock.monotonicMs() + limits.courtesyMs
    const isBusy = () => this.#isPicking || this.#isBeating || this.#runs.size > 0
    while (isBusy() && clock.monotonicMs() < endMs) await sleep(clock, 5)
    this.#endShift()
    await patrol.bury(this.shift, await shifts.get(this.shift), 'its worker has stopped')
  }

  async #beat({ checks = false }: { readonly checks?: boolean } = {}): Promise<void> {
    if (checks) this.#checkAll()
    if (this.#isBeating || this.#isClosed) return
    const { self: agent, leaseMs, ledger, shifts } = this.#parts
    const { queue, number, concurrency } = this.#taker
    const { clock } = ledger.link
    const { shift } = this
    this.#isBeating = true
    this.#hasNews = false
    try {
      await ledger.link.use(() => Promise.all(this.#listening.map(({ ready }) => ready)))
      const [sentMs, untilMs] = [clock.monotonicMs(), clock.wallMs() + leaseMs]
      const card = { agent, queue, number, concurrency, running: this.#holds.size, untilMs }
      const begun = [...this.#lost.keys(), ...this.#runs].filter((run) => !this.#beginning.has(run))
      // Others find the jobs of a shift that has ended by its last card, so that must stay as it is.
      if (shift !== this.shift || this.#isClosed) this.#hasNews = true
      else await shifts.beat(shift, card, new Map(begun.map(({ name, fence }) => [name, fence])))
      if (shift === this.shift && !this.#isClosed)
        this.#renew(sentMs + leaseMs - clock.monotonicMs())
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
    this.#lease?.cancel()
    this.#lease = this.#parts.ledger.link.clock.setTimer(Math.max(0, leftMs), () => {
      if (this.#isClosed) return
      this.#beginShift()
      this.#next = undefined
    })
  }

  #checkAll(): void {
    for (const run of this.#runs) this.#check(run)
    const nowMs = this.#parts.ledger.link.clock.monotonicMs()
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
          if (loss === undefined) return
          this.#holds.revoke(run, loss)
          this.#forget(run)
        },
        () => {},
      )
  }

  #forget(run: BrokerRun, { isReported = false }: { readonly isReported?: boolean } = {}): void {
    if (!this.#runs.delete(run)) return
    this.#hasNews = true
    if (!isReported) this.#lost.set(run, this.#parts.ledger.link.clock.monotonicMs())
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
    const { ledger, self } = this.#parts
    // The job has come again while its first beginning has no answer.
    for (const other of this.#beginning.keys()) if (other.name === found.name) return
    const isOnShift = (): boolean => this.#runs.has(run)
    const run = new BrokerRun(found, { ledger, self, shift: this.shift, isOnShift })
    const beginning = { isDoubted: false }
    this.#runs.add(run)
    this.#beginning.set(run, beginning)
    const assignment = await run.begin()
    this.#beginning.delete(run)
    if (assignment === undefined || !isOnShift()) {
      this.#forget(run)
      return this.#wake()
    }
    const ended = (error: unknown): never => {
      if (!isPassing(error)) this.#forget(run)
      throw error
    }
    const report = async (_: unknown, given: Report) => {
      await run.report(given).catch(ended)
      if (given.outcome !== 'running') this.#forget(run, { isReported: true })
    }
    const stored = (_: unknown, index: number) => run.stored(index).catch(ended)
    this.#wanted -= 1
    this.#hasNews = true
    this.#holds.take(assignment, { from: assignment.submitter, stored, report })
    if (beginning.isDoubted) this.#check(run)
  }
}
