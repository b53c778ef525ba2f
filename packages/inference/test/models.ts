// Models that no training has made, and their scores in plain arithmetic.

import { createNetwork, SeededRandom } from '@myelin/learning'
import type { TableModel } from '@myelin/learning/tables'

/** Columns `x0`, `x1` and so on, which need no scaling. With a hidden layer, it has squares. */
export function modelOf(shape: readonly number[], seed = 7): TableModel {
  const [inputs, outputs] = [shape[0]!, shape.at(-1)!]
  const random = new SeededRandom(seed)
  const words = shape.length > 2 ? `dense:${shape[1]} square dense:${outputs}` : undefined
  const network = createNetwork([inputs, outputs], random, words)
  // New biases are 0, which would hide a mistake with them.
  for (const [at, weight] of network.weights.entries())
    if (weight === 0) network.weights[at] = 0.1 * random.normal()
  const column = (name: string) => ({ kind: 'number', name, mean: 0, scale: 1 }) as const
  const classes = Array.from({ length: outputs }, (_, at) => `class ${at}`)
  return {
    network,
    schema: {
      inputs: Array.from({ length: inputs }, (_, at) => ({ ...column(`x${at}`), hasGaps: false })),
      target: outputs === 1 ? column('y') : { kind: 'classes', name: 'y', classes },
    },
  }
}

export function randomRows(inputs: number, count: number): Record<string, number>[] {
  const random = new SeededRandom(count)
  return Array.from({ length: count }, () =>
    Object.fromEntries(Array.from({ length: inputs }, (_, at) => [`x${at}`, random.normal()])),
  )
}

/** With 64-bit floats, and none of the product's code. */
export function plainScores(
  shape: readonly number[],
  weights: Float32Array,
  row: ArrayLike<number>,
): number[] {
  let values = Array.from(row)
  let first = 0
  for (const [layer, outputs] of shape.slice(1).entries()) {
    const inputs = [...values.map((value) => (layer > 0 ? value ** 2 : value)), 1]
    values = Array.from({ length: outputs }, (_, to) =>
      inputs.reduce((sum, value, from) => sum + value * weights[first + from * outputs + to]!, 0),
    )
    first += inputs.length * outputs
  }
  return values
}

/** y = 3 x0 - 2 x1 + 1 */
export const lineModel: TableModel = {
  schema: modelOf([2, 1]).schema,
  network: { shape: [2, 1], weights: Float32Array.of(3, -2, 1) },
}
