// Lets a new job travel to its worker while the keeper syncs it. If the power fails then, a job has run
// in part or whole, whose `submit` never resolved. The job is gone with its submitter, and no key leads
// to it, so it cannot begin its first attempt a second time.
//
// That is done only for a sync that blocks the event loop. So `submit` still resolves before anything
// arrives from the handler.

import type { JobOrder } from '../backend.ts'

export class EarlyLeases {
  /** The ids of the jobs that the open transaction has added, and that may leave early. */
  readonly #added = new Set<string>()
  /** Whether the open transaction has something for a worker that leaves after the sync. */
  #isHeld = false
  #open: PromiseWithResolvers<void> | undefined
  #committed: PromiseWithResolvers<void> | undefined

  /** Call it only for a job of the keeper's own agent. */
  added({ id, idempotencyKey, orderingKey, lane, attempts }: JobOrder): void {
    if ((idempotencyKey ?? orderingKey) === undefined && lane === 0 && attempts > 1)
      this.#added.add(id)
  }

  /** Resolves if the lease may leave before it is durable. Otherwise it is undefined, or never settles. */
  whenSendable(id: string): Promise<void> | undefined {
    if (this.#isHeld || !this.#added.has(id)) return undefined
    this.#open ??= Promise.withResolvers()
    return this.#open.promise
  }

  /** No later lease of this transaction leaves early, so none overtakes what has to wait. */
  hold(): void {
    this.#isHeld = true
  }

  committed(): void {
    this.#isHeld = false
    this.#added.clear()
    this.#committed = this.#open
    this.#open = undefined
  }

  /** Returns whether leases are leaving. */
  release(): boolean {
    const committed = this.#committed
    this.#committed = undefined
    committed?.resolve()
    return committed !== undefined
  }
}
