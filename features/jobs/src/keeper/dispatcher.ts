// The workers that a keeper has for one queue, and which of them gets which job.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Assignment, Transit } from '../backend.ts'
import type { JobError } from '../errors.ts'
import { laneWeights } from '../job-rules.ts'
import { firstVersion, journalLane, retriesLookedMax, retryLane, rpcBytesMax } from '../limits.ts'
import type { Hold } from '../rpc/records.ts'
import {
  type Candidate,
  Departures,
  FailureStreak,
  takesRetry,
  workerKey,
} from '../worker-choice.ts'
import type { JobEntry } from './job-entry.ts'
import type { Turn } from './turn-cache.ts'

/** A worker, as its keeper reaches it. */
export interface WorkerLink {
  readonly agent: AgentId
  readonly queue: string
  readonly concurrency: number
  readonly number: number
  /** That of its workflow. */
  readonly version: number
  transit?(): Transit
  /** Asked before it gets jobs. */
  mayWork(): boolean
  /** A promise resolves when there is room for more. */
  give(assignment: Assignment): Promise<void> | undefined
  revoke(hold: Hold, reason: JobError): void
  more(hasMore: boolean): void
}

export class RegisteredWorker {
  readonly link: WorkerLink
  readonly key: string
  readonly streak = new FailureStreak()
  /** The ids of its jobs. */
  readonly jobs = new Set<string>()
  /** How many jobs it may have been given in all, and how many it has. */
  limit = 0
  given = 0
  /** Of the inputs that are on their way to it. */
  pendingBytes = 0
  hasMore = false
  isDraining = false
  /** False while it drains or cools down. It then gets no jobs, and owns no lanes. */
  isActive = true
  #weights: Uint32Array | undefined

  constructor(link: WorkerLink) {
    this.link = link
    this.key = workerKey(link)
  }

  /** How many jobs it can be given now. */
  get room(): number {
    const { concurrency } = this.link
    if (!this.isActive || this.pendingBytes >= rpcBytesMax) return 0
    return Math.min(this.limit - this.given, 2 * concurrency - this.jobs.size, concurrency)
  }

  get candidate(): Candidate {
    const { key, streak, link } = this
    return { key, standing: streak.standing, hasRoom: this.room > 0, version: link.version }
  }

  weightFor(lane: number): number {
    this.#weights ??= laneWeights(this.link.agent, this.link.number)
    return this.#weights[(lane % journalLane) - 1] as number
  }
}

/** The waiting jobs of a queue. */
export interface Backlog {
  /** Those that turn out to be empty are removed. */
  readonly lanes: Set<number>
  /** Whether its rate limit lets no further job start now. */
  isLimited(): boolean
  turns(lane: number, limit: number): readonly Turn[]
  entryAt(seq: number): JobEntry
  /** Whether the retry must wait for workers that may not have connected yet. */
  awaitsOthers(worker: RegisteredWorker, entry: JobEntry): boolean
  give(worker: RegisteredWorker, entry: JobEntry): void
}

type LaneTurn = Turn & { readonly lane: number }

export class Dispatcher {
  /** The one that has waited longest for a job comes first. */
  readonly workers = new Set<RegisteredWorker>()
  readonly #clock: Clock
  readonly #owners = new Map<number, RegisteredWorker>()
  readonly #departures = new Departures()
  /** The version that gets new jobs. */
  #highest: number = firstVersion

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(worker: RegisteredWorker): void {
    this.workers.add(worker)
    this.#owners.clear()
  }

  remove(worker: RegisteredWorker): void {
    this.candidates()
    this.workers.delete(worker)
    this.#owners.clear()
  }

  /** The workers that are there or have just left. Each call notes who is there. */
  candidates(): readonly Candidate[] {
    const present = Array.from(this.workers, ({ candidate }) => candidate)
    return this.#departures.including(present, this.#clock.monotonicMs())
  }

  /**
   * Gives the next jobs of all lanes to workers with room, by priority and age. Returns whether a
   * later call may give more although nothing else has changed.
   */
  deal(backlog: Backlog): boolean {
    const { lanes } = backlog
    const isCooling = this.#updateActive()
    const all = lanes.size === 0 ? [] : [...this.workers]
    const ready = all.filter((worker) => worker.room > 0 && worker.link.mayWork())
    const bands = new Map<number, readonly RegisteredWorker[]>()
    const ableIn = (lane: number): readonly RegisteredWorker[] => {
      const able = bands.get(bandOf(lane)) ?? ready.filter((one) => this.#canRun(one, lane))
      bands.set(bandOf(lane), able)
      return able
    }
    for (const { seq, lane } of this.#nextTurns(backlog, ready)) {
      const able = ableIn(lane)
      const worker = isRetryLane(lane)
        ? this.#takerOfRetry(backlog, seq, able)
        : (this.#ownerOf(lane) ?? leastBusy(able))
      if (worker === undefined || worker.room <= 0 || backlog.isLimited()) lanes.add(lane)
      else {
        backlog.give(worker, backlog.entryAt(seq))
        if (this.workers.delete(worker)) this.workers.add(worker)
      }
    }
    const shared = [...lanes].filter(isSharedLane)
    const isPassedOver = (lane: number): boolean =>
      isRetryLane(lane) && leastBusy(ableIn(lane)) !== undefined
    const left = shared.filter((lane) => !isPassedOver(lane))
    // A worker would hold its slots for jobs that cannot start.
    if (backlog.isLimited()) this.#tellMore(new Set(), () => false)
    else this.#tellMore(lanes, (worker) => left.some((lane) => this.#canRun(worker, lane)))
    return left.length < shared.length || (isCooling && lanes.size > 0)
  }

  #canRun({ link }: RegisteredWorker, lane: number): boolean {
    const band = bandOf(lane)
    return link.version === (band > 1 ? band - 1 : this.#highest)
  }

  /** Returns whether any worker cools down. */
  #updateActive(): boolean {
    const nowMs = this.#clock.monotonicMs()
    let [isAnyCooling, highest] = [false, firstVersion]
    for (const worker of this.workers) {
      const isCooling = worker.streak.isCooling(nowMs)
      const isActive = !worker.isDraining && !isCooling
      if (worker.isActive !== isActive) this.#owners.clear()
      worker.isActive = isActive
      isAnyCooling ||= isCooling
      if (!worker.isDraining) highest = Math.max(highest, worker.link.version)
    }
    if (highest !== this.#highest) this.#owners.clear()
    this.#highest = highest
    return isAnyCooling
  }

  #nextTurns(backlog: Backlog, ready: readonly RegisteredWorker[]): readonly LaneTurn[] {
    const room = ready.reduce((sum, worker) => sum + worker.room, 0)
    if (room === 0) return []
    return [...Map.groupBy(backlog.lanes, (lane) => this.#ownerOf(lane))]
      .flatMap(([owner, lanes]) => {
        if (owner !== undefined)
          return ready.includes(owner) ? firstTurns(backlog, lanes, owner.room) : []
        return lanes.flatMap((lane) =>
          firstTurns(backlog, [lane], isRetryLane(lane) ? room + retriesLookedMax : room),
        )
      })
      .sort(byTurn)
  }

  #takerOfRetry(
    backlog: Backlog,
    seq: number,
    ready: readonly RegisteredWorker[],
  ): RegisteredWorker | undefined {
    if (leastBusy(ready) === undefined) return undefined
    const entry = backlog.entryAt(seq)
    const among = { others: this.candidates(), nowMs: this.#clock.wallMs() }
    const takes = (one: RegisteredWorker) =>
      takesRetry(one.candidate, entry, among) && !backlog.awaitsOthers(one, entry)
    return leastBusy(ready, takes)
  }

  /** Undefined for the lanes whose jobs go to any worker. */
  #ownerOf(lane: number): RegisteredWorker | undefined {
    if (isSharedLane(lane)) return undefined
    let owner = this.#owners.get(lane)
    if (owner !== undefined) return owner
    for (const worker of this.workers) {
      const isAble = worker.isActive && this.#canRun(worker, lane)
      if (isAble && worker.weightFor(lane) >= (owner?.weightFor(lane) ?? 0)) owner = worker
    }
    if (owner !== undefined) this.#owners.set(lane, owner)
    return owner
  }

  /** Tells each worker whether jobs wait that it could have had. */
  #tellMore(lanes: ReadonlySet<number>, hasShared: (worker: RegisteredWorker) => boolean): void {
    const owners = new Set(Array.from(lanes, (lane) => this.#ownerOf(lane)))
    for (const worker of this.workers) {
      if (worker.hasMore === (worker.isActive && (hasShared(worker) || owners.has(worker))))
        continue
      worker.hasMore = !worker.hasMore
      worker.link.more(worker.hasMore)
    }
  }
}

function isRetryLane(lane: number): boolean {
  return lane % journalLane === retryLane
}

/** Such a lane belongs to no worker. */
function isSharedLane(lane: number): boolean {
  return lane % journalLane === 0 || isRetryLane(lane)
}

/** 0 for jobs without a journal, 1 for those that any version may begin, and else 1 more than their version. */
function bandOf(lane: number): number {
  return Math.floor(lane / journalLane)
}

/** The first `count` jobs of these lanes together. Lanes that have no others are removed from the backlog. */
function firstTurns(
  backlog: Backlog,
  lanes: readonly number[],
  count: number,
): readonly LaneTurn[] {
  const read = (lane: number, limit: number) =>
    backlog.turns(lane, limit).map(({ seq, priority }) => ({ seq, priority, lane }))
  // One more than a lane's share shows whether it has more to give. Only then is it read further,
  // twice as far each time.
  const share = Math.ceil(count / lanes.length)
  const heads = lanes.map((lane) => read(lane, share + 1))
  const last = heads.flat().sort(byTurn)[count - 1]
  const extend = (head: readonly LaneTurn[], limit: number): readonly LaneTurn[] => {
    const next = limit > count ? undefined : head[limit - 1]
    const hasMore = next !== undefined && (last === undefined || byTurn(next, last) <= 0)
    return hasMore ? extend(read(next.lane, 2 * limit), 2 * limit) : head
  }
  const all = heads.flatMap((head) => extend(head, share + 1)).sort(byTurn)
  for (const lane of lanes) backlog.lanes.delete(lane)
  for (const { lane } of all.splice(count)) backlog.lanes.add(lane)
  return all
}

function byTurn(a: Turn, b: Turn): number {
  return b.priority - a.priority || a.seq - b.seq
}

function leastBusy(
  workers: readonly RegisteredWorker[],
  fits?: (worker: RegisteredWorker) => boolean,
): RegisteredWorker | undefined {
  const loadOf = ({ jobs, link }: RegisteredWorker) => jobs.size / link.concurrency
  let best: RegisteredWorker | undefined
  for (const worker of workers) {
    const isBetter = worker.room > 0 && (best === undefined || loadOf(worker) < loadOf(best))
    if (isBetter && fits?.(worker) !== false) best = worker
  }
  return best
}
