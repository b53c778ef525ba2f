// The account that a worker keeps of its own examples, so that it need not trust the coordinator with them. It
// refuses a task that would tell too much about an example, or whose cost is unknown.

import { KeyedMutex, type Store } from '@myelin/base'
import { demand, LearningError } from './errors.ts'
import { accountKindsMax } from './limits.ts'
import { type PrivacyBudget, PrivacyLedger, type PrivacyUse } from './privacy/ledger.ts'
import { loadUses, saveUses } from './privacy/worker-uses.ts'

/** Entries into a store follow each other, also those of several workers with one store. */
const entryMutex = new KeyedMutex<object>()

/** Keeps the account of one worker. */
export class TaskAccount {
  #ledger: PrivacyLedger
  readonly #store: Store | undefined
  readonly #refusal = new AbortController()

  private constructor(ledger: PrivacyLedger, store: Store | undefined) {
    this.#ledger = ledger
    this.#store = store
  }

  /** Throws `LEARNING_OPTION_INVALID` without a store, since each start would have the whole budget again. */
  static async ofWorker(budget: PrivacyBudget, store: Store | undefined): Promise<TaskAccount> {
    demand(
      store !== undefined,
      'LEARNING_OPTION_INVALID',
      'a privacy budget needs an account that outlasts this worker; give it a store',
    )
    return await TaskAccount.open(budget, store)
  }

  /** Continues the account in the store. Without a store, it begins with the whole budget. */
  static async open(budget: PrivacyBudget, store?: Store): Promise<TaskAccount> {
    const account = new TaskAccount(new PrivacyLedger(budget), store)
    await account.#load()
    return account
  }

  /** Aborts with the error of the first task that is refused, or that cannot be stored. */
  get refused(): AbortSignal {
    return this.#refusal.signal
  }

  /** What has been spent so far, as ε. */
  get spent(): number {
    return this.#ledger.spent
  }

  get uses(): readonly PrivacyUse[] {
    return this.#ledger.uses
  }

  /** Such as "2.50 of 8 is spent". */
  get state(): string {
    const { spent, budget } = this.#ledger
    // Beyond the budget, the ledger does not follow what an owner has stated.
    return `${spent > budget.epsilon ? 'all' : spent.toFixed(2)} of ${budget.epsilon} is spent`
  }

  /** What would be spent after these uses. It enters nothing. */
  spentWith([first, ...others]: readonly PrivacyUse[]): number {
    if (first === undefined) return this.spent
    const trial = new PrivacyLedger(this.#ledger.budget)
    trial.charge(first, ...others, ...this.uses)
    return trial.spent
  }

  covers(uses: readonly PrivacyUse[]): boolean {
    return this.spentWith(uses) <= this.#ledger.budget.epsilon
  }

  /** Resolves when the use is stored. Throws `LEARNING_TASK_INVALID` if the worker should not do the task. */
  async spend(use: PrivacyUse | (() => PrivacyUse)): Promise<void> {
    const enter = () => this.#enter(typeof use === 'function' ? use() : use)
    try {
      await entryMutex.run(this.#store ?? this, enter)
    } catch (error) {
      this.#refusal.abort(error)
      throw error
    }
  }

  async #enter(use: PrivacyUse): Promise<void> {
    await this.#load()
    const ledger = this.#ledger
    if (ledger.uses.length >= accountKindsMax)
      throw refusal(`the account of this worker is full: it has ${accountKindsMax} kinds of tasks`)
    if (!ledger.spend(use).ok)
      throw refusal(`the task would exceed the budget of this worker: ${this.state}`)
    if (this.#store !== undefined) await saveUses(this.#store, ledger.uses)
  }

  /** Another training may have used the same examples in the meantime. */
  async #load(): Promise<void> {
    const uses = (this.#store && (await loadUses(this.#store, this.#ledger.budget))) ?? []
    const [first, ...others] = uses
    if (first === undefined || JSON.stringify(uses) === JSON.stringify(this.#ledger.uses)) return
    const stored = new PrivacyLedger(this.#ledger.budget)
    stored.charge(first, ...others)
    // An older copy of the file gives nothing back.
    if (stored.spent >= this.#ledger.spent) this.#ledger = stored
  }
}

export function refusal(reason: string): LearningError {
  return new LearningError('LEARNING_TASK_INVALID', reason)
}
