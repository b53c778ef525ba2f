// Tracks tasks and the workers that have them, as a pure state machine: time goes in, decisions
// come out. A task is pending, assigned or done. If its worker is lost or late, it becomes pending
// again. The first worker that reports it has done it, and later reports change nothing.

import { assert } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'
import { taskAttemptsMax, tasksMax } from '../limits.ts'

/** The outcome of a worker's report. */
export type ReportVerdict =
  | 'accepted'
  /** The task was done before, by this worker or another one. */
  | 'duplicate'
  /** The task is unknown, or was never given to this worker. */
  | 'not-assigned'

interface Entry {
  readonly task: TaskAssignment
  /** The only worker that may get the task, if there is one. */
  readonly owner: AgentId | undefined
  state: 'pending' | 'assigned' | 'done' | 'failed'
  worker: AgentId | undefined
  /** All workers that ever had the task. A late report of an earlier one still counts. */
  readonly workers: Set<AgentId>
  deadlineMs: number
  attempts: number
}

/** The number of tasks in each state. */
export interface BoardCounts {
  /** Tasks that wait for a worker. */
  readonly pending: number
  /** Tasks that a worker has. */
  readonly assigned: number
  /** Tasks that a worker has finished. */
  readonly done: number
  /** Tasks that were given up after too many attempts. */
  readonly failed: number
}

/** The tasks of a coordinator. */
export class TaskBoard {
  readonly #entries = new Map<string, Entry>()
  readonly #attemptsMax: number
  reassigned = 0

  constructor({ attemptsMax = taskAttemptsMax } = {}) {
    this.#attemptsMax = attemptsMax
  }

  get counts(): BoardCounts {
    const counts = { pending: 0, assigned: 0, done: 0, failed: 0 }
    for (const entry of this.#entries.values()) counts[entry.state] += 1
    return counts
  }

  /** Whether every task is done or has failed for good. */
  get isSettled(): boolean {
    const { pending, assigned } = this.counts
    return pending + assigned === 0
  }

  add(task: TaskAssignment, owner?: AgentId): void {
    assert(!this.#entries.has(task.taskId), `task ${task.taskId} is on the board already`)
    assert(this.#entries.size < tasksMax, `a board holds at most ${tasksMax} tasks`)
    this.#entries.set(task.taskId, {
      task,
      owner,
      state: 'pending',
      worker: undefined,
      workers: new Set(),
      deadlineMs: 0,
      attempts: 0,
    })
  }

  /**
   * Returns the next task for a worker, or the one that it already has; undefined if there is none.
   */
  assign(worker: AgentId, nowMs: number): TaskAssignment | undefined {
    let free: Entry | undefined
    for (const entry of this.#entries.values()) {
      // A worker that asks again has lost its task, so it gets the same one.
      if (entry.state === 'assigned' && entry.worker === worker) return entry.task
      if (entry.state === 'pending' && (entry.owner ?? worker) === worker) free ??= entry
    }
    if (free === undefined) return undefined
    free.state = 'assigned'
    free.worker = worker
    free.workers.add(worker)
    free.attempts += 1
    free.deadlineMs = nowMs + (free.task.deadlineMs ?? Number.POSITIVE_INFINITY)
    return free.task
  }

  /** What `report` would say. */
  verdictOn(worker: AgentId, taskId: string): ReportVerdict {
    const entry = this.#entries.get(taskId)
    if (entry === undefined || !entry.workers.has(worker)) return 'not-assigned'
    return entry.state === 'done' ? 'duplicate' : 'accepted'
  }

  report(worker: AgentId, taskId: string): ReportVerdict {
    const verdict = this.verdictOn(worker, taskId)
    const entry = this.#entries.get(taskId)
    if (verdict !== 'accepted' || entry === undefined) return verdict
    entry.state = 'done'
    entry.worker = worker
    return verdict
  }

  /** Gives up a task that is not done, so that no other worker gets it. */
  giveUp(taskId: string): void {
    const entry = this.#entries.get(taskId)
    if (entry === undefined || entry.state === 'done') return
    entry.state = 'failed'
    entry.worker = undefined
  }

  /** Rejects a worker's result, so that another worker gets the task. */
  reject(worker: AgentId, taskId: string): void {
    const entry = this.#entries.get(taskId)
    if (entry?.state === 'assigned' && entry.worker === worker) this.#free(entry)
  }

  /** Releases the tasks of a lost worker and returns their ids. */
  workerLost(worker: AgentId): string[] {
    return this.#freeWhere((entry) => entry.worker === worker)
  }

  /** Releases tasks that are past their deadline and returns their ids. */
  expire(nowMs: number): string[] {
    return this.#freeWhere((entry) => entry.deadlineMs <= nowMs)
  }

  /** The next deadline; undefined if no task is assigned. */
  get nextDeadlineMs(): number | undefined {
    let earliest: number | undefined
    for (const entry of this.#entries.values()) {
      if (entry.state === 'assigned' && entry.deadlineMs < (earliest ?? Number.POSITIVE_INFINITY))
        earliest = entry.deadlineMs
    }
    return earliest
  }

  /** Removes finished tasks. */
  clear(): void {
    for (const [id, entry] of this.#entries) {
      if (entry.state === 'done' || entry.state === 'failed') this.#entries.delete(id)
    }
  }

  #freeWhere(condition: (entry: Entry) => boolean): string[] {
    const freed: string[] = []
    for (const entry of this.#entries.values()) {
      if (entry.state !== 'assigned' || !condition(entry)) continue
      this.#free(entry)
      freed.push(entry.task.taskId)
    }
    return freed
  }

  #free(entry: Entry): void {
    entry.worker = undefined
    entry.deadlineMs = 0
    entry.state = entry.attempts >= this.#attemptsMax ? 'failed' : 'pending'
    this.reassigned += 1
  }
}
