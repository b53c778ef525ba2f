// The messages of neural networks about one layer: activations, gradients, Hebbian correlations and
// parameters. The bytes are the payloads of the neural network protocol, `nnp.ts`, and also those
// of messages in sessions. They contain the layer (u8) and then lists with count (u32) and values
// (f32), all big-endian.
//
// Before a list is allocated, its length is compared with the number of bytes. The values are not
// checked: the network decides whether it accepts a NaN.

import { err, isTypedArray, ok, type Result } from '@myelin/base'
import { readFloats, writeFloats } from '../encoding/float32.ts'
import { WireError } from '../errors.ts'
import { neuralDataBytesMax } from '../limits.ts'

/** The activations that enter a layer. */
export interface ForwardData {
  /** From 0 to 255. */
  layer: number
  values: Float32Array
}

/** How the error changes with each output of a layer. */
export interface BackwardData {
  layer: number
  gradients: Float32Array
}

/** Which neurons were active together, and how much that should count. */
export interface HebbianData {
  layer: number
  /** Finite; sent as a 32-bit float. */
  learningRate: number
  correlations: Float32Array
}

/** All parameters of a layer. */
export interface WeightSync {
  layer: number
  weights: Float32Array
  biases: Float32Array
}

/** Why a payload could not be decoded. */
export type NeuralDataFault = 'payload_length_invalid' | 'learning_rate_invalid'

/** Encodes and decodes one kind of message. */
export interface NeuralDataCodec<Payload> {
  /** Throws `WIRE_PAYLOAD_INVALID`. */
  encode(payload: Payload): Uint8Array
  decode(bytes: Uint8Array): Result<Payload, NeuralDataFault>
}

export const forwardData: NeuralDataCodec<ForwardData> = {
  encode: ({ layer, values }) => encodeLists(layer, undefined, values),
  decode: (bytes) => {
    const values = onlyList(bytes, 1)
    return values === undefined ? lengthInvalid : ok({ layer: bytes[0] as number, values })
  },
}

export const backwardData: NeuralDataCodec<BackwardData> = {
  encode: ({ layer, gradients }) => encodeLists(layer, undefined, gradients),
  decode: (bytes) => {
    const gradients = onlyList(bytes, 1)
    return gradients === undefined ? lengthInvalid : ok({ layer: bytes[0] as number, gradients })
  },
}

export const hebbianData: NeuralDataCodec<HebbianData> = {
  encode: ({ layer, learningRate, correlations }) => {
    if (!Number.isFinite(Math.fround(learningRate)))
      throw invalid('the learning rate must be finite')
    return encodeLists(layer, learningRate, correlations)
  },
  decode: (bytes) => {
    const correlations = onlyList(bytes, 5)
    if (correlations === undefined) return lengthInvalid
    const learningRate = viewOf(bytes).getFloat32(1)
    if (!Number.isFinite(learningRate)) return err('learning_rate_invalid')
    return ok({ layer: bytes[0] as number, learningRate, correlations })
  },
}

export const weightSync: NeuralDataCodec<WeightSync> = {
  encode: ({ layer, weights, biases }) => encodeLists(layer, undefined, weights, biases),
  decode: (bytes) => {
    const weightsEnd = listEnd(bytes, 1)
    if (weightsEnd === undefined || listEnd(bytes, weightsEnd) !== bytes.length) {
      return lengthInvalid
    }
    const [weights, biases] = [listAt(bytes, 1), listAt(bytes, weightsEnd)]
    return ok({ layer: bytes[0] as number, weights, biases })
  },
}

const lengthInvalid = err('payload_length_invalid')

function encodeLists(
  layer: number,
  learningRate: number | undefined,
  ...lists: readonly Float32Array[]
): Uint8Array {
  if (!Number.isInteger(layer) || layer < 0 || layer > 255) {
    throw invalid(`the layer must be a number from 0 to 255, not ${layer}`)
  }
  let length = learningRate === undefined ? 1 : 5
  for (const list of lists) {
    if (!isTypedArray(list, 'Float32Array')) throw invalid('the values must be a Float32Array')
    length += 4 + list.byteLength
  }
  if (length > neuralDataBytesMax) {
    throw invalid(`${length} bytes do not fit into one message; send them in parts`)
  }
  const bytes = new Uint8Array(length)
  const view = viewOf(bytes)
  bytes[0] = layer
  if (learningRate !== undefined) view.setFloat32(1, learningRate)
  let offset = learningRate === undefined ? 1 : 5
  for (const list of lists) {
    view.setUint32(offset, list.length)
    offset = writeFloats(bytes, offset + 4, list)
  }
  return bytes
}

/** Returns the list at `offset`, if it ends together with the bytes. */
function onlyList(bytes: Uint8Array, offset: number): Float32Array | undefined {
  return listEnd(bytes, offset) === bytes.length ? listAt(bytes, offset) : undefined
}

/** Returns where the list at `offset` would end; undefined if its count is missing. */
function listEnd(bytes: Uint8Array, offset: number): number | undefined {
  if (offset + 4 > bytes.length) return undefined
  return offset + 4 + viewOf(bytes).getUint32(offset) * 4
}

function listAt(bytes: Uint8Array, offset: number): Float32Array {
  return readFloats(bytes, offset + 4, viewOf(bytes).getUint32(offset))
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function invalid(message: string): WireError {
  return new WireError('WIRE_PAYLOAD_INVALID', message)
}
