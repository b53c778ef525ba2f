// The account that a worker keeps of its own examples, so that it need not trust the coordinator with them. It
// computes what each task tells about an example, and refuses the task if that is too much or unknown.

import type { Store } from '@myelin/base'
import { LearningError } from './errors.ts'
import { accountKindsMax } from './limits.ts'
import { parameterCount } from './network.ts'
import { type PrivacyBudget, PrivacyLedger, type PrivacyUse } from './privacy/ledger.ts'
import { sumCost } from './privacy/summed-gradients.ts'
import { loadUses, saveUses } from './privacy/worker-uses.ts'
import type { TrainingTask } from './task.ts'

/** The latest entry into each store. Entries follow each other, also those of several workers with one store. */
const entries = new WeakMap<object, Promise<unknown>>()

/** Keeps the account of one worker. */
export class TaskAccount {
  #ledger: PrivacyLedger
  readonly #store: Store | undefined
  readonly #refusal = new AbortController()

  private constructor(ledger: PrivacyLedger, store: Store | undefined) {
    this.#ledger = ledger
    this.#store = store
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

  /**
   * Enters a task on so many examples, and resolves when that is stored. `noiseShare` is the part of the variance of
   * shared noise on which the worker can rely. Throws `LEARNING_TASK_INVALID` if the worker should not do the task.
   */
  enter(task: TrainingTask, examples: number, noiseShare = 0): Promise<void> {
    return this.#inTurn(() => useOf(task, examples, noiseShare))
  }

  /** Does the same for a use whose cost the caller knows. */
  spend(use: PrivacyUse): Promise<void> {
    return this.#inTurn(() => use)
  }

  /** What has been spent so far, as ε. */
  get spent(): number {
    return this.#ledger.spent
  }

  get uses(): readonly PrivacyUse[] {
    return this.#ledger.uses
  }

  async #inTurn(use: () => PrivacyUse): Promise<void> {
    const queue = this.#store ?? this
    const enter = () => this.#enter(use())
    const entered = (entries.get(queue) ?? Promise.resolve()).then(enter, enter)
    entries.set(queue, entered)
    try {
      await entered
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
    if (!ledger.spend(use).ok) {
      // Beyond the budget, the ledger does not follow what an owner has stated.
      const spent = ledger.spent > ledger.budget.epsilon ? 'all' : ledger.spent.toFixed(2)
      const state = `${spent} of ${ledger.budget.epsilon} is spent`
      throw refusal(`the task would exceed the budget of this worker: ${state}`)
    }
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

/** Throws for a task whose cost is unknown. */
function useOf(task: TrainingTask, examples: number, noiseShare: number): PrivacyUse {
  const { privacy, gradient, epochs, shape, model } = task
  // One other label would move many examples into the shard or out of it.
  if (task.source === 'idx' && task.classesPerShard > 0)
    throw refusal('the task chooses the examples of this worker by their labels')
  const batchSize = Math.min(task.batchSize, examples)
  if (privacy !== undefined)
    return {
      rate: batchSize / examples,
      steps: epochs * Math.ceil(examples / batchSize),
      noise: privacy.noise,
    }
  const noise = (gradient?.noise ?? 0) * Math.sqrt(noiseShare)
  // Without noise by the members, the coordinator sees the gradient.
  if (noise === 0)
    throw refusal('the task does not hide the examples of this worker from the coordinator')
  return { ...sumCost(parameterCount(shape, model), task.examples), noise }
}

function refusal(reason: string): LearningError {
  return new LearningError('LEARNING_TASK_INVALID', reason)
}
