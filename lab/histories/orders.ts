// Asks whether the answers of overlapping calls fit some order of them, by the checker of linearizability.

import { checkHistory, type Operation } from '@myelin/testkit/histories'
import { demand, type Outcome } from './play.ts'

/** Returns the state after a call, or undefined if the call cannot have had its answer in this state. */
export type Rule<State> = (state: State) => State | undefined

interface Call<State> {
  readonly number: number
  readonly rule: Rule<State>
}

export class Orders<State> {
  readonly #initial: State
  readonly #operations: Operation<Call<State>, boolean>[] = []

  /** States are JSON. */
  constructor(initial: State) {
    this.#initial = initial
  }

  /** A call with an unknown outcome takes effect at any later time, or never. */
  add(
    { is, calledAt, endedAt }: Pick<Outcome<unknown>, 'is' | 'calledAt' | 'endedAt'>,
    rule: Rule<State>,
  ): void {
    const number = this.#operations.length
    const answered = is === 'unknown' ? undefined : { at: endedAt, answer: true }
    this.#operations.push({ client: number, call: { number, rule }, calledAt, answered })
  }

  check(): void {
    const model = {
      initial: JSON.stringify(this.#initial),
      apply: (state: string, { rule }: Call<State>) => {
        const next = rule(JSON.parse(state))
        return {
          state: next === undefined ? state : JSON.stringify(next),
          answer: next !== undefined,
        }
      },
      isRead: () => false,
      describe: ({ number }: Call<State>) => `call ${number}`,
    }
    const { verdict } = checkHistory(model, this.#operations)
    demand(verdict === 'linearizable', 'no order of the calls explains their answers', verdict)
  }
}
