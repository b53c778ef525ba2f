// A worker: it asks its sources for as many jobs as it has free slots, and runs them.
//
// While no source has jobs waiting, each may fill all free slots, so that a new job needs no round
// trip. What then arrives in excess goes back. Otherwise the sources with waiting jobs take turns.

import { type Timer, withDeadline } from '@myelin/base'
import { warnOnce } from '@myelin/base/options'
import { progressBytesPerSecondMin } from '@myelin/base/progress'
import { Attempt, type AttemptOutcome, type AttemptParts } from './attempt.ts'
import { AttemptReports } from './attempt-reports.ts'
import type { Consumer, JobSource, Lease, LeasedAttempt } from './backend.ts'
import type { ChildWaits } from './child-waits.ts'
import { closed, jobError } from './errors.ts'
import { KeptRuns } from './kept-runs.ts'
import { announcementMs, farewellMs, firstVersion, reservationMs } from './limits.ts'
import { TreeSkipper } from './tree-skipper.ts'
import { FailureStreak } from './worker-choice.ts'

export interface WorkerParts extends Omit<AttemptParts, 'vacated' | 'ended' | 'kept' | 'reports'> {
  readonly waits: ChildWaits
  readonly number: number
  readonly version?: number | undefined
  readonly keepRunsMs: number
  ended(outcome: AttemptOutcome, durationMs: number): void
}

interface Share {
  wanted: number
  hasMore: boolean
  /** Whether it has held slots for a whole period without giving a job, and for how many it then sits out. */
  isIdle: boolean
  restPeriods: number
  /** Its `arrivingBytes` at the end of the last period. */
  arrivedBytes?: number
}

/** A source that holds slots in vain loses its turn for this many periods. */
const restPeriods = 10
const arrivingBytesMin = (progressBytesPerSecondMin * reservationMs) / 1000

export class QueueWorker implements Consumer {
  readonly queue: string
  readonly concurrency: number
  readonly number: number
  readonly version: number | undefined
  readonly #skipper: TreeSkipper | undefined
  readonly #parts: AttemptParts & Pick<WorkerParts, 'waits'>
  /** In the order of their turns. */
  readonly #shares = new Map<JobSource, Share>()
  readonly #attempts = new Set<Attempt>()
  readonly #returns = new Set<Promise<unknown>>()
  readonly #streak = new FailureStreak()
  readonly #farewell = new AbortController()
  /** Whether only the last reports are awaited. */
  #isLeaving = false
  #running = 0
  #isAllotting = false
  #watch: Timer | undefined
  #closing: Promise<void> | undefined
  #drained: (() => void) | undefined

  constructor(parts: WorkerParts) {
    this.queue = parts.queue
    this.concurrency = parts.concurrency
    this.number = parts.number
    this.version = parts.version
    this.#skipper = parts.skipsTime ? new TreeSkipper(parts.clock) : undefined
    this.#parts = {
      ...parts,
      kept: new KeptRuns(parts.clock, parts.keepRunsMs),
      vacated: () => {
        this.#running -= 1
        this.#allot()
        this.#checkDrained()
      },
      ended: (attempt, outcome, durationMs) => {
        this.#attempts.delete(attempt)
        if (outcome === 'done' || (attempt.hasProgressed && attempt.ending?.sleep))
          this.#streak.succeeded()
        if (outcome !== 'done' && attempt.ending?.outcome === 'failed')
          this.#streak.failed(attempt.id)
        if (attempt.isInTree) void this.#skipper?.follow(attempt.lease)
        if (outcome !== 'returned') parts.ended(outcome, durationMs)
        this.#checkDrained()
      },
    }
    parts.admission.watchers.add(this.#allot)
    parts.waits.watchers.add(this.#letChildRun)
  }

  get running(): number {
    return this.#running
  }

  /** The ids of the jobs whose handlers have not ended. */
  get jobs(): readonly string[] {
    return [...this.#attempts].filter(({ ending }) => ending === undefined).map(({ id }) => id)
  }

  /** The number of results that wait for an absent backend. */
  get keptResults(): number {
    return [...this.#attempts].filter((one) => one.isExpired && one.hasResult).length
  }

  get isFailing(): boolean {
    return this.#streak.standing === 'failing'
  }

  get sources(): Iterable<JobSource> {
    return this.#shares.keys()
  }

  /** Resolves when no lower version gets new jobs any more, as far as the backends can be reached. */
  async announced(): Promise<void> {
    if ((this.version ?? firstVersion) === firstVersion) return
    const all = Promise.all(Array.from(this.sources, ({ announced }) => announced))
    const terms = { clock: this.#parts.clock, timeoutMs: announcementMs, what: 'the keeper' }
    await withDeadline(all, terms).catch(() => {})
  }

  add(source: JobSource): void {
    this.#shares.set(source, { wanted: 0, hasMore: false, isIdle: false, restPeriods: 0 })
    this.#allot()
  }

  remove(source: JobSource): void {
    this.#shares.delete(source)
    this.#allot()
  }

  take(source: JobSource, lease: Lease): LeasedAttempt {
    const share = this.#shares.get(source)
    if (share !== undefined) {
      share.wanted = Math.max(0, share.wanted - 1)
      share.isIdle = false
    }
    this.#allot()
    if (this.#freeSlots <= 0 || this.#closing !== undefined) return this.#giveBack(lease)
    const attempt = new Attempt(lease, this.#parts)
    this.#running += 1
    this.#attempts.add(attempt)
    attempt.start()
    return attempt
  }

  hasMore(source: JobSource, hasMore: boolean): void {
    const share = this.#shares.get(source)
    if (share !== undefined) share.hasMore = hasMore
    this.#allot()
  }

  /**
   * Takes no more jobs, and gives back those that still run after `drainMs`. The last reports are awaited
   * while they move, unless the user has set the limit. A later call may shorten the wait.
   */
  close(drainMs: number, { isFixed = false } = {}): Promise<void> {
    const { clock } = this.#parts
    let timer = clock.setTimer(drainMs, () => {
      if (isFixed) timer = clock.setTimer(farewellMs, () => this.#farewell.abort())
      if (!isFixed && !this.#isLeaving && drainMs > 0) this.#warnOfCutOff(drainMs)
      if (isFixed || !this.#isLeaving) this.#drained?.()
    })
    this.#closing ??= this.#close()
    return this.#closing.finally(() => timer.cancel())
  }

  /** Closes at once, because the program that runs the handlers has died or hangs. Its attempts count as lost. */
  abandon(): Promise<void> {
    const reason = jobError('JOB_LOST', 'its worker was lost')
    for (const attempt of this.#attempts) attempt.interrupt('lost', reason)
    return this.close(0)
  }

  async #close(): Promise<void> {
    const drain = () =>
      new Promise<void>((resolve) => {
        this.#drained = resolve
        this.#checkDrained()
      })
    this.#watch?.cancel()
    this.#skipper?.close()
    this.#parts.kept.close()
    for (const source of this.#shares.keys()) source.drain()
    // A job that is on its way has to be returned, or it would count as lost with this worker.
    const arrived = Promise.all(Array.from(this.#shares.keys(), (source) => source.drained?.()))
    for (const attempt of this.#attempts) attempt.withdraw()
    this.#parts.admission.watchers.delete(this.#allot)
    await drain()
    const reason = jobError('JOB_CLOSED', 'its worker has stopped')
    for (const attempt of this.#attempts) attempt.interrupt('handover', reason)
    await this.#awaitReports(Promise.all([drain(), arrived.then(() => Promise.all(this.#returns))]))
    for (const source of [...this.#shares.keys()]) source.close()
    for (const attempt of this.#attempts) attempt.lose(closed('worker'))
    this.#parts.waits.watchers.delete(this.#letChildRun)
  }

  #warnOfCutOff(drainMs: number): void {
    const running = [...this.#attempts].find(({ ending }) => ending === undefined)
    if (running === undefined) return
    const message = `the job ${running.id} still ran ${drainMs / 1000} s after its worker began to close, so its running step or handler will run again; close with a higher drainMs`
    warnOnce('JOB_CUT_OFF', message)
  }

  /** Waits beyond `farewellMs` only while a far backend is connected. */
  async #awaitReports(reported: Promise<unknown>): Promise<void> {
    const { clock } = this.#parts
    const transits = () => [...this.sources].flatMap(({ transit }) => transit ?? [])
    const outageMs = (): number => Math.max(0, ...transits().map((one) => one.outageMs))
    const progress = (): number => transits().reduce((sum, { sentBytes }) => sum + sentBytes, 0)
    const terms = { clock, signal: this.#farewell.signal, what: 'the keeper' }
    const isLate = (work: Promise<unknown>): Promise<boolean> =>
      withDeadline(work, { ...terms, timeoutMs: farewellMs }).then(
        () => false,
        () => outageMs() > 0 && !terms.signal.aborted,
      )
    this.#isLeaving = true
    if (!(await isLate(reported))) return
    const moving = withDeadline(reported, { ...terms, timeoutMs: outageMs(), progress }).catch(
      () => {},
    )
    while (await isLate(moving));
    this.#farewell.abort()
  }

  /** A job that runs alone would keep the job that it waits for from starting. */
  readonly #letChildRun = (parent: string): void => {
    if (!this.#parts.admission.isExclusive) return
    for (const attempt of this.#attempts) if (attempt.id === parent) attempt.endIsolation()
  }

  /** An attempt that has only a failure to tell an absent backend is not worth the wait. */
  #checkDrained(): void {
    if (this.#drained === undefined) return
    for (const { isExpired, ending, hasResult } of this.#attempts)
      if (!isExpired || ending === undefined || hasResult) return
    this.#drained()
  }

  get #freeSlots(): number {
    return this.#parts.admission.isExclusive ? 0 : this.concurrency - this.#running
  }

  #giveBack(lease: Lease): LeasedAttempt {
    const { clock } = this.#parts
    const reports = new AttemptReports({ lease, clock, ending: () => {}, refused: () => {} })
    const returning: Promise<unknown> = reports
      .end({ outcome: 'returned' })
      .catch(() => {})
      .then(() => this.#returns.delete(returning))
    this.#returns.add(returning)
    return { hasResult: false, lose: (reason) => reports.stop(reason), expire: () => {} }
  }

  /** Once for all that has happened in this turn. */
  readonly #allot = (): void => {
    if (this.#isAllotting) return
    this.#isAllotting = true
    this.#parts.clock.defer(() => {
      this.#isAllotting = false
      if (this.#closing !== undefined) return
      this.#share(this.#freeSlots)
      for (const [source, { wanted }] of this.#shares) source.want(wanted)
    })
  }

  #share(free: number): void {
    const loaded = [...this.#shares].filter(([, one]) => one.hasMore && one.restPeriods === 0)
    let left = free
    for (const share of this.#shares.values()) {
      const isLoaded = share.hasMore && share.restPeriods === 0
      share.wanted = loaded.length === 0 ? free : isLoaded ? Math.min(share.wanted, left) : 0
      left -= share.wanted
    }
    for (const [at, [source, share]] of loaded.entries()) {
      if (left <= 0) break
      const more = Math.ceil(left / (loaded.length - at))
      share.wanted += more
      left -= more
      this.#shares.delete(source)
      this.#shares.set(source, share)
    }
    if (loaded.length > 0) this.#watchShares()
  }

  /** A keeper that hangs or lies must not keep the others from their turns. */
  #watchShares(): void {
    this.#watch ??= this.#parts.clock.setTimer(reservationMs, () => {
      this.#watch = undefined
      for (const [{ arrivingBytes = 0 }, share] of this.#shares) {
        // A job that finds its slot taken goes back, and its input would travel again.
        const isArriving = arrivingBytes - (share.arrivedBytes ?? 0) >= arrivingBytesMin
        share.arrivedBytes = arrivingBytes
        const holdsSlots = share.hasMore && share.wanted > 0 && !isArriving
        if (share.restPeriods > 0) share.restPeriods -= 1
        else if (holdsSlots && share.isIdle) share.restPeriods = restPeriods
        share.isIdle = holdsSlots
        if (share.restPeriods > 0) this.#watchShares()
      }
      this.#allot()
    })
  }
}
