// Requests of workers that a coordinator answers when it has news, or else after a while.

import type { Clock, Timer } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'

interface Held {
  readonly resolve: (task: TaskAssignment | undefined) => void
  readonly timer: Timer
}

export class HeldRequests implements Disposable {
  readonly #clock: Clock
  readonly #waitMs: number
  readonly #held = new Map<AgentId, Held>()

  constructor(clock: Clock, waitMs: number) {
    this.#clock = clock
    this.#waitMs = waitMs
  }

  get workers(): readonly AgentId[] {
    return [...this.#held.keys()]
  }

  /** A worker has one open request: a second one answers the first with "ask again". */
  hold(worker: AgentId): Promise<TaskAssignment | undefined> {
    this.release(worker)
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(this.#waitMs, () => this.release(worker))
      this.#held.set(worker, { resolve, timer })
    })
  }

  release(worker: AgentId, task?: TaskAssignment): void {
    const held = this.#held.get(worker)
    this.#held.delete(worker)
    held?.timer.cancel()
    held?.resolve(task)
  }

  [Symbol.dispose](): void {
    for (const worker of this.workers) this.release(worker)
  }
}
