// Tasks that are meant for one worker each, and that it answers with bytes, such as the steps of a masked sum. A worker
// has one open question at a time.

import type { Clock, Result } from '@myelin/base'
import type { Coordinator } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'
import { AnswerTimer, type AnswerTimes } from './answer-timer.ts'

export interface TaskQuestion extends Pick<AnswerTimes, 'waitMs' | 'awayMs' | 'limitMs'> {
  /** Its id gets a number at the end. */
  readonly task: TaskAssignment
  /** Counts the answer, or says why it is refused. The bytes are the taker's from then on. */
  readonly take: (answer: Uint8Array) => Result<unknown, string>
}

/** Why a question has no answer. */
export interface NoAnswer {
  /** It completes "the worker …". */
  readonly reason: string
  /** What `take` has found, if the answer was refused. */
  readonly fault?: string
}

interface Asked extends Pick<TaskQuestion, 'take'> {
  readonly taskId: string
  readonly end: (failure?: NoAnswer) => void
  readonly timer: AnswerTimer
}

export class Questions implements Disposable {
  readonly #coordinator: Coordinator
  readonly #clock: Clock
  readonly #signal: AbortSignal
  readonly #asked = new Map<AgentId, Asked>()
  #count = 0

  constructor(coordinator: Coordinator, { clock, signal }: { clock: Clock; signal: AbortSignal }) {
    this.#coordinator = coordinator
    this.#clock = clock
    this.#signal = signal
    signal.addEventListener('abort', this.#stop)
  }

  /** Resolves to undefined when the answer was taken. Rejects when the signal aborts. */
  async ask(
    worker: AgentId,
    { task, take, ...times }: TaskQuestion,
  ): Promise<NoAnswer | undefined> {
    const coordinator = this.#coordinator
    this.#signal.throwIfAborted()
    this.#count += 1
    const taskId = `${task.taskId}-${this.#count}`
    const { promise, resolve } = Promise.withResolvers<NoAnswer | undefined>()
    const end = (failure?: NoAnswer) => {
      timer.cancel()
      this.#asked.delete(worker)
      if (failure === undefined) coordinator.report(worker, taskId)
      else coordinator.giveUp(taskId)
      // Workers that share a processor answer one after the other.
      for (const [other, asked] of failure === undefined ? this.#asked : [])
        if (coordinator.has(other)) asked.timer.advanced()
      if (this.#asked.size === 0) coordinator.clear()
      resolve(failure)
    }
    const timer = new AnswerTimer({
      ...times,
      clock: this.#clock,
      isHere: () => coordinator.has(worker),
      end: (reason) => end({ reason }),
    })
    this.#asked.set(worker, { taskId, take, end, timer })
    coordinator.submit([{ ...task, taskId }], worker)
    const failure = await promise
    this.#signal.throwIfAborted()
    return failure
  }

  /** The task that a worker has got and has yet to answer. */
  taskOf(worker: AgentId): string | undefined {
    const taskId = this.#asked.get(worker)?.taskId
    const verdict = taskId && this.#coordinator.verdictOn(worker, taskId)
    return verdict === 'accepted' ? taskId : undefined
  }

  /** Takes the answer to the task that a worker has got. Any other comes too late, and is dropped. */
  take(worker: AgentId, answer: Uint8Array): void {
    const asked = this.#asked.get(worker)
    if (asked === undefined || this.taskOf(worker) === undefined) return
    const taken = asked.take(answer)
    if (taken.ok) asked.end()
    else
      asked.end({ reason: `has sent what cannot be summed (${taken.fault})`, fault: taken.fault })
  }

  /** Ends the question of a worker without an answer. */
  drop(worker: AgentId, reason: string): void {
    this.#asked.get(worker)?.end({ reason })
  }

  /** A worker that makes progress gets its time again. */
  advanced(worker: AgentId): void {
    this.#asked.get(worker)?.timer.advanced()
  }

  lost(worker: AgentId): void {
    this.#asked.get(worker)?.timer.lost()
  }

  [Symbol.dispose](): void {
    this.#signal.removeEventListener('abort', this.#stop)
    this.#stop()
  }

  readonly #stop = (): void => {
    for (const worker of [...this.#asked.keys()]) this.drop(worker, 'was stopped')
  }
}
