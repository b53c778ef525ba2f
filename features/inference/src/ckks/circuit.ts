// A model as CKKS computes it, and the rows for which its scores are right. The server cannot see a value that
// overflows, and the client does not have the weights. So the server works out a norm below which no row can overflow
// or lose precision, and the client keeps to it. Pure.

import { denseFormOf, layersOf } from '@myelin/learning/scoring'
import type { TableModel } from '@myelin/learning/tables'
import { InferenceError } from '../errors.ts'
import { hiddenMax, outputsMax, rowNormMax, scoreErrorMax, scoreMax, widthMax } from '../limits.ts'
import type { Circuit, DenseLayer } from './dense-layer.ts'
import { parameterSets, periodOf } from './layout.ts'

/**
 * The noise that a value has when it enters the first and the second layer. These are several times the deviations
 * that follow from the scales and from seven rotations.
 */
const valueNoise = [1e-9, 1e-7] as const
/** The same for an encoded weight, before it is divided by its scale. */
const weightNoise = 2 ** 8

/** Throws `INFERENCE_MODEL_UNFIT`. */
export function circuitOf({ schema, network }: TableModel): Circuit & { readonly normMax: number } {
  const form = denseFormOf(network)
  const retrain = 'train the model with --activation square'
  if (form === undefined)
    throw unfit(`CKKS cannot compute the layers "${network.model}"; ${retrain}`)
  const { shape, activation } = form
  if (shape.length > 2 && activation !== 'square')
    throw unfit(`CKKS cannot compute the activation ${activation}; ${retrain}`)
  const [inputs, outputs] = [shape[0]!, shape.at(-1)!]
  if (inputs > widthMax || outputs > outputsMax || (shape.length > 2 && shape[1]! > hiddenMax)) {
    const most = `${widthMax} inputs, ${hiddenMax} hidden units and ${outputsMax} outputs`
    throw unfit(`the layers ${shape.join('-')} are too large; train a model with at most ${most}`)
  }
  const layers = layersOf(shape).map(({ inputs, outputs, matrixAt, biasAt }) => ({
    inputs,
    outputs,
    matrix: network.weights.slice(matrixAt, biasAt),
    biases: network.weights.slice(biasAt, biasAt + outputs),
  }))
  let normMax = rowNormMax
  while (normMax >= 1 && !isSafe(layers, normMax)) normMax /= 2
  // An ordinary row has about 1 in each column.
  if (normMax < 2 * Math.sqrt(schema.inputs.length))
    throw unfit(
      'the weights are too large for CKKS, so ordinary rows would get wrong scores; train the model again, with fewer rounds or columns',
    )
  const parameters = shape.length > 2 ? 'square' : 'linear'
  const width = periodOf(Math.max(2, ...shape))
  return { layout: { parameters, width, inputs, outputs }, layers, normMax }
}

/** The greatest size of a value, and its greatest error. */
interface Bound {
  readonly size: number
  readonly error: number
}

function isSafe([first, second]: readonly DenseLayer[], norm: number): boolean {
  const scales: readonly number[] =
    parameterSets[second === undefined ? 'linear' : 'square'].weightScales
  // By Cauchy and Schwarz, a sum is at most the norm of the row times that of the weights.
  const sums = unitsOf(first!, (weights, bias) => {
    const length = Math.hypot(...weights)
    const error = valueNoise[0] * (1 + length) + (weightNoise / scales[0]!) * norm
    return { size: length * norm + Math.abs(bias), error }
  })
  const fits = ({ size, error }: Bound) => size < scoreMax && error <= scoreErrorMax
  if (second === undefined) return sums.every(fits)
  const squares = sums.map(({ size, error }) => ({
    size: size ** 2,
    error: 2 * size * error + valueNoise[1],
  }))
  const scores = unitsOf(second, (weights, bias) =>
    squares.reduce(
      (sum, { size, error }, at) => ({
        size: sum.size + Math.abs(weights[at]!) * size,
        error: sum.error + Math.abs(weights[at]!) * error + (weightNoise / scales[1]!) * size,
      }),
      { size: Math.abs(bias), error: valueNoise[1] },
    ),
  )
  return scores.every(fits)
}

function unitsOf(
  { inputs, outputs, matrix, biases }: DenseLayer,
  bound: (weights: readonly number[], bias: number) => Bound,
): Bound[] {
  return Array.from(biases, (bias, unit) =>
    bound(
      Array.from({ length: inputs }, (_, from) => matrix[from * outputs + unit]!),
      bias,
    ),
  )
}

function unfit(message: string): InferenceError {
  return new InferenceError('INFERENCE_MODEL_UNFIT', message)
}
