// Draws operations under each other, with the time from left to right.

import type { Model, Operation, Value } from './history.ts'

/**
 * Returns one line for each operation, in the order of their calls. The bars show which of them were
 * in progress at the same time, but not how long they took.
 */
export function drawHistory<Call, Answer extends Value>(
  model: Pick<Model<never, Call, Answer>, 'describe'>,
  operations: readonly Operation<Call, Answer>[],
): string[] {
  const sorted = operations.toSorted((one, other) => one.calledAt - other.calledAt)
  const times = sorted.flatMap(({ calledAt, answered }) => [calledAt, answered?.at ?? calledAt])
  const moments = [...new Set(times)].sort((one, other) => one - other)
  const labels = sorted.map(({ client, call, answered }) => {
    const answer = answered === undefined ? 'no answer' : JSON.stringify(answered.answer)
    return `${client}: ${model.describe(call)} → ${answer}`
  })
  const width = Math.max(0, ...labels.map(({ length }) => length))
  return sorted.map(({ calledAt, answered }, i) => {
    const start = 2 * moments.indexOf(calledAt)
    const end = answered === undefined ? 2 * moments.length : 2 * moments.indexOf(answered.at)
    const bar = `├${'─'.repeat(Math.max(0, end - start - 1))}${answered === undefined ? '…' : '┤'}`
    return `${labels[i]?.padEnd(width)}  ${' '.repeat(start)}${bar}`
  })
}
