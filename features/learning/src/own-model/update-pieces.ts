// Reads an update piece by piece, wherever it lies and however it is compressed, so that no whole one is in memory.

import { concatBytes, isBytes, isMap } from '@myelin/base'
import { blocksOf, blockValues, bytesFor, decodeLevels } from '../compression/levels.ts'
import {
  type Layout,
  readLayout,
  type Tensor,
  type TensorPlace,
  tensorTypes,
} from '../tensors/safetensors.ts'
import type { StoredFile } from '../transfer/arriving-file.ts'
import { unnamedReader } from '../transfer/unnamed-file.ts'
import { differenceOf, type Tensors } from './model.ts'
import { bitsOf, compressionKey } from './model-compression.ts'
import { type UpdateRefusal, unreadable } from './model-update.ts'
import { isFloat, sizeOf, valuesOf } from './tensor-values.ts'

/** So many values of all workers fit the cache of a processor. */
export const pieceValues = 512 * blockValues

/** Returns so many values of a tensor from a place on. They are good until the next call. */
export type PieceReader = (name: string, from: number, count: number) => Tensor

/** The piece shares the memory of the tensor. */
export function pieceOf({ type, data }: Tensor, from: number, count: number): Tensor {
  const width = tensorTypes[type]
  return { type, shape: [count], data: data.subarray(from * width, (from + count) * width) }
}

export function* piecesOf(model: Tensors) {
  for (const [name, tensor] of model)
    for (let from = 0, size = sizeOf(tensor); from < size; from += pieceValues) {
      const count = Math.min(pieceValues, size - from)
      yield { name, from, count, before: pieceOf(tensor, from, count) }
    }
}

export function readerOf(
  update: StoredFile | Tensors,
  model: Tensors,
  frozen?: ReadonlySet<string>,
): PieceReader | UpdateRefusal {
  if (isMap(update)) return (name, from, count) => pieceOf(update.get(name) as Tensor, from, count)
  const file = update as StoredFile
  const read = bytesReader(file)
  const layout = readLayout(isBytes(file) ? file.length : file.bytes, read)
  if (!layout.ok) return unreadable(layout.fault)
  const { places } = layout.value
  const compressed = compressedIn(layout.value, model)
  const difference = differenceOf(
    new Map<string, Pick<Tensor, 'shape'>>([...places, ...compressed.tensors]),
    model,
    frozen,
  )
  if (difference !== undefined) return { reason: 'model_tensors_differ', detail: difference }
  return (name, from, count) => {
    const { type, at } = places.get(name) as TensorPlace
    const before = compressed.tensors.get(name)
    const width = tensorTypes[type]
    if (before === undefined)
      return { type, shape: [count], data: read(at + from * width, count * width) }
    const { bits } = compressed
    const scales = new Uint8Array(read(at + 4 * blocksOf(from), 4 * blocksOf(count)))
    const levelsAt = at + 4 * blocksOf(sizeOf(before)) + (from * bits) / 8
    const levels = read(levelsAt, Math.ceil((count * bits) / 8))
    const change = decodeLevels(concatBytes(scales, levels), count, bits)
    const sums = (before.type === 'F64' ? Float64Array : Float32Array).from(
      valuesOf(pieceOf(before, from, count)),
    )
    if (change.ok) for (let of = 0; of < count; of += 1) sums[of]! += change.value[of]!
    const data = new Uint8Array(sums.buffer)
    return { type: before.type === 'F64' ? 'F64' : 'F32', shape: [count], data }
  }
}

/** The tensors of the model for which an update has levels. */
function compressedIn({ places, metadata }: Layout, model: Tensors) {
  const bits = bitsOf(metadata[compressionKey])
  const isLevels = ([name, before]: readonly [string, Tensor]) => {
    const place = places.get(name)
    if (bits === undefined || place?.type !== 'U8' || !isFloat(before.type)) return false
    return place.shape.length === 1 && place.bytes === bytesFor(sizeOf(before), bits)
  }
  return { bits: bits ?? 8, tensors: new Map([...model].filter(isLevels)) }
}

function bytesReader(file: StoredFile): (at: number, length: number) => Uint8Array {
  if (isBytes(file)) return (at, length) => file.subarray(at, at + length)
  return unnamedReader(file.descriptor)
}
