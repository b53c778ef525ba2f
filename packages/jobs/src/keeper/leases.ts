// Who runs which job of a keeper. It gives waiting jobs to workers with room, and takes back those whose
// worker is gone or late. A worker learns of a lease and of its end only when that is durable.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { timeLimitText } from '../attempt.ts'
import { cancelledJob, type JobError, lostLease } from '../errors.ts'
import { heldLookMs, lineBytesMax, lossGraceMs, startGraceMs } from '../limits.ts'
import type { Hold } from '../line/calls.ts'
import type { JobBook } from './job-book.ts'
import type { JobEntry } from './job-entry.ts'
import type { JobShelf } from './job-shelf.ts'
import { Hand, Roster, type WorkerLink } from './roster.ts'

export interface LeasesParts {
  readonly self: AgentId
  readonly clock: Clock
  shelf(): JobShelf
  /** Whether the jobs of this submitter must not run any more. */
  isRemoved(submitter: AgentId): boolean
  /** Whether a restore holds the jobs back, because some may have been cancelled since the backup. */
  isHeld?(): boolean
}

/** What a worker can do at its keeper. */
export interface Shift {
  limit(count: number): void
  /** Its jobs wait for a moment, in case it connects again. */
  close(reason: string, graceMs?: number): void
}

interface Run extends Hold {
  hand: Hand | undefined
  /** Takes the job back. */
  timer: Timer | undefined
  /** That of the time limit. It runs on whether or not a worker holds the job. */
  limit: Timer | undefined
}

export class Leases {
  readonly rosters = new Map<string, Roster>()
  readonly #parts: LeasesParts
  readonly #runs = new Map<string, Run>()
  /** Runs that the book has ended. If that does not become durable, they go on. */
  readonly #ending = new Set<Run>()
  readonly #due = new Set<string>()
  #heldTimer: Timer | undefined

  constructor(parts: LeasesParts) {
    this.#parts = parts
  }

  /** Makes the leases agree with a book that has just been opened. */
  load(book: JobBook, { isStart }: { readonly isStart: boolean }): void {
    const known = [...this.#ending, ...this.#runs.values()]
    for (const run of known) this.#drop(run)
    this.#ending.clear()
    this.#runs.clear()
    const hands = new Map(known.map(({ id, fence, hand }) => [`${id} ${fence}`, hand]))
    for (const entry of book.running) {
      // A report that was made in time may have waited for this keeper.
      const run = this.#add(entry, startGraceMs)
      const hand = hands.get(`${run.id} ${run.fence}`)
      hands.delete(`${run.id} ${run.fence}`)
      const graceMs =
        isStart && entry.worker === this.#parts.self ? 0 : isStart ? startGraceMs : lossGraceMs
      if (hand !== undefined && this.#isOnShift(hand)) this.#hold(run, hand)
      else this.#takeBack(run, graceMs, 'its worker was lost')
    }
    for (const run of known)
      if (hands.has(`${run.id} ${run.fence}`))
        run.hand?.link.revoke(run, this.#reasonFor(run, book))
    for (const queue of this.rosters.keys()) this.wake(queue)
  }

  /** `holds` are the attempts that the worker still runs. Those that are no longer its own are revoked. */
  serve(link: WorkerLink, holds: readonly Hold[]): Shift {
    const hand = new Hand(link)
    const roster = this.rosters.get(link.queue) ?? new Roster()
    const restore = (book: JobBook) => {
      for (const hold of holds) {
        const [run, entry] = [this.#runs.get(hold.id), book.find(hold.id)]
        const isOwn =
          entry?.worker === link.agent && entry.queue === link.queue && entry.fence === hold.fence
        if (isOwn && run !== undefined) this.#hold(run, hand)
        else link.revoke(hold, isOwn ? this.#reasonFor(hold, book) : lostLease(hold.id))
      }
    }
    if (holds.length > 0) this.#parts.shelf().use(restore)
    this.rosters.set(link.queue, roster)
    roster.add(hand)
    this.wake(link.queue)
    return {
      limit: (count) => {
        hand.limit = count
        this.wake(link.queue)
      },
      close: (reason, graceMs = lossGraceMs) => {
        if (!this.#isOnShift(hand)) return
        roster.remove(hand)
        if (roster.hands.size === 0) this.rosters.delete(link.queue)
        for (const id of [...hand.jobs]) this.#takeBack(this.#runs.get(id) as Run, graceMs, reason)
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
      if (reason !== undefined) run.hand?.link.revoke(run, reason)
    })
  }

  /** Deals out the jobs of a queue, once for all that happens in this turn. */
  wake(queue: string): void {
    if (this.#due.has(queue) || !this.rosters.has(queue)) return
    this.#due.add(queue)
    this.#parts.clock.defer(() => {
      this.#due.delete(queue)
      this.#parts.shelf().tryTo((book) => this.#deal(book, queue))
    })
  }

  close(): void {
    this.#heldTimer?.cancel()
    for (const { timer, limit } of this.#runs.values())
      for (const one of [timer, limit]) one?.cancel()
  }

  #deal(book: JobBook, queue: string): void {
    const roster = this.rosters.get(queue)
    if (roster === undefined) return
    if (this.#parts.isHeld?.()) {
      this.#heldTimer ??= this.#parts.clock.setTimer(heldLookMs, () => {
        this.#heldTimer = undefined
        for (const one of this.rosters.keys()) this.wake(one)
      })
      return
    }
    const lanes = book.lanesOf(queue)
    if (lanes.size > 0)
      roster.deal({
        lanes,
        roomOf: ({ limit, given, pendingBytes, link, jobs }) =>
          pendingBytes >= lineBytesMax
            ? 0
            : Math.min(limit - given, 2 * link.concurrency - jobs.size, link.concurrency),
        turns: (lane, limit) => book.rows.turns(queue, lane, limit),
        give: (hand, seq) => this.#give(book, hand, book.rows.at(seq)),
      })
    roster.tellMore(lanes)
  }

  #give(book: JobBook, hand: Hand, entry: JobEntry): void {
    if (this.#parts.isRemoved(entry.submitter)) {
      book.cancel(entry)
      this.wake(entry.queue)
      return
    }
    const assignment = book.begin(entry, hand.link.agent)
    const run = this.#add(entry)
    const bytes = assignment.input.length + (assignment.checkpoint?.value.length ?? 0)
    this.#hold(run, hand)
    hand.given += 1
    hand.pendingBytes += bytes
    const sent = () => {
      if (hand.pendingBytes >= lineBytesMax) this.wake(entry.queue)
      hand.pendingBytes -= bytes
    }
    const failed = () => {
      hand.given -= 1
      run.hand = undefined
      hand.jobs.delete(run.id)
      sent()
    }
    book.rows.settled().then(() => {
      const leaving = hand.link.give(assignment)
      if (leaving === undefined) sent()
      else void leaving.then(sent)
    }, failed)
  }

  #add({ id, fence, timeLimitMs, startedMs = 0 }: JobEntry, leftMsMin = 0): Run {
    const run: Run = { id, fence, hand: undefined, timer: undefined, limit: undefined }
    this.#runs.set(id, run)
    if (timeLimitMs === undefined) return run
    // The worker ends the attempt by itself. This is for one that hangs or lies.
    const leftMs = startedMs + timeLimitMs + lossGraceMs - this.#parts.clock.wallMs()
    const reason = timeLimitText(timeLimitMs)
    run.limit = this.#failAfter(run, Math.max(leftMs, leftMsMin), 'failed', reason)
    return run
  }

  #hold(run: Run, hand: Hand): void {
    this.#release(run)
    run.hand = hand
    hand.jobs.add(run.id)
  }

  #takeBack(run: Run, graceMs: number, reason: string): void {
    this.#release(run)
    run.hand = undefined
    run.timer = this.#failAfter(run, graceMs, 'stopped', reason)
  }

  #failAfter(run: Run, delayMs: number, outcome: 'failed' | 'stopped', reason: string): Timer {
    return this.#parts.clock.setTimer(delayMs, () =>
      this.#parts
        .shelf()
        .tryTo((book) => book.fail(book.find(run.id) as JobEntry, outcome, reason)),
    )
  }

  #drop(run: Run): void {
    run.limit?.cancel()
    this.#release(run)
  }

  #release(run: Run): void {
    run.timer?.cancel()
    if (run.hand?.jobs.delete(run.id)) this.wake(run.hand.link.queue)
  }

  #reasonFor({ id }: Hold, book: JobBook): JobError {
    return book.find(id)?.state === 'cancelled' ? cancelledJob(id) : lostLease(id)
  }

  #isOnShift(hand: Hand): boolean {
    return this.rosters.get(hand.link.queue)?.hands.has(hand) === true
  }

  #whenDurable(then: () => void): void {
    this.#parts.shelf().tryTo(({ rows }) => void rows.settled().then(then, () => {}))
  }
}
