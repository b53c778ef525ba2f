// Who runs which job of a keeper. It gives waiting jobs to workers with room, and takes back those whose
// worker is gone or late. A worker learns of a lease and of its end only when that is durable,
// except as early-leases.ts describes.

import type { Clock, Timer } from '@myelin/base'
import { progressBytesPerSecondMin, setProgressTimer } from '@myelin/base/progress'
import type { AgentId } from '@myelin/identity'
import { timeLimitText } from '../attempt.ts'
import { type Failure, historyOf, isAtLastFailure } from '../attempt-rules.ts'
import type { Outcome } from '../backend.ts'
import { cancelledJob, type JobError, lostLease } from '../errors.ts'
import {
  dealAgainMs,
  departureMs,
  lossGraceMs,
  rpcBytesMax,
  startGraceMs,
  transitBytes,
} from '../limits.ts'
import { allowance, renewalMs, withStarts } from '../rate-window.ts'
import type { Hold } from '../rpc/records.ts'
import { Dispatcher, RegisteredWorker, type WorkerLink } from './dispatcher.ts'
import type { JobEntry } from './job-entry.ts'
import type { Blame, JobStates } from './job-states.ts'
import type { ReopeningStore } from './reopening-store.ts'

export interface LeasesParts {
  readonly self: AgentId
  readonly clock: Clock
  store(): ReopeningStore
  /** Whether the jobs of this submitter must not run any more. */
  isRemoved(submitter: AgentId): boolean
  /** Whether a restore holds the jobs back, because some may have been cancelled since the backup. */
  isHeld?(): boolean
}

/** What a worker can do at its keeper. */
export interface Registration {
  limit(count: number): void
  drain(): void
  close(loss: Loss): void
}

export interface Loss {
  readonly reason: string
  /** How long the jobs wait, in case the worker connects again. */
  readonly graceMs: number
  /** Whether the keeper itself was away. */
  readonly isExcused?: boolean
}

export const workerLost: Loss = { reason: 'its worker was lost', graceMs: lossGraceMs }
export const keeperWasAway: Loss = { ...workerLost, graceMs: startGraceMs, isExcused: true }

/** A report that was made in time may have waited for this keeper. A worker that stays away is lost before this. */
const lateReportMs = startGraceMs + lossGraceMs

interface Run extends Hold {
  worker: RegisteredWorker | undefined
  /** Takes the job back. */
  timer: Timer | undefined
  /** That of the time limit. It runs on whether or not a worker holds the job. */
  limit: Timer | undefined
  /** The traffic of its worker when that got the job. */
  startBytes?: number
}

export class Leases {
  readonly dispatchers = new Map<string, Dispatcher>()
  readonly #parts: LeasesParts
  readonly #runs = new Map<string, Run>()
  /** Runs that the store has ended. If that does not become durable, they go on. */
  readonly #ending = new Set<Run>()
  readonly #due = new Set<string>()
  #restartMs = Number.NEGATIVE_INFINITY
  /** How long after a restart workers may still be missing. */
  #settlingMs = startGraceMs
  readonly #dealTimers = new Map<string, Timer>()

  constructor(parts: LeasesParts) {
    this.#parts = parts
  }

  /** Makes the leases agree with a store that has just been opened. */
  load(states: JobStates, { isStart }: { readonly isStart: boolean }): void {
    if (isStart && states.rows.tallies.names.length > 0)
      this.#restartMs = this.#parts.clock.monotonicMs()
    const known = [...this.#ending, ...this.#runs.values()]
    for (const run of known) this.#drop(run)
    this.#ending.clear()
    this.#runs.clear()
    const workers = new Map(known.map(({ id, fence, worker }) => [`${id} ${fence}`, worker]))
    for (const entry of states.running) {
      const run = this.#add(entry, lateReportMs)
      const worker = workers.get(`${run.id} ${run.fence}`)
      workers.delete(`${run.id} ${run.fence}`)
      const atStart =
        entry.worker === this.#parts.self ? { ...workerLost, graceMs: 0 } : keeperWasAway
      if (worker !== undefined && this.#isRegistered(worker)) this.#hold(run, worker)
      else this.#takeBack(run, isStart ? atStart : workerLost)
    }
    for (const run of known)
      if (workers.has(`${run.id} ${run.fence}`))
        run.worker?.link.revoke(run, this.#reasonFor(run, states))
    for (const queue of this.dispatchers.keys()) this.wake(queue)
  }

  /** `holds` are the attempts that the worker still runs. Those that are no longer its own are revoked. */
  serve(link: WorkerLink, holds: readonly Hold[]): Registration {
    const worker = new RegisteredWorker(link)
    const dispatcher = this.dispatchers.get(link.queue) ?? new Dispatcher(this.#parts.clock)
    const restore = (states: JobStates) => {
      for (const hold of holds) {
        const entry = states.find(hold.id)
        const isOwn =
          entry?.worker === link.agent && entry.queue === link.queue && entry.fence === hold.fence
        const isBack =
          isOwn && this.#parts.isHeld?.() !== true && states.reinstate(hold, link.agent)
        const run = isBack ? this.#add(entry, lateReportMs) : this.#runs.get(hold.id)
        if (isOwn && run !== undefined) this.#hold(run, worker)
        else link.revoke(hold, isOwn ? this.#reasonFor(hold, states) : lostLease(hold.id))
      }
    }
    if (holds.length > 0) this.#parts.store().use(restore)
    this.dispatchers.set(link.queue, dispatcher)
    dispatcher.add(worker)
    this.wake(link.queue)
    return {
      limit: (count) => {
        worker.limit = count
        this.wake(link.queue)
      },
      drain: () => {
        worker.isDraining = true
        this.wake(link.queue)
      },
      close: (loss) => {
        if (!this.#isRegistered(worker)) return
        dispatcher.remove(worker)
        // The next worker to connect would pass for the replacement of this one.
        if (this.#isSettling) this.#settlingMs = departureMs
        if (dispatcher.workers.size === 0) this.dispatchers.delete(link.queue)
        for (const id of [...worker.jobs]) this.#takeBack(this.#runs.get(id) as Run, loss)
        this.wake(link.queue)
      },
    }
  }

  /** Notes how a worker has done with a job. Call it before the job leaves the state `running`. */
  assess(id: string, outcome: Outcome): Blame {
    const worker = this.#runs.get(id)?.worker
    if (outcome === 'done') worker?.streak.succeeded()
    if (outcome !== 'failed' || worker === undefined) return { worker: worker?.key }
    worker.streak.failed(id)
    const others = this.dispatchers.get(worker.link.queue)?.candidates() ?? []
    const isExcused = worker.streak.blame(others, this.#parts.clock.monotonicMs())
    return { worker: worker.key, isExcused }
  }

  /** Call this when a running job has left that state. */
  ended(entry: JobEntry, { isReported }: { readonly isReported: boolean }): void {
    const run = this.#runs.get(entry.id)
    if (run === undefined) return
    this.#runs.delete(run.id)
    this.#drop(run)
    this.#ending.add(run)
    const reason = isReported
      ? undefined
      : entry.state === 'cancelled'
        ? cancelledJob(run.id)
        : lostLease(run.id)
    if (reason !== undefined) this.#parts.store().tryTo(({ rows }) => rows.early.hold())
    this.#whenDurable(() => {
      this.#ending.delete(run)
      if (reason !== undefined) run.worker?.link.revoke(run, reason)
    })
  }

  /** Deals out the jobs of a queue, once for all that happens in this turn. */
  wake(queue: string): void {
    if (this.#due.has(queue) || !this.dispatchers.has(queue)) return
    this.#due.add(queue)
    this.#parts.clock.defer(() => {
      this.#due.delete(queue)
      this.#parts.store().tryTo((states) => this.#deal(states, queue))
    })
  }

  close(): void {
    for (const timer of this.#dealTimers.values()) timer.cancel()
    for (const { timer, limit } of this.#runs.values())
      for (const one of [timer, limit]) one?.cancel()
  }

  #deal(states: JobStates, queue: string): void {
    const dispatcher = this.dispatchers.get(queue)
    if (dispatcher === undefined) return
    const { rows } = states
    const nowMs = Math.floor(this.#parts.clock.wallMs())
    const window = rows.limits.rates.get(queue)
    const allowed = window === undefined ? Infinity : allowance(window, nowMs)
    let given = 0
    const isUnfinished =
      this.#parts.isHeld?.() ||
      dispatcher.deal({
        lanes: rows.paused.has(queue) || allowed === 0 ? new Set() : states.lanesOf(queue),
        isLimited: () => given >= allowed,
        turns: (lane, limit) => rows.turns(queue, lane, limit),
        entryAt: (seq) => rows.at(seq),
        awaitsOthers: (worker, entry) => this.#awaitsOthers(worker, entry),
        give: (worker, entry) => {
          given += 1
          this.#give(states, worker, entry)
        },
      })
    const after =
      window && given > 0
        ? withStarts(window, given, Math.floor(this.#parts.clock.wallMs()))
        : window
    if (after !== window) rows.limits.setRate(queue, after)
    if (after !== undefined && given >= allowed) this.#dealIn(queue, renewalMs(after, nowMs))
    else if (isUnfinished) this.#dealIn(queue, dealAgainMs)
  }

  #dealIn(queue: string, delayMs: number): void {
    this.#dealTimers.get(queue)?.cancel()
    const timer = this.#parts.clock.setTimer(delayMs, () => {
      this.#dealTimers.delete(queue)
      this.wake(queue)
    })
    this.#dealTimers.set(queue, timer)
  }

  /** After a restart, a broken worker may be the first to connect. It must not get a last attempt. */
  #awaitsOthers({ key }: RegisteredWorker, entry: JobEntry): boolean {
    return this.#isSettling && isAtLastFailure(entry) && historyOf(entry).failedAt.includes(key)
  }

  get #isSettling(): boolean {
    return this.#parts.clock.monotonicMs() - this.#restartMs < this.#settlingMs
  }

  #give(states: JobStates, worker: RegisteredWorker, entry: JobEntry): void {
    if (this.#parts.isRemoved(entry.submitter)) {
      states.cancel(entry)
      this.wake(entry.queue)
      return
    }
    const assignment = states.begin(entry, worker.link.agent, states.rows.names.labelsOf(entry.seq))
    const run = this.#add(entry)
    const bytes = assignment.input.length + (assignment.checkpoint?.value.length ?? 0)
    this.#hold(run, worker)
    worker.given += 1
    worker.pendingBytes += bytes
    const sent = () => {
      if (worker.pendingBytes >= rpcBytesMax) this.wake(entry.queue)
      worker.pendingBytes -= bytes
    }
    const failed = () => {
      worker.given -= 1
      run.worker = undefined
      worker.jobs.delete(run.id)
      sent()
    }
    this.#whenSendable(states, worker, entry).then(() => {
      const leaving = worker.link.give(assignment)
      if (leaving === undefined) sent()
      else void leaving.then(sent)
    }, failed)
  }

  #whenSendable({ rows }: JobStates, worker: RegisteredWorker, entry: JobEntry): Promise<void> {
    // A handler in this process would hold up the sync, and a crash must not forget a limited start.
    const mustWait = worker.link.agent === this.#parts.self || rows.limits.rates.has(entry.queue)
    const early = mustWait ? undefined : rows.early.whenSendable(entry.id)
    if (early !== undefined) return Promise.race([early, rows.settled()])
    rows.early.hold()
    return rows.settled()
  }

  #add(entry: JobEntry, leftMsMin = 0): Run {
    const { id, fence, timeLimitMs, startedMs = 0, history } = entry
    const run: Run = { id, fence, worker: undefined, timer: undefined, limit: undefined }
    this.#runs.set(id, run)
    if (timeLimitMs === undefined) return run
    // The worker ends the attempt by itself. This is for one that hangs or lies.
    const graceMs = lossGraceMs + (history?.isolationMs ?? 0)
    const leftMs = startedMs + timeLimitMs + graceMs - this.#parts.clock.wallMs()
    this.#limit(run, Math.max(leftMs, leftMsMin), timeLimitMs)
    return run
  }

  #limit(run: Run, delayMs: number, timeLimitMs: number): void {
    const { clock } = this.#parts
    const dueMs = clock.monotonicMs() + delayMs
    run.limit = clock.setTimer(delayMs, () => {
      const wasFrozen = clock.monotonicMs() - dueMs > lossGraceMs
      if (wasFrozen) this.#limit(run, lateReportMs, timeLimitMs)
      else this.#endAfterTransit(run, timeLimitMs)
    })
  }

  /** The time limit is that of the handler. On a slow path, the input and the result take longer. */
  #endAfterTransit(run: Run, timeLimitMs: number): void {
    const reason = timeLimitText(timeLimitMs)
    const end = (): void =>
      this.#fail(run, ({ history }) =>
        history?.lease === 'unconfirmed'
          ? { outcome: 'returned', reason }
          : { outcome: 'failed', reason, ...this.assess(run.id, 'failed') },
      )
    const { worker, startBytes = 0 } = run
    const [outageMs, bytes] = [worker?.link.transit?.().outageMs ?? 0, trafficOf(worker)]
    const progress = (): number => Math.min(trafficOf(worker) - bytes, transitBytes.max)
    // The handler has begun later by the time of its input, which these bytes bound.
    const inputMs = Math.min(timeLimitMs, (1000 * (bytes - startBytes)) / progressBytesPerSecondMin)
    const terms = { clock: this.#parts.clock, stallMs: inputMs + outageMs, progress }
    if (outageMs === 0 || bytes - startBytes < transitBytes.min) end()
    else run.limit = setProgressTimer(terms, end)
  }

  #hold(run: Run, worker: RegisteredWorker): void {
    this.#release(run)
    run.worker = worker
    if (run.limit !== undefined) run.startBytes = trafficOf(worker)
    worker.jobs.add(run.id)
  }

  #takeBack(run: Run, { graceMs, ...loss }: Loss): void {
    const worker = run.worker?.key
    this.#release(run)
    run.worker = undefined
    run.timer = this.#parts.clock.setTimer(graceMs, () =>
      this.#fail(run, () => ({ outcome: 'lost', worker, ...loss })),
    )
  }

  #fail({ id }: Run, failureOf: (entry: JobEntry) => Failure): void {
    this.#parts.store().tryTo((states) => {
      const entry = states.find(id) as JobEntry
      const failure = failureOf(entry)
      states.fail(entry, failure, { isReclaimed: failure.outcome === 'lost' })
    })
  }

  #drop(run: Run): void {
    run.limit?.cancel()
    this.#release(run)
  }

  #release(run: Run): void {
    run.timer?.cancel()
    if (run.worker?.jobs.delete(run.id)) this.wake(run.worker.link.queue)
  }

  #reasonFor({ id }: Hold, states: JobStates): JobError {
    return states.find(id)?.state === 'cancelled' ? cancelledJob(id) : lostLease(id)
  }

  #isRegistered(worker: RegisteredWorker): boolean {
    return this.dispatchers.get(worker.link.queue)?.workers.has(worker) === true
  }

  #whenDurable(then: () => void): void {
    this.#parts.store().tryTo(({ rows }) => void rows.settled().then(then, () => {}))
  }
}

function trafficOf(worker: RegisteredWorker | undefined): number {
  const { sentBytes = 0, receivedBytes = 0 } = worker?.link.transit?.() ?? {}
  return sentBytes + receivedBytes
}
