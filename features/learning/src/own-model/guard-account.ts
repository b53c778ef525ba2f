// The privacy account of a worker's guard, which enforces the budget that the worker demands.

import type { Store } from '@myelin/base'
import type { PrivacyUse } from '../privacy/ledger.ts'
import { refusal, TaskAccount } from '../task-account.ts'
import { modelDelta } from './model-budget.ts'

export interface AccountParts {
  readonly epsilon?: number | undefined
  readonly delta?: number | undefined
  readonly per?: 'site' | 'example' | undefined
  readonly store?: Store | undefined
  /** Keeps other processes from writing the stored account. */
  readonly lock?: (() => Disposable) | undefined
}

/** Only a task that hides single examples draws samples. */
const isSampled = (use: PrivacyUse): boolean => 'rate' in use && use.rate < 1

export class GuardAccount {
  readonly #parts: AccountParts
  readonly #budgeted: TaskAccount | undefined

  static async open(parts: AccountParts): Promise<GuardAccount> {
    const { epsilon, delta = modelDelta, store } = parts
    if (epsilon === undefined) return new GuardAccount(parts, undefined)
    const account = await TaskAccount.ofWorker({ epsilon, delta }, store)
    if (parts.per !== 'example' && account.uses.some(isSampled))
      throw refusal(
        'the account of this worker has tasks that hid only single examples, so no budget holds for all its data; give the worker per="example", or another account if its data is new',
      )
    return new GuardAccount(parts, account)
  }

  private constructor(parts: AccountParts, budgeted: TaskAccount | undefined) {
    this.#parts = parts
    this.#budgeted = budgeted
  }

  /** Completes "the budget of this worker: …". */
  get state(): string {
    return this.#budgeted?.state ?? ''
  }

  covers(uses: readonly PrivacyUse[]): boolean {
    return this.#budgeted?.covers(uses) ?? true
  }

  /** Resolves when the use is stored. Throws `LEARNING_TASK_INVALID` beyond the budget. */
  async spend(use: PrivacyUse): Promise<void> {
    const { delta = modelDelta, store, lock } = this.#parts
    if (store === undefined) return
    using _lock = lock?.()
    // The owner of a store may set a budget later, which has to count this use.
    const unlimited = { epsilon: Number.POSITIVE_INFINITY, delta }
    await (this.#budgeted ?? (await TaskAccount.open(unlimited, store))).spend(use)
  }
}
