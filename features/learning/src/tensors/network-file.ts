// A trained network as a file that PyTorch loads into a `Sequential`, whose elements are the layers of the network.
// There, a matrix has a row for each output.

import { err, ok, type Result } from '@myelin/base'
import { weightsFromBytes, weightsToBytes } from '../federated.ts'
import type { Model } from '../models/model.ts'
import { type Parameter, turn, valuesOf } from '../models/model-layer.ts'
import { countParameters, modelOf, type Network, networkFromWeights } from '../network.ts'
import {
  decodeSafetensors,
  encodeSafetensors,
  type SafetensorsFault,
  safetensorsMetadata,
  type Tensor,
} from './safetensors.ts'

export type NetworkFileFault = SafetensorsFault | 'network_layers_wrong' | 'network_not_finite'

/** What a network consists of, without its weights. */
export type NetworkForm = Pick<Network, 'shape' | 'model'>

interface NamedParameter {
  readonly name: string
  readonly parameter: Parameter
  readonly at: number
  readonly end: number
}

/** Returns the network as a safetensors file with the tensors `0.weight`, `0.bias`, `2.weight` and so on. */
export function networkToFile(network: Network): Uint8Array {
  const { shape, model } = network
  // The names of tensors do not tell a convolution from other layers.
  const form = model !== undefined && { model, shape: shape.join('-') }
  return encodeSafetensors(networkTensors(network), { format: 'pt', ...form })
}

export function networkTensors(network: Network): Record<string, Tensor> {
  const tensors: Record<string, Tensor> = {}
  for (const { name, parameter, at, end } of parametersOf(modelOf(network)))
    tensors[name] = {
      type: 'F32',
      shape: parameter.shape,
      data: weightsToBytes(toRows(network.weights.subarray(at, end), parameter)),
    }
  return tensors
}

/**
 * Reads a file that `networkToFile` has written, or one of such a network in PyTorch. Files of PyTorch do not say
 * which layers a network has, so pass its form if it has others than dense ones with ReLU between them.
 */
export function networkFromFile(
  bytes: Uint8Array,
  form?: NetworkForm,
): Result<Network, NetworkFileFault> {
  const read = decodeSafetensors(bytes)
  if (!read.ok) return read
  const tensors = read.value
  const { shape, model } = form ?? describedForm(bytes) ?? denseForm(tensors)
  const count = countParameters(shape, model)
  if (count === undefined) return err('network_layers_wrong')
  const weights = new Float32Array(count)
  const parameters = parametersOf(modelOf({ shape, ...(model !== undefined && { model }) }))
  if (parameters.length !== tensors.size) return err('network_layers_wrong')
  for (const { name, parameter, at } of parameters) {
    const numbers = numbersOf(tensors.get(name), parameter.shape)
    if (!numbers.ok) return numbers
    weights.set(fromRows(numbers.value, parameter), at)
  }
  return ok(networkFromWeights(shape, weights, model))
}

function parametersOf({ layers }: Model): NamedParameter[] {
  let end = 0
  return layers.flatMap(({ layer }, index) =>
    layer.parameters.map((parameter) => {
      const at = end
      end += valuesOf(parameter.shape)
      return { name: `${index}.${parameter.name}`, parameter, at, end }
    }),
  )
}

function describedForm(bytes: Uint8Array): NetworkForm | undefined {
  const { model, shape = '' } = safetensorsMetadata(bytes)
  return model === undefined ? undefined : { model, shape: shape.split('-', 3).map(Number) }
}

function denseForm(tensors: ReadonlyMap<string, Tensor>): NetworkForm {
  const matrices = Array.from({ length: tensors.size / 2 }, (_, at) =>
    tensors.get(`${2 * at}.weight`),
  )
  return {
    shape: [matrices[0]?.shape[1] ?? 0, ...matrices.map((matrix) => matrix?.shape[0] ?? 0)],
  }
}

function numbersOf(
  tensor: Tensor | undefined,
  shape: readonly number[],
): Result<Float32Array, NetworkFileFault> {
  const isFit = tensor?.type === 'F32' && tensor.shape.join() === shape.join()
  if (!isFit) return err('network_layers_wrong')
  const numbers = weightsFromBytes(tensor.data, tensor.data.length / 4)
  return numbers.ok ? numbers : err('network_not_finite')
}

/** Returns the values in the order of PyTorch. */
export function toRows(values: Float32Array, { shape, isMatrix = false }: Parameter): Float32Array {
  if (!isMatrix) return values
  const outputs = shape[0] ?? 0
  return turn(values, values.length / outputs, outputs, new Float32Array(values.length))
}

function fromRows(values: Float32Array, { shape, isMatrix = false }: Parameter): Float32Array {
  if (!isMatrix) return values
  const outputs = shape[0] ?? 0
  return turn(values, outputs, values.length / outputs, new Float32Array(values.length))
}
