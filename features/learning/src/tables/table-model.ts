// What a training on tables gives.

import { demand } from '../errors.ts'
import { modelOf, type Network, networkFromWeights } from '../network.ts'
import type { PrivacyBudget } from '../privacy/ledger.ts'
import type { TableSchema } from './schema.ts'

/** A trained model with its preprocessing. */
export interface TableModel {
  readonly schema: TableSchema
  /** Dense layers from `inputCount` inputs to `outputCount` outputs. Without hidden ones, it is a linear model. With the activation `square` it has a `model`, such as `dense:16 square dense:3`. */
  readonly network: Network
  /** The guarantee for each row that it has learned from, if it was trained with a budget. */
  readonly privacy?: PrivacyBudget
}

/** What follows the hidden layers. */
export type Activation = 'relu' | 'square'

/** Dense layers with one kind of activation between them. Their weights lie as `layersOf(shape)` says. */
export interface DenseForm {
  readonly shape: readonly number[]
  readonly activation: Activation
}

/** Returns undefined for a network with other layers. */
export function denseFormOf(network: Network): DenseForm | undefined {
  if (network.model === undefined) return { shape: network.shape, activation: 'relu' }
  const { layers, inputs } = modelOf(network)
  const isSquare = layers.map(({ kind }) => kind).join() === 'dense,square,dense'
  if (!isSquare) return undefined
  return { shape: [inputs, layers[0]!.numbers[0]!, layers[2]!.numbers[0]!], activation: 'square' }
}

export function requireDenseForm(network: Network): DenseForm {
  const form = denseFormOf(network)
  const mend = 'a model for tables has dense layers with relu between them, or two with square'
  demand(form !== undefined, 'LEARNING_SHAPE_INVALID', `${mend}, and not "${network.model}"`)
  return form
}

export function denseNetwork({ shape, activation }: DenseForm, weights: Float32Array): Network {
  if (activation === 'relu' || shape.length === 2) return networkFromWeights(shape, weights)
  const units = shape.slice(1).map((count) => `dense:${count}`)
  return networkFromWeights([shape[0]!, shape.at(-1)!], weights, units.join(' square '))
}
