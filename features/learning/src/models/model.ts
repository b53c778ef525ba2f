// A network as a text with a word for each layer, such as `picture:1:28 convolution:8:5 relu max-pooling:2 flatten
// dense:10`. So a training task can carry any network, and every worker builds the same one. The words stand for the
// elements of a `Sequential` in PyTorch, one by one.

import { err, ok, type Result } from '@myelin/base'
import { modelValuesMax, modelWordsMax, modelWorkMax, networkParametersMax } from '../limits.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { gelu, relu, square } from './activations.ts'
import { attention } from './attention.ts'
import type { Backend } from './backend.ts'
import { convolution } from './convolution.ts'
import { dense } from './dense.ts'
import { embedding, positions } from './embedding.ts'
import { type LayerPass, type ModelLayer, type Size, valuesOf } from './model-layer.ts'
import { norm } from './norm.ts'
import { averagePooling, maxPooling } from './pooling.ts'

/** Why a text is no model. */
export type ModelFault =
  | 'model_layer_misfit'
  | 'model_outputs_wrong'
  | 'model_too_large'
  | 'model_word_unknown'

/** A layer with its word and its place in the weights. */
export interface PlacedLayer {
  readonly kind: LayerKind
  readonly numbers: readonly number[]
  readonly inputs: Size
  readonly layer: ModelLayer
  readonly weightsAt: number
  readonly weightsEnd: number
}

interface LayerWord {
  /** How many numbers follow the word. */
  readonly numbers: number
  /** Makes the layer, or returns undefined if it does not fit its inputs. */
  make(size: Size, a: number, b: number): ModelLayer | undefined
}

const isPicture = (size: Size) => size.length === 3
const fitsSide = ([, height = 0, width = 0]: Size, side: number) => side <= height && side <= width

const words = {
  /** Channels and side of square pictures. */
  picture: {
    numbers: 2,
    make: (size, channels, side) =>
      valuesOf(size) === channels * side * side ? reshape(size, [channels, side, side]) : undefined,
  },
  /** Number of kernels, and their side. */
  convolution: {
    numbers: 2,
    make: (size, channels, side) =>
      isPicture(size) && fitsSide(size, side) ? convolution(size, channels, side) : undefined,
  },
  'max-pooling': {
    numbers: 1,
    make: (size, side) =>
      isPicture(size) && fitsSide(size, side) ? maxPooling(size, side) : undefined,
  },
  'average-pooling': {
    numbers: 1,
    make: (size, side) =>
      isPicture(size) && fitsSide(size, side) ? averagePooling(size, side) : undefined,
  },
  /** The number of different signs, and the width of their rows. */
  embedding: {
    numbers: 2,
    make: (size, entries, width) =>
      size.length === 1 ? embedding(size, entries, width) : undefined,
  },
  positions: { numbers: 0, make: positions },
  norm: { numbers: 0, make: norm },
  /** The number of heads. */
  attention: {
    numbers: 1,
    make: (size, heads) =>
      size.length === 2 && size[1]! % heads === 0 ? attention(size, heads) : undefined,
  },
  relu: { numbers: 0, make: relu },
  gelu: { numbers: 0, make: gelu },
  square: { numbers: 0, make: square },
  flatten: { numbers: 0, make: (size) => reshape(size, [valuesOf(size)]) },
  /** Number of outputs. */
  dense: {
    numbers: 1,
    make: (size, outputs) => (isPicture(size) ? undefined : dense(size, outputs)),
  },
} as const satisfies Record<string, LayerWord>

/** The first part of each word. */
export type LayerKind = keyof typeof words

function reshape(from: Size, size: Size): ModelLayer {
  const pass: LayerPass = { forward: (_, input) => input, backward: (_, delta) => delta }
  return { size, parameters: [], work: valuesOf(from), open: () => pass }
}

/** A network whose layers and weights are known. */
export interface Model {
  readonly layers: readonly PlacedLayer[]
  /** The number of parameters. */
  readonly parameters: number
  readonly inputs: number
  readonly outputs: number
  /** The values that all layers keep for one example. */
  readonly values: number
  /** Whether the inputs are the numbers of signs, and not those of pixels. */
  readonly readsSigns: boolean
}

/** Reads the text of a model. It may come from a peer. */
export function readModel(
  text: string,
  inputs: number,
  outputs: number,
): Result<Model, ModelFault> {
  const parts = wordsOf(text)
  if (parts.length > modelWordsMax) return err('model_too_large')
  const layers: PlacedLayer[] = []
  let size: Size = [inputs]
  let weightsAt = 0
  let [work, values] = [0, 0]
  for (const part of parts) {
    const read = readLayer(part, size)
    if (!read.ok) return read
    const { layer } = read.value
    const count = layer.parameters.reduce((sum, { shape }) => sum + valuesOf(shape), 0)
    const weightsEnd = weightsAt + count
    work += layer.work
    values += valuesOf(layer.size) + (layer.kept ?? 0)
    if (weightsEnd > networkParametersMax || values > modelValuesMax || work > modelWorkMax)
      return err('model_too_large')
    layers.push({ ...read.value, inputs: size, weightsAt, weightsEnd })
    size = layer.size
    weightsAt = weightsEnd
  }
  if (size.length !== 1 || size[0] !== outputs || weightsAt === 0) return err('model_outputs_wrong')
  const readsSigns = layers[0]?.kind === 'embedding'
  return ok({ layers, parameters: weightsAt, inputs, outputs, values, readsSigns })
}

/** The first word of a model that names no layer, or has the wrong numbers. */
export function unknownWord(text: string): string | undefined {
  return wordsOf(text).find((part) => readWord(part) === undefined)
}

export function wordsOf(text: string): string[] {
  return text.trim().split(/\s+/, modelWordsMax + 1)
}

function readWord(part: string): Pick<PlacedLayer, 'kind' | 'numbers'> | undefined {
  const [name = '', ...texts] = part.split(':', 4)
  if (!Object.hasOwn(words, name)) return undefined
  const kind = name as LayerKind
  const areNumbers = texts.every((text) => /^[1-9][0-9]{0,5}$/.test(text))
  if (!areNumbers || texts.length !== words[kind].numbers) return undefined
  return { kind, numbers: texts.map(Number) }
}

function readLayer(
  part: string,
  size: Size,
): Result<Pick<PlacedLayer, 'kind' | 'layer' | 'numbers'>, ModelFault> {
  const read = readWord(part)
  if (read === undefined) return err('model_word_unknown')
  const { kind, numbers } = read
  const word: LayerWord = words[kind]
  const [a = 0, b = 0] = numbers
  const layer = word.make(size, a, b)
  return layer === undefined ? err('model_layer_misfit') : ok({ kind, layer, numbers })
}

/** Returns the weights that a training begins with. */
export function firstWeights(model: Model, random: SeededRandom): Float32Array {
  const weights = new Float32Array(model.parameters)
  let at = 0
  for (const { layer } of model.layers)
    for (const parameter of layer.parameters)
      for (const end = at + valuesOf(parameter.shape); at < end; at += 1)
        weights[at] = parameter.first(random)
  return weights
}

/** A model with memory for a batch. */
export class ModelPass {
  readonly #layers: readonly (PlacedLayer & { readonly pass: LayerPass })[]

  constructor(model: Model, rowsMax: number, backend: Backend) {
    this.#layers = model.layers.map((placed) => {
      return { ...placed, pass: placed.layer.open(rowsMax, backend) }
    })
  }

  /** Returns the outputs, which the next call overwrites. */
  forward(weights: Float32Array, input: Float32Array, rows: number): Float32Array {
    return this.#layers.reduce((values, { pass, weightsAt, weightsEnd }) => {
      return pass.forward(weights.subarray(weightsAt, weightsEnd), values, rows)
    }, input)
  }

  /** Adds the gradient of all weights to `gradient`. `delta` is that of the outputs of `forward`. */
  backward(weights: Float32Array, delta: Float32Array, rows: number, gradient: Float32Array): void {
    const firstWithWeights = this.#layers.findIndex((one) => one.weightsEnd > 0)
    let values = delta
    for (let at = this.#layers.length - 1; at >= firstWithWeights; at -= 1) {
      const { pass, weightsAt, weightsEnd } = this.#layers[at]!
      const [own, ofOwn] = [weights, gradient].map((all) => all.subarray(weightsAt, weightsEnd))
      values = pass.backward(own!, values, rows, ofOwn!, at === firstWithWeights)
    }
  }
}
