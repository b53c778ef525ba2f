// Keeps tasks and tells those who follow them. Followers read from the database, each at its own
// pace, so a slow one holds no events in memory, and one that was away misses none.

import { randomUUID } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { Message, type Task, TaskState } from '@a2a-js/sdk'
import type { Clock } from '@myelin/base'
import { endedTaskMs, eventsAtOnce, forgetMs, taskEventsMax } from '../limits.ts'
import type { StoredEvent, StoredTask, TaskDatabase, TaskOwner } from './task-database.ts'
import {
  applyEvent,
  endsStream,
  isTerminal,
  type TaskEvent,
  terminalStates,
} from './task-events.ts'

/** Hears of each event after it has been stored. */
export type TaskWatcher = (task: Task, stored: StoredEvent) => void

export class TaskBook implements Disposable {
  readonly database: TaskDatabase
  readonly clock: Clock
  readonly #waiting = new Map<string, Set<() => void>>()
  readonly #watchers = new Set<TaskWatcher>()
  readonly #closing = new AbortController()
  #forgotMs = 0

  constructor(database: TaskDatabase, clock: Clock) {
    this.database = database
    this.clock = clock
    // Each task that follows a job listens.
    setMaxListeners(0, this.#closing.signal)
    this.#forget()
  }

  /** Aborts when the server ends. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  get stamp(): string {
    return this.stampOf(this.clock.wallMs())
  }

  stampOf(ms: number): string {
    return new Date(ms).toISOString()
  }

  get(id: string): StoredTask | undefined {
    return this.database.isOpen ? this.database.get(id) : undefined
  }

  /**
   * Stores an event. Returns undefined if the task or the server has ended; then nothing changes.
   * A task that has no room for the event fails, so that it cannot complete with a part missing.
   */
  add(owner: TaskOwner, id: string, event: TaskEvent): Task | undefined {
    if (!this.database.isOpen) return undefined
    const before = this.database.get(id)
    if (isTerminal(before?.task.status?.state)) return undefined
    const isLast = event.$case === 'statusUpdate' && isTerminal(event.value.status?.state)
    if (before !== undefined && before.last >= taskEventsMax && !isLast) {
      this.add(owner, id, this.#overflowOf(before.task))
      return undefined
    }
    if (before === undefined && this.clock.wallMs() - this.#forgotMs > forgetMs) this.#forget()
    const task = applyEvent(before?.task, event)
    const number = this.database.put(owner, task, event)
    for (const watcher of this.#watchers) watcher(task, { number, event })
    for (const wake of this.#waiting.get(id) ?? []) wake()
    return task
  }

  watch(watcher: TaskWatcher): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => this.#watchers.delete(watcher) }
  }

  /**
   * Yields the events after a number, until one that ends streams. Throws the reason of `signal`.
   */
  async *follow(id: string, after: number, signal: AbortSignal): AsyncGenerator<StoredEvent> {
    let last = after
    while (true) {
      signal.throwIfAborted()
      const changed = this.#nextChange(id, signal)
      const events = this.database.events(id, last, eventsAtOnce)
      for (const stored of events) {
        last = stored.number
        if (stored.event.$case !== 'message') yield stored
        if (endsStream(stored.event)) {
          changed.cancel()
          return
        }
      }
      if (events.length > 0) changed.cancel()
      else if (last === 0 || this.get(id) !== undefined) await changed.promise
      else {
        // The task was damaged, and has been set aside.
        changed.cancel()
        return
      }
    }
  }

  /** Rebuilds a task as it was after an event. */
  taskAt(id: string, number: number): Task | undefined {
    let task: Task | undefined
    for (let last = 0; last < number; ) {
      const events = this.database.events(id, last, eventsAtOnce)
      if (events.length === 0) break
      for (const stored of events) {
        last = stored.number
        if (last <= number) task = applyEvent(task, stored.event)
      }
    }
    return task
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new Error('the server ends'))
  }

  #overflowOf({ id: taskId, contextId }: Task): TaskEvent {
    const parts = [{ text: `the task has more than ${taskEventsMax} events; send larger chunks` }]
    const said = { messageId: randomUUID(), taskId, contextId, role: 'ROLE_AGENT', parts }
    const message = Message.fromJSON(said)
    const status = { state: TaskState.TASK_STATE_FAILED, message, timestamp: this.stamp }
    return { $case: 'statusUpdate', value: { taskId, contextId, status, metadata: undefined } }
  }

  #forget(): void {
    this.#forgotMs = this.clock.wallMs()
    this.database.forget(terminalStates, this.stampOf(this.#forgotMs - endedTaskMs))
  }

  /** Begins to listen at once, so that no change between reading and waiting is missed. */
  #nextChange(id: string, signal: AbortSignal) {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const waiting = this.#waiting.get(id) ?? new Set()
    this.#waiting.set(id, waiting)
    const cancel = () => {
      waiting.delete(resolve)
      if (waiting.size === 0 && this.#waiting.get(id) === waiting) this.#waiting.delete(id)
      signal.removeEventListener('abort', onAbort)
    }
    const onAbort = () => reject(signal.reason)
    waiting.add(resolve)
    signal.addEventListener('abort', onAbort, { once: true })
    promise.then(cancel, cancel)
    return { promise, cancel }
  }
}
