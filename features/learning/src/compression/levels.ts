// Writes each value of a change with 8, 4 or 1 bits. Blocks of values share a scale, so that a large
// value costs only its neighbours precision. With one bit, a value is its sign, times the mean size of its
// block (Karimireddy et al. 2019, "Error Feedback Fixes SignSGD").
//
//   scale (f32 LE) of each block · the levels of all values, the first in the lowest bits of a byte

import { err, ok, type Result } from '@myelin/base'

/** The number of values that share a scale. */
export const blockValues = 128

/** How many bits a value may have. */
export type LevelBits = 1 | 4 | 8

/** Returns the values with so many bits each. */
export function encodeLevels(values: Float32Array, bits: LevelBits): Uint8Array {
  const bytes = new Uint8Array(bytesFor(values.length, bits))
  const scales = new DataView(bytes.buffer)
  const levels = bytes.subarray(4 * blocksOf(values.length))
  const perByte = 8 / bits
  const top = topOf(bits)
  for (let start = 0, block = 0; start < values.length; start += blockValues, block += 1) {
    const end = Math.min(values.length, start + blockValues)
    const scale = Math.fround(scaleOf(values.subarray(start, end), bits))
    scales.setFloat32(4 * block, scale, true)
    for (let at = start; at < end; at += 1) {
      const value = values[at]!
      const level =
        bits === 1 ? Number(value >= 0) : scale === 0 ? top : Math.round(value / scale) + top
      levels[Math.floor(at / perByte)]! |= level << (bits * (at % perByte))
    }
  }
  return bytes
}

/** Reads so many values. */
export function decodeLevels(
  bytes: Uint8Array,
  length: number,
  bits: LevelBits,
): Result<Float32Array, 'weights_length_mismatch'> {
  if (bytes.length !== bytesFor(length, bits)) return err('weights_length_mismatch')
  const scales = new DataView(bytes.buffer, bytes.byteOffset)
  const levels = bytes.subarray(4 * blocksOf(length))
  const perByte = 8 / bits
  const top = topOf(bits)
  const mask = 2 ** bits - 1
  const values = new Float32Array(length)
  for (let at = 0; at < length; at += 1) {
    const scale = scales.getFloat32(4 * Math.floor(at / blockValues), true)
    const level = (levels[Math.floor(at / perByte)]! >> (bits * (at % perByte))) & mask
    values[at] = scale * (bits === 1 ? 2 * level - 1 : level - top)
  }
  return ok(values)
}

/** The largest level of a value; the levels from 0 to twice as many are in use. */
function topOf(bits: LevelBits): number {
  return 2 ** (bits - 1) - 1
}

export function blocksOf(length: number): number {
  return Math.ceil(length / blockValues)
}

export function bytesFor(length: number, bits: LevelBits): number {
  return 4 * blocksOf(length) + Math.ceil((length * bits) / 8)
}

function scaleOf(block: Float32Array, bits: LevelBits): number {
  let [sum, largest] = [0, 0]
  for (const value of block) {
    sum += Math.abs(value)
    largest = Math.max(largest, Math.abs(value))
  }
  return bits === 1 ? sum / block.length : largest / topOf(bits)
}
