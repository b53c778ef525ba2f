// The workers that a keeper has for one queue, and which of them gets which job.

import type { AgentId } from '@myelin/identity'
import type { Assignment } from '../backend.ts'
import type { JobError } from '../errors.ts'
import { laneWeights } from '../job-rules.ts'
import type { Hold } from '../rpc/calls.ts'
import type { Turn } from './job-rows.ts'

/** A worker, as its keeper reaches it. */
export interface WorkerLink {
  readonly agent: AgentId
  readonly queue: string
  readonly concurrency: number
  readonly number: number
  /** Asked before it gets jobs. */
  mayWork(): boolean
  /** A promise resolves when there is room for more. */
  give(assignment: Assignment): Promise<void> | undefined
  revoke(hold: Hold, reason: JobError): void
  more(hasMore: boolean): void
}

export class RegisteredWorker {
  readonly link: WorkerLink
  /** The ids of its jobs. */
  readonly jobs = new Set<string>()
  /** How many jobs it may have been given in all, and how many it has. */
  limit = 0
  given = 0
  /** Of the inputs that are on their way to it. */
  pendingBytes = 0
  hasMore = false
  #weights: Uint32Array | undefined

  constructor(link: WorkerLink) {
    this.link = link
  }

  weightFor(lane: number): number {
    this.#weights ??= laneWeights(this.link.agent, this.link.number)
    return this.#weights[lane - 1] as number
  }
}

export class Dispatcher {
  /** The one that has waited longest for a job comes first. */
  readonly workers = new Set<RegisteredWorker>()
  readonly #owners = new Map<number, RegisteredWorker>()

  add(worker: RegisteredWorker): void {
    this.workers.add(worker)
    this.#owners.clear()
  }

  remove(worker: RegisteredWorker): void {
    this.workers.delete(worker)
    this.#owners.clear()
  }

  /** Undefined for the lane 0, whose jobs go to any worker. */
  ownerOf(lane: number): RegisteredWorker | undefined {
    if (lane === 0) return undefined
    let owner = this.#owners.get(lane)
    if (owner !== undefined) return owner
    for (const worker of this.workers)
      if (owner === undefined || worker.weightFor(lane) >= owner.weightFor(lane)) owner = worker
    if (owner !== undefined) this.#owners.set(lane, owner)
    return owner
  }

  /**
   * Gives the next jobs of all lanes to workers with room, by priority and age. Lanes that turn out
   * to be empty are removed.
   */
  deal(parts: {
    readonly lanes: Set<number>
    roomOf(worker: RegisteredWorker): number
    turns(lane: number, limit: number): readonly Turn[]
    give(worker: RegisteredWorker, seq: number): void
  }): void {
    const { lanes, roomOf } = parts
    const ready = [...this.workers].filter((worker) => roomOf(worker) > 0 && worker.link.mayWork())
    const room = ready.reduce((sum, worker) => sum + roomOf(worker), 0)
    const next: (Turn & { readonly lane: number })[] = []
    for (const lane of room === 0 ? [] : [...lanes]) {
      const owner = this.ownerOf(lane)
      const limit = owner === undefined ? room : ready.includes(owner) ? roomOf(owner) : 0
      if (limit === 0) continue
      // One more than fits shows whether the lane will be empty.
      const turns = parts.turns(lane, limit + 1)
      if (turns.length <= limit) lanes.delete(lane)
      for (const { seq, priority } of turns.slice(0, limit)) next.push({ seq, priority, lane })
    }
    for (const { seq, lane } of next.sort((a, b) => b.priority - a.priority || a.seq - b.seq)) {
      const worker = this.ownerOf(lane) ?? leastBusy(ready, roomOf)
      if (worker === undefined || roomOf(worker) <= 0) lanes.add(lane)
      else {
        parts.give(worker, seq)
        if (this.workers.delete(worker)) this.workers.add(worker)
      }
    }
  }

  /** Tells each worker whether jobs wait that it could have had. */
  tellMore(lanes: ReadonlySet<number>): void {
    const owners = lanes.has(0)
      ? this.workers
      : new Set(Array.from(lanes, (lane) => this.ownerOf(lane)))
    for (const worker of this.workers) {
      if (worker.hasMore === owners.has(worker)) continue
      worker.hasMore = !worker.hasMore
      worker.link.more(worker.hasMore)
    }
  }
}

function leastBusy(
  workers: readonly RegisteredWorker[],
  roomOf: (worker: RegisteredWorker) => number,
): RegisteredWorker | undefined {
  const loadOf = ({ jobs, link }: RegisteredWorker) => jobs.size / link.concurrency
  let best: RegisteredWorker | undefined
  for (const worker of workers)
    if (roomOf(worker) > 0 && (best === undefined || loadOf(worker) < loadOf(best))) best = worker
  return best
}
