// Sends the change of each layer as the product of two narrow matrices (PowerSGD, Vogels et al. 2019,
// algorithm 1). Each worker finds its own, since the coordinator has a star of workers and no ring. It
// therefore repeats the step that the authors do once a round, and begins with the same random matrix
// each time.
//
//   for each layer: left (inputs x rank) · right (outputs x rank) · biases, all f32 LE
//
// A matrix for which that would be longer is sent as it is.

import type { Result } from '@myelin/base'
import { type WeightsFault, weightsFromBytes, weightsToBytes } from '../federated.ts'
import { valuesOf } from '../models/model-layer.ts'
import { modelOf, type Network } from '../network.ts'
import { SeededRandom } from '../seeded-random.ts'

/** The number of columns of the narrow matrices. */
const rank = 8
/** How often the matrices are improved. */
const steps = 2
/** What is left of a column is a rounding error if it is a smaller share than this. */
const errorShare = 1e-5

/** A matrix in the weights. Biases are matrices with one row. */
interface Matrix {
  readonly inputs: number
  readonly outputs: number
}

type Layers = Pick<Network, 'shape' | 'model'>

/** Returns the factors of a change of the weights of a network. */
export function encodeLowRank(change: Float32Array, layers: Layers): Uint8Array {
  const matrices = matricesOf(layers)
  let at = 0
  const parts = matrices.flatMap((matrix) => {
    const start = at
    at += matrix.inputs * matrix.outputs
    const values = change.subarray(start, at)
    return isWorthwhile(matrix) ? factors(values, matrix) : [values]
  })
  const all = new Float32Array(valuesFor(matrices))
  at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return weightsToBytes(all)
}

/** Multiplies the factors. */
export function decodeLowRank(
  bytes: Uint8Array,
  layers: Layers,
): Result<Float32Array, WeightsFault> {
  const matrices = matricesOf(layers)
  const read = weightsFromBytes(bytes, valuesFor(matrices))
  if (!read.ok) return read
  const length = matrices.reduce((sum, { inputs, outputs }) => sum + inputs * outputs, 0)
  const change = new Float32Array(length)
  let to = 0
  let at = 0
  const next = (length: number) => {
    at += length
    return read.value.subarray(at - length, at)
  }
  for (const matrix of matrices) {
    const { inputs, outputs } = matrix
    const values = change.subarray(to, to + inputs * outputs)
    to += values.length
    if (isWorthwhile(matrix)) {
      const left = next(inputs * rank)
      multiply(left, next(outputs * rank), values)
    } else values.set(next(values.length))
  }
  return { ok: true, value: change }
}

function matricesOf(layers: Layers): Matrix[] {
  return modelOf(layers).layers.flatMap(({ layer }) =>
    layer.parameters.map(({ shape, isMatrix = false }) => {
      const [first = 0, ...rest] = shape
      if (isMatrix) return { inputs: valuesOf(rest), outputs: first }
      return rest.length === 0
        ? { inputs: 1, outputs: first }
        : { inputs: first, outputs: valuesOf(rest) }
    }),
  )
}

function isWorthwhile({ inputs, outputs }: Matrix): boolean {
  return rank * (inputs + outputs) < inputs * outputs
}

function valuesFor(matrices: readonly Matrix[]): number {
  return matrices.reduce((sum, matrix) => {
    const { inputs, outputs } = matrix
    return sum + (isWorthwhile(matrix) ? rank * (inputs + outputs) : inputs * outputs)
  }, 0)
}

function factors(matrix: Float32Array, { inputs, outputs }: Matrix): Float32Array[] {
  const random = new SeededRandom(rank)
  const right = Float32Array.from({ length: outputs * rank }, () => random.normal())
  const left = new Float32Array(inputs * rank)
  for (let step = 0; step < 2 * steps; step += 1) {
    const isLeft = step % 2 === 0
    const [target, source] = isLeft ? [left.fill(0), right] : [right.fill(0), left]
    for (let row = 0; row < inputs; row += 1)
      for (let column = 0; column < outputs; column += 1) {
        const value = matrix[row * outputs + column]!
        if (value === 0) continue
        const to = rank * (isLeft ? row : column)
        const from = rank * (isLeft ? column : row)
        for (let of = 0; of < rank; of += 1) target[to + of]! += value * source[from + of]!
      }
    if (isLeft) orthonormalise(left)
  }
  return [left, right]
}

/** Makes the columns perpendicular to each other and gives them the length 1 (Gram and Schmidt). */
function orthonormalise(matrix: Float32Array): void {
  const product = (a: number, b: number) => {
    let sum = 0
    for (let row = 0; row < matrix.length; row += rank) sum += matrix[row + a]! * matrix[row + b]!
    return sum
  }
  for (let column = 0; column < rank; column += 1) {
    const whole = Math.sqrt(product(column, column))
    for (let before = 0; before < column; before += 1) {
      const share = product(column, before)
      for (let row = 0; row < matrix.length; row += rank)
        matrix[row + column]! -= share * matrix[row + before]!
    }
    const length = Math.sqrt(product(column, column))
    // A change of a lower rank leaves columns of rounding errors.
    const scale = length > errorShare * whole ? 1 / length : 0
    for (let row = 0; row < matrix.length; row += rank) matrix[row + column]! *= scale
  }
}

function multiply(left: Float32Array, right: Float32Array, target: Float32Array): void {
  const outputs = right.length / rank
  for (let at = 0; at < target.length; at += 1) {
    const row = Math.floor(at / outputs) * rank
    const column = (at % outputs) * rank
    let sum = 0
    for (let of = 0; of < rank; of += 1) sum += left[row + of]! * right[column + of]!
    target[at] = sum
  }
}
