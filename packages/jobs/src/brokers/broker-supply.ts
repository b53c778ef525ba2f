// The jobs that a broker has for one worker. It picks them when the broker says that some wait, and a few
// times a second in case that was missed.

import { type Logger, type Random, sleep, type Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { closed, lostLease } from '../errors.ts'
import { Holds, isPassing } from '../holds.ts'
import { queuesMax } from '../limits.ts'
import type { Report, Supply, Taker } from '../place.ts'
import type { Listening, Stored } from './broker.ts'
import { BrokerRun } from './broker-run.ts'
import type { Found, Ledger } from './ledger.ts'
import * as limits from './limits.ts'
import type { Member, Patrol } from './patrol.ts'
import type { Shifts } from './shifts.ts'

export interface SupplyParts {
  readonly self: AgentId
  readonly leaseMs: number
  readonly random: Random
  readonly logger: Logger
  readonly ledger: Ledger
  readonly shifts: Shifts
  readonly patrol: Patrol
  /** Whether the rules of this agent let its workers run the jobs of that one. */
  mayGive(submitter: AgentId, queue: string): boolean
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
  readonly #shunned = new Set<AgentId>()
  readonly #leaving = Promise.withResolvers<void>()
  #listening: readonly Listening[] = []
  #lease: Timer | undefined
  #next: Timer | undefined
  #lanes: { readonly others: string; readonly own: string } | undefined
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
    parts.patrol.members.add(this)
    parts.patrol.start()
    parts.ledger.link.resets.add(this.#reset)
    this.#beginShift()
  }

  get trouble(): string | undefined {
    const [shunned] = this.#shunned
    const refusal = shunned && `no role of ${shunned} allows it to receive "job-work"`
    return this.#parts.ledger.link.trouble ?? refusal
  }

  want(count: number): void {
    this.#wanted = count
    void this.#pump()
  }

  tick(names: readonly string[]): void {
    if (this.#hasNews || !names.includes(this.shift)) void this.#beat()
    this.#learn(names).then(this.#wake, () => {})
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
      await shifts.beat(shift, card, new Map(begun.map(({ name, fence }) => [name, fence])))
      if (shift === this.shift) this.#renew(sentMs + leaseMs - clock.monotonicMs())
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

  async #learn(names: readonly string[]): Promise<string> {
    const { self: agent, shifts } = this.#parts
    const { queue, number } = this.#taker
    const others = shifts.among(names, queue).filter((name) => name !== this.shift)
    if (this.#lanes?.others !== others.join())
      this.#lanes = { others: others.join(), own: await shifts.lanesOf({ agent, number }, others) }
    return this.#lanes.own
  }

  async #pump(): Promise<void> {
    if (this.#isPicking) return
    this.#isPicking = true
    try {
      const room = () => (this.#isClosed ? 0 : this.#wanted - this.#beginning.size)
      while (this.#mayHave && this.#lease !== undefined && room() > 0) {
        this.#mayHave = false
        if (await this.#pick(Math.min(room(), limits.pickedMax))) this.#mayHave = true
      }
    } catch {
      // What was picked comes again, and the next tick asks for it.
    } finally {
      this.#isPicking = false
    }
  }

  /** Resolves with true if more may wait. */
  async #pick(count: number): Promise<boolean> {
    const { ledger, shifts, mayGive } = this.#parts
    const { queue } = this.#taker
    for (const agent of this.#shunned) if (mayGive(agent, queue)) this.#shunned.delete(agent)
    const shunned = Array.from(this.#shunned, (agent) => ledger.sourceOf(agent))
    let lanes = this.#lanes?.own ?? (await this.#learn(await shifts.names()))
    const wish = { queue, count, lanes, shunned }
    const { jobs, hasMore } = await ledger.link.use((broker) => broker.pick(wish))
    const found = await Promise.all(jobs.map((stored) => ledger.openOrShelve(stored)))
    // A worker that has just come owns some of the lanes.
    if (found.some((one) => one?.record.entry.lane)) lanes = await this.#learn(await shifts.names())
    await Promise.all(found.map((one) => one && this.#consider(one, lanes)))
    return hasMore
  }

  async #consider(found: Found, lanes: string): Promise<unknown> {
    const { ledger, mayGive, logger } = this.#parts
    const { state, fence, queue, lane, submitter } = found.record.entry
    if (state === 'running')
      return await ledger.change(found, ({ book, entry }) => {
        if (entry.state === 'running' && entry.fence === fence)
          book.fail(entry, 'stopped', 'its worker was lost')
      })
    if (state !== 'waiting' || queue !== this.#taker.queue)
      return await this.#putBack(found, limits.damagedMs)
    if (!mayGive(submitter, queue)) {
      const isKnown = this.#shunned.has(submitter)
      if (isKnown || this.#shunned.size >= queuesMax) return await this.#putBack(found, limits.tickMs)
      logger.log('warn', 'job-submitter-refused', { queue, submitter })
      this.#shunned.add(submitter)
      return await this.#putBack(found, 0)
    }
    if (lanes[lane] !== '1' || this.#isClosed || this.#lease === undefined)
      return await this.#putBack(found, 0)
    return void this.#begin(found)
  }

  #putBack({ name }: Stored, delayMs: number): Promise<void> {
    return this.#parts.ledger.link.use((broker) => broker.putBack(name, delayMs))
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
