// The numbers of a tensor of any type. Typed arrays have the byte order of the machine, and every platform that Myelin
// runs on is little-endian, as the files are.

import { isTypedArray } from '@myelin/base'
import { type Tensor, type TensorType, tensorTypes } from '../tensors/safetensors.ts'

export type Values = ArrayLike<number>

const arrays = {
  F64: Float64Array,
  F32: Float32Array,
  F16: Uint16Array,
  BF16: Uint16Array,
  I64: BigInt64Array,
  I32: Int32Array,
  I16: Int16Array,
  I8: Int8Array,
  U64: BigUint64Array,
  U32: Uint32Array,
  U16: Uint16Array,
  U8: Uint8Array,
  BOOL: Uint8Array,
} as const satisfies Record<TensorType, unknown>

/** The floats of 16 bits, as IEEE 754 lays them out: by their bits of fraction and the bias of their exponent. */
const shortFloats = { F16: { bits: 10, bias: 15 }, BF16: { bits: 7, bias: 127 } } as const
type ShortFloat = keyof typeof shortFloats
const tables = new Map<ShortFloat, Float32Array>()

export function isFloat(type: TensorType): boolean {
  return type.includes('F')
}

export function sizeOf({ shape }: Pick<Tensor, 'shape'>): number {
  return shape.reduce((product, one) => product * one, 1)
}

/** The lowest and the highest finite number of a type. */
export function rangeOf(type: TensorType): readonly [number, number] {
  if (type === 'BOOL') return [0, 1]
  const count = 2 ** (8 * tensorTypes[type])
  if (type.startsWith('U')) return [0, count - 1]
  if (type.startsWith('I')) return [-count / 2, count / 2 - 1]
  const floats = { F16: 65_504, BF16: (2 - 2 ** -7) * 2 ** 127, F32: (2 - 2 ** -23) * 2 ** 127 }
  const most = type === 'F64' ? Number.MAX_VALUE : floats[type as keyof typeof floats]
  return [-most, most]
}

/** The result may share the memory of the tensor. */
export function valuesOf({ type, data }: Tensor): Values {
  const cells = cellsOf(
    type,
    data.byteOffset % tensorTypes[type] === 0 ? data : new Uint8Array(data),
  )
  if (isTypedArray(cells, 'BigInt64Array') || isTypedArray(cells, 'BigUint64Array'))
    return Float64Array.from(cells as Iterable<bigint>, Number)
  if (type !== 'F16' && type !== 'BF16') return cells
  const table = tableOf(type)
  const values = new Float32Array(cells.length)
  for (let at = 0; at < values.length; at += 1) values[at] = table[cells[at]!]!
  return values
}

/**
 * Returns a tensor like this one, with the nearest numbers of its type. An integer of 64 bits keeps all its digits
 * where the value stands for it.
 */
export function withValues(like: Tensor, values: Values): Tensor {
  const { type } = like
  const data = new Uint8Array(like.data)
  const cells = cellsOf(type, data)
  if (isTypedArray(cells, 'BigInt64Array') || isTypedArray(cells, 'BigUint64Array')) {
    const most = 2n ** (type === 'I64' ? 63n : 64n) - 1n
    for (let at = 0; at < cells.length; at += 1) {
      if (Number(cells[at]) === values[at]) continue
      const whole = BigInt(Math.round(values[at]!))
      cells[at] = whole > most ? most : whole
    }
  } else if (type === 'F16' || type === 'BF16')
    for (let at = 0; at < cells.length; at += 1) cells[at] = shortBits(values[at]!, type)
  else if (isFloat(type)) cells.set(values)
  else for (let at = 0; at < cells.length; at += 1) cells[at] = Math.round(values[at]!)
  return { ...like, data }
}

function cellsOf(type: TensorType, { buffer, byteOffset, length }: Uint8Array) {
  return new arrays[type](buffer as ArrayBuffer, byteOffset, length / tensorTypes[type])
}

/** The number that each pattern of bits stands for. */
function tableOf(type: ShortFloat): Float32Array {
  const { bits, bias } = shortFloats[type]
  const table =
    tables.get(type) ??
    Float32Array.from({ length: 2 ** 16 }, (_, cell) => {
      const [exponent, fraction] = [(cell & 0x7fff) >> bits, (cell % 2 ** bits) / 2 ** bits]
      const sign = cell < 0x8000 ? 1 : -1
      if (exponent > 2 * bias) return fraction === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN
      return sign * (exponent === 0 ? 2 * fraction : 1 + fraction) * 2 ** (exponent - bias)
    })
  tables.set(type, table)
  return table
}

const double = new Float64Array(1)
const words = new Uint32Array(double.buffer)

/** Rounds to the nearest float of 16 bits, and to the even one between two. */
function shortBits(value: number, type: ShortFloat): number {
  const { bits, bias } = shortFloats[type]
  const infinity = (2 * bias + 1) << bits
  if (Number.isNaN(value)) return infinity + 1
  double[0] = value
  const sign = (words[1]! >>> 16) & 0x8000
  const exponent = Math.max(1 - bias, ((words[1]! >>> 20) & 0x7ff) - 1023)
  if (exponent > bias) return sign | infinity
  words[0] = 0
  words[1] = (1023 + bits - exponent) << 20
  // Beyond 2^52 a double has no fraction, so the addition rounds.
  const steps = Math.abs(value) * double[0]! + 2 ** 52 - 2 ** 52
  return sign | (((exponent + bias - 1) << bits) + steps)
}
