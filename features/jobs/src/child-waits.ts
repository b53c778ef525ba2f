// Which running jobs wait for other jobs. If all slots of a queue wait for that queue, it stands still.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { Clock } from '@myelin/base'
import { deadlockMs } from './limits.ts'

interface Wait {
  readonly parent: string
  readonly queue: string
  readonly sinceMs: number
}

export class ChildWaits {
  /** Has the id of the job whose handler runs. */
  readonly parent: AsyncLocalStorage<string | undefined> = new AsyncLocalStorage()
  /** Each is called with the id of a job when that begins to wait. */
  readonly watchers: Set<(parent: string) => void> = new Set()
  readonly #clock: Clock
  readonly #waits = new Set<Wait>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Notes a wait for a job of the queue until it is disposed. Undefined outside of a handler. */
  begin(queue: string, parent = this.parent.getStore()): Disposable | undefined {
    if (parent === undefined) return undefined
    const wait = { parent, queue, sinceMs: this.#clock.monotonicMs() }
    this.#waits.add(wait)
    for (const watcher of this.watchers) watcher(parent)
    return { [Symbol.dispose]: () => void this.#waits.delete(wait) }
  }

  /** The jobs that have been waiting for jobs of the queue for a while. */
  blockedBy(queue: string): ReadonlySet<string> {
    const beforeMs = this.#clock.monotonicMs() - deadlockMs
    const waits = [...this.#waits].filter((one) => one.queue === queue && one.sinceMs <= beforeMs)
    return new Set(waits.map(({ parent }) => parent))
  }
}
