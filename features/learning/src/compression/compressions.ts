// The ways of writing the change of a network in fewer bytes. All of them lose something, which
// `ErrorFeedback` adds to the next change.

import { err, type Result } from '@myelin/base'
import type { WeightsFault } from '../federated.ts'
import { countParameters, type Network, type NetworkShape } from '../network.ts'
import { decodeLargest, encodeLargest, type LargestFault } from './largest.ts'
import { decodeLevels, encodeLevels, type LevelBits } from './levels.ts'
import { decodeLowRank, encodeLowRank } from './low-rank.ts'

export const compressions = ['8-bit', '4-bit', 'sign', 'top-k', 'power-sgd'] as const

/** The name of a way of compressing changes. */
export type Compression = (typeof compressions)[number]

/** Why bytes are no compressed change. */
export type CompressionFault = LargestFault | WeightsFault

/** What a network consists of, without its weights. */
type Layers = Pick<Network, 'shape' | 'model'>

interface ChangeCodec {
  encode(change: Float32Array, layers: Layers): Uint8Array
  decode(bytes: Uint8Array, layers: Layers): Result<Float32Array, CompressionFault>
}

const codecs: Readonly<Record<Compression, ChangeCodec>> = {
  '8-bit': levelCodec(8),
  '4-bit': levelCodec(4),
  sign: levelCodec(1),
  'top-k': {
    encode: encodeLargest,
    decode: (bytes, layers) => decodeLargest(bytes, countOf(layers)),
  },
  'power-sgd': { encode: encodeLowRank, decode: decodeLowRank },
}

function levelCodec(bits: LevelBits): ChangeCodec {
  return {
    encode: (change) => encodeLevels(change, bits),
    decode: (bytes, layers) => decodeLevels(bytes, countOf(layers), bits),
  }
}

function countOf({ shape, model }: Layers): number {
  return countParameters(shape, model) ?? 0
}

/** Compresses the change of all parameters of a network with this shape, and this model if it has one. */
export function compressChange(
  compression: Compression,
  change: Float32Array,
  shape: NetworkShape,
  model?: string,
): Uint8Array {
  return codecs[compression].encode(change, { shape, ...(model !== undefined && { model }) })
}

/** Reads a compressed change that a peer sent. All returned values are finite. */
export function readChange(
  compression: Compression,
  bytes: Uint8Array,
  shape: NetworkShape,
  model?: string,
): Result<Float32Array, CompressionFault> {
  const change = codecs[compression].decode(bytes, { shape, ...(model !== undefined && { model }) })
  const isUsable = !change.ok || change.value.every(Number.isFinite)
  return isUsable ? change : err('weights_not_finite')
}
