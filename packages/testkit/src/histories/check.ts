// Judges whether a history is linearizable: whether each call could have taken effect in one moment
// between its beginning and its answer (Herlihy and Wing 1990). The judgement is limited in steps, so
// it takes a bounded time and is the same on every machine.

import { assert } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { type Contradiction, findContradiction } from './contradiction.ts'
import type { Model, Operation, Value } from './history.ts'
import { searchOrder } from './search.ts'

export type HistoryVerdict<Call, Answer extends Value> =
  | {
      readonly verdict: 'linearizable'
      /** For each part, an order that explains all answers. */
      readonly orders: ReadonlyMap<string, readonly Operation<Call, Answer>[]>
    }
  | ({ readonly verdict: 'not_linearizable' } & Contradiction<Call, Answer>)
  /** The limit was reached before anything was certain. */
  | { readonly verdict: 'unknown'; readonly parts: readonly string[] }

export interface CheckOptions {
  /** How many calls are tried for each part of the object before the verdict is `unknown`. */
  readonly stepsMax?: number
}

/** A second or two for numbers and short texts. Ten steps take up to about 200 bytes of memory. */
export const checkStepsMax = 10_000_000
/** All parts get this fraction of the steps before any part gets more, and so on. */
const shares = [1 / 1000, 1 / 100, 1 / 10, 1]

/** Steps for each attempt to reduce a history that fails, however quickly it does. */
const attemptStepsMin = 10_000

/** Judges a history, and names a smallest contradiction if it is not linearizable. */
export function checkHistory<State extends Value, Call, Answer extends Value>(
  model: Model<State, Call, Answer>,
  history: readonly Operation<Call, Answer>[],
  options: CheckOptions = {},
): HistoryVerdict<Call, Answer> {
  checkOptions('checkHistory', options, { stepsMax: is.number })
  const stepsMax = options.stepsMax ?? checkStepsMax
  for (const { calledAt, answered } of history)
    assert(answered === undefined || answered.at >= calledAt, 'an answer comes after its call')
  const orders = new Map<string, readonly Operation<Call, Answer>[]>()
  let parts = [...Map.groupBy(history, ({ call }) => model.partOf?.(call) ?? '')]
  // One part that fails decides, so those that are easy to judge come first.
  for (const share of shares) {
    const undecided: typeof parts = []
    for (const [part, operations] of parts) {
      const result = searchOrder(model, operations, share * stepsMax)
      if (result.found === 'nothing') {
        // What is left of a history seldom takes longer than the whole.
        const limits = { stepsMax, attemptStepsMax: 2 * result.steps + attemptStepsMin }
        return {
          verdict: 'not_linearizable',
          part,
          ...findContradiction(model, operations, limits),
        }
      }
      if (result.found === 'order') orders.set(part, result.order)
      else undecided.push([part, operations])
    }
    parts = undecided
  }
  if (parts.length > 0) return { verdict: 'unknown', parts: parts.map(([part]) => part) }
  return { verdict: 'linearizable', orders }
}
