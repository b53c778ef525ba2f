// The account that a worker keeps of its own examples, so that it need not trust the coordinator with them. It
// computes what each task tells about an example, and refuses the task if that is too much or unknown.

import type { Store } from '@myelin/base'
import { LearningError } from '../errors.ts'
import { parameterCount } from '../network.ts'
import type { TrainingTask } from '../task.ts'
import { loadUses, saveUses } from './account-file.ts'
import { type PrivacyBudget, PrivacyLedger, type PrivacyUse } from './ledger.ts'
import { sumCost } from './summed-gradients.ts'

/** Keeps the account of one worker. */
export class TaskAccount {
  readonly #ledger: PrivacyLedger
  readonly #store: Store | undefined
  readonly #refusal = new AbortController()
  /** Writes follow each other, so that an older account never replaces a newer one. */
  #saved: Promise<unknown> = Promise.resolve()

  private constructor(ledger: PrivacyLedger, store: Store | undefined) {
    this.#ledger = ledger
    this.#store = store
  }

  /** Continues the account in the store. Without a store, it begins with the whole budget. */
  static async open(budget: PrivacyBudget, store?: Store): Promise<TaskAccount> {
    const ledger = new PrivacyLedger(budget)
    for (const use of store === undefined ? [] : await loadUses(store)) ledger.charge(use)
    return new TaskAccount(ledger, store)
  }

  /** Aborts with the error of the first task that is refused. */
  get refused(): AbortSignal {
    return this.#refusal.signal
  }

  /**
   * Enters a task on so many examples, and resolves when that is stored. Throws
   * `LEARNING_TASK_INVALID` if the worker should not do it.
   */
  async enter(task: TrainingTask, examples: number): Promise<void> {
    const use = useOf(task, examples)
    if (use === undefined)
      throw this.#refuse('the task does not hide the examples of this worker from the coordinator')
    if (!this.#ledger.spend(use).ok) {
      const { spent, budget } = this.#ledger
      const state = `${spent.toFixed(2)} of ${budget.epsilon} is spent`
      throw this.#refuse(`the task would exceed the budget of this worker: ${state}`)
    }
    const save = async () => this.#store && (await saveUses(this.#store, this.#ledger.uses))
    this.#saved = this.#saved.then(save, save)
    await this.#saved
  }

  #refuse(reason: string): LearningError {
    const error = new LearningError('LEARNING_TASK_INVALID', reason)
    this.#refusal.abort(error)
    return error
  }
}

function useOf(task: TrainingTask, examples: number): PrivacyUse | undefined {
  const { privacy, gradient, epochs, shape, model } = task
  const batchSize = Math.min(task.batchSize, examples)
  if (privacy !== undefined)
    return {
      rate: batchSize / examples,
      steps: epochs * Math.ceil(examples / batchSize),
      noise: privacy.noise,
    }
  // Without noise by the members, the coordinator sees the gradient.
  if (gradient === undefined || gradient.noise === 0) return undefined
  return { ...sumCost(parameterCount(shape, model), task.examples), noise: gradient.noise }
}
