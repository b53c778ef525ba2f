// The messages of ONNX files (https://github.com/onnx/onnx/blob/main/onnx/onnx.proto), in the encoding of Protocol
// Buffers: each field is a number with its kind, and a value.

import { concatBytes, isBytes, isTypedArray, utf8Encode } from '@myelin/base'
import { weightsToBytes } from '../federated.ts'

/** Encoded fields. Those of a message may stand in any order. */
export type Fields = readonly Uint8Array[]

/** The format of 2023, which has GELU. */
const formatVersion = 9
const operatorsVersion = 20

const wholeNumber = 0
const lengthPrefixed = 2
/** The types of the elements of tensors. */
export const types = { float: 1, int64: 7, string: 8, double: 11 } as const
const attributeTypes = { integer: 2, text: 3, integers: 7, texts: 8 } as const

type Attribute = number | string | readonly number[] | { readonly texts: readonly string[] }

/** Floats, one double, or whole numbers from 0. */
export type TensorValues = Float32Array | number | readonly number[]

/** A number that is computed from others. */
export interface OnnxNode {
  readonly type: string
  readonly inputs: readonly string[]
  readonly output: string
  readonly attributes?: Readonly<Record<string, Attribute>>
  /** The set of operators, if it is not the usual one. */
  readonly domain?: string
}

function varint(value: number): Uint8Array {
  const bytes: number[] = []
  let rest = value
  while (rest > 127) {
    bytes.push((rest % 128) + 128)
    rest = Math.floor(rest / 128)
  }
  return Uint8Array.of(...bytes, rest)
}

export function numberField(field: number, value: number): Uint8Array {
  return concatBytes(varint(8 * field + wholeNumber), varint(value))
}

export function bytesField(field: number, value: Uint8Array | string | Fields): Uint8Array {
  const bytes =
    typeof value === 'string' ? utf8Encode(value) : isBytes(value) ? value : concatBytes(...value)
  return concatBytes(varint(8 * field + lengthPrefixed), varint(bytes.length), bytes)
}

/** A `NodeProto`. */
export function encodeNode(node: OnnxNode): Fields {
  const { type, inputs, output, attributes = {}, domain } = node
  return [
    ...inputs.map((name) => bytesField(1, name)),
    bytesField(2, output),
    bytesField(3, output),
    bytesField(4, type),
    ...Object.entries(attributes).map(([name, value]) =>
      bytesField(5, encodeAttribute(name, value)),
    ),
    ...(domain === undefined ? [] : [bytesField(7, domain)]),
  ]
}

function encodeAttribute(name: string, value: Attribute): Fields {
  if (typeof value === 'string')
    return [bytesField(1, name), bytesField(4, value), numberField(20, attributeTypes.text)]
  if (typeof value === 'number')
    return [bytesField(1, name), numberField(3, value), numberField(20, attributeTypes.integer)]
  if ('texts' in value) {
    const texts = value.texts.map((one) => bytesField(9, one))
    return [bytesField(1, name), ...texts, numberField(20, attributeTypes.texts)]
  }
  const numbers = value.map((one) => numberField(8, one))
  return [bytesField(1, name), ...numbers, numberField(20, attributeTypes.integers)]
}

/** A `TensorProto`. */
export function encodeTensor(name: string, shape: readonly number[], values: TensorValues): Fields {
  const [type, data] = encodeValues(values)
  return [
    ...shape.map((one) => numberField(1, one)),
    numberField(2, type),
    bytesField(8, name),
    bytesField(9, data),
  ]
}

function encodeValues(values: TensorValues): readonly [type: number, data: Uint8Array] {
  if (isTypedArray(values, 'Float32Array')) return [types.float, weightsToBytes(values)]
  if (typeof values === 'number')
    return [types.double, new Uint8Array(Float64Array.of(values).buffer)]
  return [types.int64, new Uint8Array(new BigUint64Array(values.map(BigInt)).buffer)]
}

/** A `ValueInfoProto` of a batch, of any number of examples. Without a length, each example is one value. */
export function encodeValueInfo(name: string, type: keyof typeof types, length?: number): Fields {
  const dimensions = [
    bytesField(1, [bytesField(2, 'examples')]),
    ...(length === undefined ? [] : [bytesField(1, [numberField(1, length)])]),
  ]
  const tensor = [numberField(1, types[type]), bytesField(2, dimensions)]
  return [bytesField(1, name), bytesField(2, [bytesField(1, tensor)])]
}

/** What a file computes. `inputs` and `outputs` are those of `encodeValueInfo`. */
export interface OnnxGraph {
  readonly nodes: readonly OnnxNode[]
  readonly tensors: readonly Fields[]
  readonly inputs: readonly Fields[]
  readonly outputs: readonly Fields[]
  /** The versions of other sets of operators. */
  readonly domains?: Readonly<Record<string, number>>
  readonly metadata?: Readonly<Record<string, string>>
}

/** A `ModelProto`, which is a whole file. */
export function encodeModel(parts: OnnxGraph): Uint8Array {
  const { nodes, tensors, inputs, outputs, domains = {}, metadata = {} } = parts
  const graph = [
    ...nodes.map((node) => bytesField(1, encodeNode(node))),
    bytesField(2, 'network'),
    ...tensors.map((tensor) => bytesField(5, tensor)),
    ...inputs.map((input) => bytesField(11, input)),
    ...outputs.map((output) => bytesField(12, output)),
  ]
  return concatBytes(
    numberField(1, formatVersion),
    bytesField(2, 'myelin'),
    bytesField(7, graph),
    ...Object.entries({ '': operatorsVersion, ...domains }).map(([domain, version]) =>
      bytesField(8, [bytesField(1, domain), numberField(2, version)]),
    ),
    ...Object.entries(metadata).map(([key, text]) =>
      bytesField(14, [bytesField(1, key), bytesField(2, text)]),
    ),
  )
}
