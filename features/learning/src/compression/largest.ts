// Sends only the largest values of a change, and their places (Stich et al. 2018, "Sparsified SGD with
// Memory"). The others count as zero; error feedback sends them later.
//
//   for each value that is sent: the number of values left out before it, in bytes of 7 bits of which all
//   but the last have the highest bit set, lowest bits first · the upper half of the value as an f32, LE

import { err, ok, type Result } from '@myelin/base'

/** The share of the values that are sent. */
const keptShare = 0.02

/** Why bytes are no list of values. */
export type LargestFault = 'change_places_invalid'

const bits = new DataView(new ArrayBuffer(4))

/** Returns the largest values and their places. */
export function encodeLargest(values: Float32Array): Uint8Array {
  const count = Math.max(1, Math.round(values.length * keptShare))
  const sizes = values.map(Math.abs).sort()
  const least = sizes[sizes.length - count] ?? 0
  // A gap below 2^28 has at most four bytes.
  const bytes = new Uint8Array(6 * count)
  let [at, last, sent] = [0, -1, 0]
  for (let place = 0; place < values.length && sent < count; place += 1) {
    const value = values[place]!
    if (value === 0 || Math.abs(value) < least) continue
    let gap = place - last - 1
    for (; gap > 0x7f; gap >>>= 7) {
      bytes[at] = 0x80 | (gap & 0x7f)
      at += 1
    }
    const half = upperHalf(value)
    bytes.set([gap, half & 0xff, half >> 8], at)
    at += 3
    last = place
    sent += 1
  }
  return bytes.slice(0, at)
}

/** Reads `length` values, of which most are zero. */
export function decodeLargest(
  bytes: Uint8Array,
  length: number,
): Result<Float32Array, LargestFault> {
  const values = new Float32Array(length)
  let [at, place] = [0, -1]
  while (at < bytes.length) {
    let gap = 0
    let shift = 0
    for (; bytes[at]! > 0x7f && shift < 21; shift += 7, at += 1) gap |= (bytes[at]! & 0x7f) << shift
    gap |= bytes[at]! << shift
    place += gap + 1
    if (at + 2 >= bytes.length || place >= length) return err('change_places_invalid')
    bits.setUint32(0, (bytes[at + 1]! | (bytes[at + 2]! << 8)) << 16)
    values[place] = bits.getFloat32(0)
    at += 3
  }
  return ok(values)
}

/** Sign, exponent and seven digits of the fraction, rounded. */
function upperHalf(value: number): number {
  bits.setFloat32(0, value)
  const whole = bits.getUint32(0)
  const isLast = (whole & 0x7f_ff_ff_ff) >= 0x7f_7f_80_00
  return (isLast ? whole : whole + 0x8000) >>> 16
}
