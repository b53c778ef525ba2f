// Updates with fewer bits. A compressed tensor has the type U8 and holds its change as levels (levels.ts). Tensors of
// one dimension stay whole, since they are small, and a variance among them must not become negative.

import { decodeLevels, encodeLevels, type LevelBits } from '../compression/levels.ts'
import type { Tensor } from '../tensors/safetensors.ts'
import type { Tensors } from './model.ts'
import { isFloat, sizeOf, valuesOf } from './tensor-values.ts'

export const modelCompressions = { '8-bit': 8, '4-bit': 4, sign: 1 } as const

/** How a worker of your own model may shorten its updates. */
export type ModelCompression = keyof typeof modelCompressions

/** Names the compression in the metadata of an update. */
export const compressionKey = 'myelin.compression'
const valuesMin = 256

export function bitsOf(name: unknown): LevelBits | undefined {
  const isKnown = typeof name === 'string' && Object.hasOwn(modelCompressions, name)
  return isKnown ? modelCompressions[name as ModelCompression] : undefined
}

/** Adds to each change what the compression of the one before has left out. */
export class ChangeCompressor {
  #rests = new Map<string, Float32Array>()

  /** Call `confirm` if the update has counted. */
  compress(update: Tensors, base: Tensors, bits: LevelBits) {
    const [tensors, rests] = [new Map(update), new Map<string, Float32Array>()]
    for (const [name, tensor] of update) {
      const change = this.#changeOf(name, tensor, base.get(name))
      if (change === undefined) continue
      const data = encodeLevels(change, bits)
      tensors.set(name, { type: 'U8', shape: [data.length], data })
      const sent = decodeLevels(data, change.length, bits)
      if (sent.ok)
        rests.set(
          name,
          change.map((value, at) => value - sent.value[at]!),
        )
    }
    const confirm = (): void => {
      this.#rests = rests
    }
    return { tensors, confirm }
  }

  /** Undefined for a tensor that travels as it is. One that has not changed does not travel at all. */
  #changeOf(name: string, tensor: Tensor, before: Tensor | undefined): Float32Array | undefined {
    if (before === undefined || !isFloat(before.type) || !isFloat(tensor.type)) return undefined
    const isWorth = before.shape.length >= 2 && sizeOf(before) >= valuesMin
    if (!isWorth || tensor.shape.join() !== before.shape.join()) return undefined
    const [now, old, rest] = [valuesOf(tensor), valuesOf(before), this.#rests.get(name)]
    const change = new Float32Array(now.length)
    for (let at = 0; at < change.length; at += 1)
      change[at] = now[at]! - old[at]! + (rest?.[at] ?? 0)
    return change.every(Number.isFinite) && change.some(Boolean) ? change : undefined
  }
}
