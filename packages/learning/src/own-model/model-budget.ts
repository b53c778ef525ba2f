// The account that the coordinator keeps of a training of your own model. It is stored before the tasks of a round
// leave, so a round that is repeated, also after a restart, is paid again.

import type { Store } from '@myelin/base'
import { LearningError } from '../errors.ts'
import { TaskAccount } from '../task-account.ts'
import { modelDelta } from './hiding.ts'
import type { ModelPrivacy } from './model-events.ts'

export class ModelBudget {
  readonly #account: TaskAccount
  readonly #noise: number
  /** Whether the last payment has not been used yet. */
  #isPaid = false

  /** `rounds` are those of the checkpoint, which count even if the account is gone. */
  static async open({ epsilon, noise }: ModelPrivacy, store: Store, rounds: number) {
    const account = await TaskAccount.open({ epsilon, delta: modelDelta }, store)
    const steps = rounds - account.uses.reduce((sum, use) => sum + use.steps, 0)
    if (steps > 0) await account.spend({ rate: 1, steps, noise })
    return new ModelBudget(account, noise)
  }

  private constructor(account: TaskAccount, noise: number) {
    this.#account = account
    this.#noise = noise
  }

  get spent(): number {
    return this.#account.spent
  }

  /** Resolves to false if another round would exceed the budget. */
  async pay(): Promise<boolean> {
    try {
      if (!this.#isPaid) await this.#account.spend({ rate: 1, steps: 1, noise: this.#noise })
    } catch (error) {
      if (error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID') return false
      throw error
    }
    this.#isPaid = true
    return true
  }

  /** Call it before noisy results can leave the workers. */
  use(): void {
    this.#isPaid = false
  }
}
