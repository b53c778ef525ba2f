// The privacy accounts of a worker's guard. One enforces the budget that the worker demands. Another may only record,
// so that a home knows its total although no call has named it as its account.

import { describeError, type Store } from '@myelin/base'
import { LearningError } from '../errors.ts'
import type { PrivacyUse } from '../privacy/ledger.ts'
import { TaskAccount } from '../task-account.ts'
import { modelDelta } from './model-budget.ts'

export interface AccountParts {
  readonly epsilon?: number | undefined
  readonly delta?: number | undefined
  readonly per?: 'site' | 'example' | undefined
  readonly store?: Store | undefined
  /** Records what is spent if there is no `store`, and limits nothing. */
  readonly home?: Store | undefined
  /** Keeps other processes from writing the stored account. */
  readonly lock?: (() => Disposable) | undefined
  /** Hears what only the user of this worker may know. */
  readonly onNote: (note: string, event?: string) => void
}

const isSampled = (use: PrivacyUse): boolean => 'rate' in use && use.rate < 1

export class GuardAccount {
  readonly #parts: AccountParts
  readonly #enforced: TaskAccount | undefined
  readonly #recordIn: Store | undefined
  #recorded: TaskAccount | undefined
  #hasWarned = false

  static async open(parts: AccountParts): Promise<GuardAccount> {
    const { epsilon, delta = modelDelta, store } = parts
    if (epsilon === undefined) return new GuardAccount(parts, undefined)
    return new GuardAccount(parts, await TaskAccount.open({ epsilon, delta }, store))
  }

  private constructor(parts: AccountParts, enforced: TaskAccount | undefined) {
    this.#parts = parts
    this.#enforced = enforced
    this.#recordIn = enforced && parts.store ? undefined : (parts.store ?? parts.home)
  }

  /** Completes "the budget of this worker: …". */
  get state(): string {
    return this.#enforced?.state ?? ''
  }

  covers(uses: readonly PrivacyUse[]): boolean {
    return this.#enforced?.covers(uses) ?? true
  }

  /** Warns once if these uses come on top of others that no budget counts. */
  async announce(uses: readonly PrivacyUse[]): Promise<void> {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const { epsilon, store } = this.#parts
    if (epsilon !== undefined && (store ?? this.#recordIn) === undefined)
      this.#warn('this worker keeps no privacy account, so each start has its whole budget again')
    const checkUnit = (account: TaskAccount | undefined) => {
      // Only a task that hides single examples draws samples.
      if (!uses.some(isSampled) && account?.uses.some(isSampled))
        this.#warn(
          'the account of this worker has tasks that hid only single examples, so its total holds for each example, and not for all its data',
        )
    }
    if (this.#parts.per !== 'example') checkUnit(this.#enforced)
    await this.#record((account) => {
      if (account.spent === 0) return
      checkUnit(account)
      const [before, total] = [account.spent, account.spentWith(uses)].map((one) => one.toFixed(2))
      this.#warn(
        `the account of this worker has ε = ${before} from earlier tasks, and this training brings the total to ${total}; to enforce a budget on the total, give "epsilon" and name its folder as "account"`,
      )
    })
  }

  /** Resolves when the use is stored. Throws `LEARNING_TASK_INVALID` beyond the budget. */
  async spend(use: PrivacyUse): Promise<void> {
    await this.announce([use])
    {
      using _lock = this.#parts.store && this.#enforced && this.#parts.lock?.()
      await this.#enforced?.spend(use)
    }
    await this.#record((account) => account.spend(use))
  }

  #warn(note: string): void {
    this.#parts.onNote(note, 'privacy-account')
  }

  /** A worker that has asked for no account does not stop for one. */
  async #record(act: (account: TaskAccount) => unknown): Promise<void> {
    const { delta = modelDelta, lock } = this.#parts
    if (this.#recordIn === undefined) return
    try {
      using _lock = lock?.()
      const budget = { epsilon: Number.POSITIVE_INFINITY, delta }
      this.#recorded ??= await TaskAccount.open(budget, this.#recordIn)
      await act(this.#recorded)
    } catch (error) {
      const why = error instanceof LearningError ? error.message : describeError(error)
      this.#warn(`what this worker spends of its privacy is not recorded: ${why}`)
    }
  }
}
