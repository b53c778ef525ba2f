// Reduces a history that is not linearizable to a few answers that contradict each other. Each step
// makes it easier to explain, so what still fails is a reason why the whole fails:
//
// - What comes after the first answer that cannot be explained is left out.
// - What was answered before some moment is left out, if the rest fails from every state.
// - Answers are forgotten. The call may then have taken effect at any later time, or never.

import type { Model, Operation, Value } from './history.ts'
import { searchLoosely, searchOrder } from './search.ts'

/** Answers that cannot all be true. */
export interface Contradiction<Call, Answer extends Value> {
  /** The part of the object that they concern; empty if the model has no parts. */
  readonly part: string
  readonly operations: readonly Operation<Call, Answer>[]
  /** Whether they contradict each other whatever the state was before the first of them. */
  readonly isFromAnyState: boolean
  /** Whether each of them is needed. If not, the limit was reached before all were tried. */
  readonly isSmallest: boolean
}

type History<Call, Answer extends Value> = readonly Operation<Call, Answer>[]

/** `history` must have failed. The limits are for all reduced histories, and for each of them. */
export function findContradiction<State extends Value, Call, Answer extends Value>(
  model: Model<State, Call, Answer>,
  history: History<Call, Answer>,
  { stepsMax, attemptStepsMax }: { readonly stepsMax: number; readonly attemptStepsMax: number },
): Omit<Contradiction<Call, Answer>, 'part'> {
  let stepsLeft = stepsMax
  /** Whether the operations certainly fail from all of the states. Undefined if the limit is reached. */
  const failsIn =
    (search: typeof searchOrder) =>
    (operations: History<Call, Answer>, states: readonly State[]) => {
      for (const initial of states) {
        const limit = Math.min(stepsLeft, attemptStepsMax)
        const { found, steps } = search({ ...model, initial }, operations, limit)
        stepsLeft -= steps
        if (found !== 'nothing') return found === 'limit' ? undefined : false
      }
      return true
    }
  // The loose search is quicker. If it sees the contradiction, it can do most of the work.
  const isPlain = failsIn(searchLoosely)(history, [model.initial])
  const fails = failsIn(isPlain ? searchLoosely : searchOrder)

  const answers = history.flatMap(({ answered }) => answered?.at ?? []).sort(byNumber)
  const isEnough = (count: number) => fails(until(history, answers[count - 1]), [model.initial])
  const end = answers[leastThat(answers.length, isEnough) - 1]
  const beginning = until(history, end)

  // An answer that nothing could have led to explains itself.
  const alone = beginning.find((one) => {
    const others = beginning.map((other) =>
      other === one ? one : { ...other, answered: undefined },
    )
    return one.answered?.at === end && fails(others, [model.initial])
  })
  if (alone !== undefined) return { operations: [alone], isFromAnyState: false, isSmallest: true }

  const calls = beginning.map(({ calledAt }) => calledAt).sort(byNumber)
  const latest = (count: number) => since(beginning, calls.at(-count) ?? 0)
  const before = (operations: History<Call, Answer>) => model.statesBefore?.(operations) ?? []
  const count = leastThat(calls.length + 1, (some) => {
    const operations = latest(some)
    const states = before(operations)
    return states.length > 0 && fails(operations, states)
  })
  const isFromAnyState = count <= calls.length
  const rest = isFromAnyState ? latest(count) : beginning
  const states = isFromAnyState ? before(rest) : [model.initial]
  const reduced = forget(rest, (operations) => fails(operations, states))
  const { kept, isSmallest } = isPlain
    ? forget(reduced.kept, (operations) => failsIn(searchOrder)(operations, states))
    : reduced
  const operations = kept.filter(({ answered }) => answered !== undefined)
  return { operations, isFromAnyState, isSmallest }
}

/** Forgets as many answers as possible while `fails` holds, first of large groups, then of single ones. */
function forget<Call, Answer extends Value>(
  history: History<Call, Answer>,
  fails: (operations: History<Call, Answer>) => boolean | undefined,
): { kept: History<Call, Answer>; isSmallest: boolean } {
  const operations = history.toSorted((one, other) => one.calledAt - other.calledAt)
  let isSmallest = true
  for (let size = operations.length; size >= 1; size = Math.floor(size / 2)) {
    isSmallest = true
    for (let start = 0; start < operations.length; start += size) {
      const group = operations.slice(start, start + size)
      if (group.every(({ answered }) => answered === undefined)) continue
      const forgotten = group.map((operation) => ({ ...operation, answered: undefined }))
      const outcome = fails(operations.toSpliced(start, group.length, ...forgotten))
      if (outcome) operations.splice(start, group.length, ...forgotten)
      isSmallest &&= outcome !== undefined
    }
  }
  return { kept: operations, isSmallest }
}

/**
 * Returns the least number from 1 to `max` that is enough, if it is certain that `max` is. Small
 * numbers are tried first, because they take less time.
 */
function leastThat(max: number, isEnough: (count: number) => boolean | undefined): number {
  let [tooFew, enough] = [0, 1]
  while (enough < max && !isEnough(enough)) [tooFew, enough] = [enough, Math.min(2 * enough, max)]
  while (enough - tooFew > 1) {
    const middle = Math.floor((tooFew + enough) / 2)
    if (isEnough(middle)) enough = middle
    else tooFew = middle
  }
  return enough
}

/** What was known at a moment. */
function until<Call, Answer extends Value>(
  history: History<Call, Answer>,
  end = Number.POSITIVE_INFINITY,
): History<Call, Answer> {
  return history
    .filter(({ calledAt }) => calledAt <= end)
    .map((one) => (one.answered && one.answered.at > end ? { ...one, answered: undefined } : one))
}

/** Calls that were in flight at the start may have taken effect before it. */
function since<Call, Answer extends Value>(
  history: History<Call, Answer>,
  start: number,
): History<Call, Answer> {
  return history
    .filter(({ answered }) => answered === undefined || answered.at >= start)
    .map((one) => (one.calledAt < start ? { ...one, answered: undefined } : one))
}

function byNumber(one: number, other: number): number {
  return one - other
}
