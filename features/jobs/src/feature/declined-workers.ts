// The connected workers that were told that there are no jobs here. They wait to be called.

import type { AgentId } from '@myelin/identity'

export class DeclinedWorkers {
  readonly #workers = new Set<AgentId>()
  readonly #isConnected: (worker: AgentId) => boolean

  constructor(isConnected: (worker: AgentId) => boolean) {
    this.#isConnected = isConnected
  }

  add(worker: AgentId): void {
    for (const other of this.#workers) if (!this.#isConnected(other)) this.#workers.delete(other)
    this.#workers.add(worker)
  }

  /** Returns and forgets them all. */
  take(): readonly AgentId[] {
    const workers = [...this.#workers]
    this.#workers.clear()
    return workers
  }
}
