// Who runs which job of a keeper. It gives waiting jobs to workers with room, and takes back those whose
// worker is gone or late. A worker learns of a lease and of its end only when that is durable.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { timeLimitText } from '../attempt.ts'
import { cancelledJob, type JobError, lostLease } from '../errors.ts'
import { heldLookMs, lossGraceMs, rpcBytesMax, startGraceMs } from '../limits.ts'
import type { Hold } from '../rpc/calls.ts'
import { Dispatcher, RegisteredWorker, type WorkerLink } from './dispatcher.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobStates } from './job-states.ts'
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
  /** Its jobs wait for a moment, in case it connects again. */
  close(reason: string, graceMs?: number): void
}

interface Run extends Hold {
  worker: RegisteredWorker | undefined
  /** Takes the job back. */
  timer: Timer | undefined
  /** That of the time limit. It runs on whether or not a worker holds the job. */
  limit: Timer | undefined
}

export class Leases {
  readonly dispatchers = new Map<string, Dispatcher>()
  readonly #parts: LeasesParts
  readonly #runs = new Map<string, Run>()
  /** Runs that the store has ended. If that does not become durable, they go on. */
  readonly #ending = new Set<Run>()
  readonly #due = new Set<string>()
  #heldTimer: Timer | undefined

  constructor(parts: LeasesParts) {
    this.#parts = parts
  }

  /** Makes the leases agree with a store that has just been opened. */
  load(states: JobStates, { isStart }: { readonly isStart: boolean }): void {
    const known = [...this.#ending, ...this.#runs.values()]
    for (const run of known) this.#drop(run)
    this.#ending.clear()
    this.#runs.clear()
    const workers = new Map(known.map(({ id, fence, worker }) => [`${id} ${fence}`, worker]))
    for (const entry of states.running) {
      // A report that was made in time may have waited for this keeper.
      const run = this.#add(entry, startGraceMs)
      const worker = workers.get(`${run.id} ${run.fence}`)
      workers.delete(`${run.id} ${run.fence}`)
      const graceMs =
        isStart && entry.worker === this.#parts.self ? 0 : isStart ? startGraceMs : lossGraceMs
      if (worker !== undefined && this.#isRegistered(worker)) this.#hold(run, worker)
      else this.#takeBack(run, graceMs, 'its worker was lost')
    }
    for (const run of known)
      if (workers.has(`${run.id} ${run.fence}`))
        run.worker?.link.revoke(run, this.#reasonFor(run, states))
    for (const queue of this.dispatchers.keys()) this.wake(queue)
  }

  /** `holds` are the attempts that the worker still runs. Those that are no longer its own are revoked. */
  serve(link: WorkerLink, holds: readonly Hold[]): Registration {
    const worker = new RegisteredWorker(link)
    const dispatcher = this.dispatchers.get(link.queue) ?? new Dispatcher()
    const restore = (states: JobStates) => {
      for (const hold of holds) {
        const [run, entry] = [this.#runs.get(hold.id), states.find(hold.id)]
        const isOwn =
          entry?.worker === link.agent && entry.queue === link.queue && entry.fence === hold.fence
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
      close: (reason, graceMs = lossGraceMs) => {
        if (!this.#isRegistered(worker)) return
        dispatcher.remove(worker)
        if (dispatcher.workers.size === 0) this.dispatchers.delete(link.queue)
        for (const id of [...worker.jobs])
          this.#takeBack(this.#runs.get(id) as Run, graceMs, reason)
        this.wake(link.queue)
      },
    }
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
    this.#heldTimer?.cancel()
    for (const { timer, limit } of this.#runs.values())
      for (const one of [timer, limit]) one?.cancel()
  }

  #deal(states: JobStates, queue: string): void {
    const dispatcher = this.dispatchers.get(queue)
    if (dispatcher === undefined) return
    if (this.#parts.isHeld?.()) {
      this.#heldTimer ??= this.#parts.clock.setTimer(heldLookMs, () => {
        this.#heldTimer = undefined
        for (const one of this.dispatchers.keys()) this.wake(one)
      })
      return
    }
    const lanes = states.lanesOf(queue)
    if (lanes.size > 0)
      dispatcher.deal({
        lanes,
        roomOf: ({ limit, given, pendingBytes, link, jobs }) =>
          pendingBytes >= rpcBytesMax
            ? 0
            : Math.min(limit - given, 2 * link.concurrency - jobs.size, link.concurrency),
        turns: (lane, limit) => states.rows.turns(queue, lane, limit),
        give: (worker, seq) => this.#give(states, worker, states.rows.at(seq)),
      })
    dispatcher.tellMore(lanes)
  }

  #give(states: JobStates, worker: RegisteredWorker, entry: JobEntry): void {
    if (this.#parts.isRemoved(entry.submitter)) {
      states.cancel(entry)
      this.wake(entry.queue)
      return
    }
    const assignment = states.begin(entry, worker.link.agent)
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
    states.rows.settled().then(() => {
      const leaving = worker.link.give(assignment)
      if (leaving === undefined) sent()
      else void leaving.then(sent)
    }, failed)
  }

  #add({ id, fence, timeLimitMs, startedMs = 0 }: JobEntry, leftMsMin = 0): Run {
    const run: Run = { id, fence, worker: undefined, timer: undefined, limit: undefined }
    this.#runs.set(id, run)
    if (timeLimitMs === undefined) return run
    // The worker ends the attempt by itself. This is for one that hangs or lies.
    const leftMs = startedMs + timeLimitMs + lossGraceMs - this.#parts.clock.wallMs()
    const reason = timeLimitText(timeLimitMs)
    run.limit = this.#failAfter(run, Math.max(leftMs, leftMsMin), 'failed', reason)
    return run
  }

  #hold(run: Run, worker: RegisteredWorker): void {
    this.#release(run)
    run.worker = worker
    worker.jobs.add(run.id)
  }

  #takeBack(run: Run, graceMs: number, reason: string): void {
    this.#release(run)
    run.worker = undefined
    run.timer = this.#failAfter(run, graceMs, 'stopped', reason)
  }

  #failAfter(run: Run, delayMs: number, outcome: 'failed' | 'stopped', reason: string): Timer {
    return this.#parts.clock.setTimer(delayMs, () =>
      this.#parts
        .store()
        .tryTo((states) => states.fail(states.find(run.id) as JobEntry, outcome, reason)),
    )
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
