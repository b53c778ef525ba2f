// Questions about the values of columns. Each entry names a view, and has some numbers of its own.

import { vectorLengthMax } from '../limits.ts'
import type { Sum } from '../questions.ts'
import type { View } from './column-profile.ts'
import type { Weighted } from './value-sample.ts'

export const viewLength = 4
/** An entry and its answer have so many numbers. */
const lengths = { ranks: 1, moments: 3 } as const

/**
 * `ranks` takes a point, and gives the rows up to it. `moments` takes a centre and two ends to which values are cut,
 * and gives the rows, their distances from the centre, and the squares of those.
 */
export type ViewKind = keyof typeof lengths

/** Asks about several entries for each view, and resolves with the answers by view. */
export async function askViews(
  sum: Sum,
  kind: ViewKind,
  asked: readonly (readonly [View, readonly number[]])[],
): Promise<number[][]> {
  const length = lengths[kind]
  const entries = asked.flatMap(([{ column, isDate, reading, marker }, numbers]) =>
    Array.from({ length: numbers.length / length }, (_, at) => [
      ...[column, Number(isDate), Number(reading === 'second'), marker],
      ...numbers.slice(at * length, (at + 1) * length),
    ]),
  )
  const answers = new Float64Array(entries.length * length)
  const step = vectorLengthMax / 16
  for (let first = 0; first < entries.length; first += step) {
    const some = entries.slice(first, first + step)
    answers.set(
      await sum({ kind, numbers: Float64Array.from(some.flat()) }, some.length * length),
      first * length,
    )
  }
  const rest = answers.values()
  return asked.map(([, numbers]) => numbers.map(() => rest.next().value!))
}

export function answerViews(
  kind: ViewKind,
  numbers: Float64Array,
  sorted: (view: View) => readonly Weighted[],
): Float64Array {
  const answers: number[] = []
  const step = viewLength + lengths[kind]
  for (let at = 0; at + step <= numbers.length; at += step) {
    const [column = 0, isDate, isSecond, marker = 0, ...own] = numbers.subarray(at, at + step)
    const parts = sorted({
      column,
      isDate: isDate === 1,
      reading: isSecond ? 'second' : 'first',
      marker,
    })
    if (kind === 'moments') answers.push(...momentsOf(parts, own))
    else
      answers.push(
        Math.round(
          parts.reduce((sum, { values, weight }) => sum + weight * rankIn(values, own[0]!), 0),
        ),
      )
  }
  return Float64Array.from(answers)
}

function rankIn(values: Float64Array, point: number): number {
  let [low, high] = [0, values.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (values[middle]! <= point) low = middle + 1
    else high = middle
  }
  return low
}

function momentsOf(
  parts: readonly Weighted[],
  [centre = 0, low = 0, high = 0]: readonly number[],
): number[] {
  let [rows, sum, squares] = [0, 0, 0]
  for (const { values, weight } of parts)
    for (const value of values) {
      const distance = Math.max(low, Math.min(high, value)) - centre
      rows += weight
      sum += weight * distance
      squares += weight * distance ** 2
    }
  return [rows, sum, squares]
}
