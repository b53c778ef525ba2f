// Pays for questions with noise before they are answered. Each row is in one part, so a pass over all parts
// costs as much as one question about all rows.

import type { TaskAccount } from '../../task-account.ts'
import type { Question } from '../questions.ts'
import { asksForRules } from '../survey/labels.ts'

/** Half of δ is kept for the chance that the label of a single row passes its threshold. */
export const tableDelta = 1e-5
export const noiseDelta: number = tableDelta / 2

/** `labels` only repeats what `label-sizes` has chosen, and the answers to the others depend on no row. */
export function isFree(question: Question): boolean {
  return question.kind === 'labels' || question.kind === 'doubts' || asksForRules(question)
}

export class PassAccount {
  readonly #account: TaskAccount
  #paid = { noise: 0, passes: 0 }
  readonly #used = new Set<number>()

  constructor(account: TaskAccount) {
    this.#account = account
  }

  /** `noise` is what the payer can rely on. Throws `LEARNING_TASK_INVALID` beyond the budget. */
  async pay(question: Question, noise: number): Promise<void> {
    const { kind, part = 0, passes = 1 } = question
    if (isFree(question)) return
    if (kind !== 'gradients') return await this.#account.spend({ rate: 1, steps: 1, noise })
    if (this.#used.has(part)) {
      this.#paid.passes -= 1
      this.#used.clear()
    }
    if (this.#paid.noise !== noise || this.#paid.passes < 1) {
      await this.#account.spend({ rate: 1, steps: passes, noise })
      this.#paid = { noise, passes }
      this.#used.clear()
    }
    this.#used.add(part)
  }

  /** Call it when the rows are divided anew. */
  forget(): void {
    this.#paid = { noise: 0, passes: 0 }
    this.#used.clear()
  }
}
