// A network and its parameters, which lie in one flat Float32Array. That is also what is sent and averaged.
//
// Unless a network has a model (models/model.ts), it is a multilayer perceptron with dense layers, ReLU
// between them, and softmax at the end.
//
// Each layer in turn has its matrix, row by row, and then one bias for each output unit. A row
// belongs to one input unit, so that a zero input skips a row whose values lie together in memory.

import { type Dataset, pixelsOf } from './dataset.ts'
import { demand } from './errors.ts'
import type { Layer } from './layer.ts'
import { createSparseRows, forwardLayer, rectify, type SparseRows } from './layer-kernels.ts'
import { networkLayersMax, networkParametersMax, networkUnitsMax } from './limits.ts'
import { firstWeights, type Model, readModel, unknownWord } from './models/model.ts'
import type { SeededRandom } from './seeded-random.ts'

/** The number of units in each layer, inputs first, such as `[784, 200, 10]`. */
export type NetworkShape = readonly number[]

/** A network and its parameters. */
export interface Network {
  /** The number of units in each layer. */
  readonly shape: NetworkShape
  /**
   * All parameters: for each layer the matrix, one row for each input unit, and then the biases.
   * Training changes them in place.
   */
  readonly weights: Float32Array
  /**
   * The layers between the inputs and the outputs, such as `'dense:200 relu dense:10'`, if the network is
   * no multilayer perceptron. `shape` then has the inputs and the outputs only.
   */
  readonly model?: string
}

/**
 * Creates a network with He's initialisation (He et al. 2015): the weights are normal with the
 * variance 2 / inputs, and the biases are 0.
 */
export function createNetwork(shape: NetworkShape, random: SeededRandom, model?: string): Network {
  if (model !== undefined)
    return { shape: [...shape], weights: firstWeights(requireModel(shape, model), random), model }
  const weights = new Float32Array(parameterCount(shape))
  for (const layer of layersOf(shape)) {
    const deviation = Math.sqrt(2 / layer.inputs)
    for (let at = layer.matrixAt; at < layer.biasAt; at += 1)
      weights[at] = deviation * random.normal()
  }
  return { shape: [...shape], weights }
}

/** Creates a network with existing weights. It keeps `weights` and does not copy them. */
export function networkFromWeights(
  shape: NetworkShape,
  weights: Float32Array,
  model?: string,
): Network {
  const expected = parameterCount(shape, model)
  demand(
    weights.length === expected,
    'LEARNING_WEIGHTS_INVALID',
    `the shape ${shape.join('-')} needs ${expected} weights, and not ${weights.length}`,
  )
  return { shape: [...shape], weights, ...(model !== undefined && { model }) }
}

/**
 * Returns the number of parameters of a network with this shape. Throws `LEARNING_SHAPE_INVALID`
 * for a shape outside the limits in limits.ts, or if the model cannot be read or does not fit the shape.
 */
export function parameterCount(shape: NetworkShape, model?: string): number {
  if (model !== undefined) return requireModel(shape, model).parameters
  const count = countParameters(shape)
  demand(
    count !== undefined,
    'LEARNING_SHAPE_INVALID',
    `the shape ${shape.join('-')} is outside the limits; use 2 to ${networkLayersMax} layers of at most ` +
      `${networkUnitsMax} units, with at most ${networkParametersMax} parameters in all`,
  )
  return count
}

/**
 * Does the same for a shape that a peer sent, and returns undefined where `parameterCount` throws.
 */
export function countParameters(shape: NetworkShape, model?: string): number | undefined {
  if (model !== undefined) {
    const read = shape.length === 2 ? readModel(model, shape[0]!, shape[1]!) : undefined
    return read?.ok === true ? read.value.parameters : undefined
  }
  if (shape.length < 2 || shape.length > networkLayersMax) return undefined
  let count = 0
  for (const [index, units] of shape.entries()) {
    if (!Number.isInteger(units) || units < 1 || units > networkUnitsMax) return undefined
    if (index > 0) count += ((shape[index - 1] ?? 0) + 1) * units
  }
  return count > networkParametersMax ? undefined : count
}

/** Returns the layers of a network, which may also be a multilayer perceptron. */
export function modelOf({ shape, model }: Pick<Network, 'shape' | 'model'>): Model {
  const units = shape.slice(1).map((count) => `dense:${count}`)
  return requireModel([shape[0] ?? 0, shape.at(-1) ?? 0], model ?? units.join(' relu '))
}

function requireModel(shape: NetworkShape, text: string): Model {
  const isPair = shape.length === 2
  const mend = 'a network with a model has a shape of two numbers, its inputs and outputs'
  demand(isPair, 'LEARNING_SHAPE_INVALID', mend)
  const model = readModel(text, shape[0]!, shape[1]!)
  const fault = model.ok ? '' : model.fault
  const word = fault === 'model_word_unknown' ? unknownWord(text) : undefined
  const place = word === undefined ? '' : ` at ${JSON.stringify(word.slice(0, 200))}`
  const what = `${JSON.stringify(text.slice(0, 200))} is no model from ${shape[0]} inputs to ${shape[1]} outputs`
  demand(model.ok, 'LEARNING_SHAPE_INVALID', `${what}: ${fault}${place}`)
  return model.value
}

/** Returns the dense layers of a shape, from the inputs to the outputs. */
export function layersOf(shape: NetworkShape): Layer[] {
  const layers: Layer[] = []
  let at = 0
  for (let index = 1; index < shape.length; index += 1) {
    const inputs = shape[index - 1] ?? 0
    const outputs = shape[index] ?? 0
    layers.push({ inputs, outputs, matrixAt: at, biasAt: at + inputs * outputs })
    at += (inputs + 1) * outputs
  }
  return layers
}

/**
 * The memory that a forward pass over `rows` examples writes to. It is allocated once and used for
 * each batch.
 */
export interface Activations {
  /** The inputs of each layer, as lists of non-zero entries. */
  readonly inputs: readonly SparseRows[]
  /** The outputs of each layer, before ReLU or softmax. */
  readonly outputs: readonly Float64Array[]
}

export function createActivations(shape: NetworkShape, rows: number): Activations {
  const layers = layersOf(shape)
  return {
    inputs: layers.map((layer) => createSparseRows(rows, layer.inputs)),
    outputs: layers.map((layer) => new Float64Array(rows * layer.outputs)),
  }
}

/**
 * Computes the outputs of the last layer for `rows` examples that are already loaded into the first
 * input.
 */
export function forward(
  weights: Float32Array,
  layers: readonly Layer[],
  activations: Activations,
  rows: number,
): Float64Array {
  let output = activations.outputs[0]!
  for (const [index, layer] of layers.entries()) {
    if (index > 0) rectify(output, rows, layer.inputs, activations.inputs[index]!)
    output = activations.outputs[index]!
    forwardLayer(weights, layer, activations.inputs[index]!, rows, output)
  }
  return output
}

/** Throws unless the pictures match the inputs of the network, and the labels its outputs. */
export function requireFit(network: Network, data: Dataset): void {
  const inputs = network.shape[0]
  const outputs = network.shape.at(-1) ?? 0
  demand(
    pixelsOf(data) === inputs,
    'LEARNING_DATASET_INVALID',
    `the pictures have ${pixelsOf(data)} pixels, but the network has ${inputs} inputs`,
  )
  for (const label of data.labels) {
    demand(
      label < outputs,
      'LEARNING_DATASET_INVALID',
      `the label ${label} has no output; the network has ${outputs} outputs`,
    )
  }
}
