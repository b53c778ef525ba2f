// The finite fields of Prio3 (draft-irtf-cfrg-vdaf-18 section 6.1), with whole numbers below a prime. Each
// has roots of unity for many powers of two, so that polynomials can be computed fast.

import { err, ok, type Result } from '@myelin/base'

/** Whole numbers modulo a prime. */
export interface PrimeField {
  readonly modulus: bigint
  /** The bytes of an encoded number, a multiple of eight. */
  readonly bytes: number
  /** There is a root of unity whose order is 2 to the power of this. */
  readonly rootBits: number
}

export const field64: PrimeField = { modulus: 2n ** 32n * 4294967295n + 1n, bytes: 8, rootBits: 32 }
export const field128: PrimeField = {
  modulus: 2n ** 66n * 4611686018427387897n + 1n,
  bytes: 16,
  rootBits: 66,
}

/** Both fields derive their roots from this number. */
const generator = 7n

export function power({ modulus }: PrimeField, base: bigint, exponent: bigint): bigint {
  let result = 1n
  let square = base % modulus
  for (let rest = exponent; rest > 0n; rest >>= 1n) {
    if (rest & 1n) result = (result * square) % modulus
    square = (square * square) % modulus
  }
  return result
}

/** Fermat: the inverse of a number is its power p - 2. */
export function inverse(field: PrimeField, value: bigint): bigint {
  return power(field, value, field.modulus - 2n)
}

/** Returns the root of unity of an order that is a power of two. */
export function rootOfUnity(field: PrimeField, order: number): bigint {
  return power(field, generator, (field.modulus - 1n) / BigInt(order))
}

/** Each number takes 8 or 16 bytes, the lowest first. */
export function encodeNumbers({ bytes }: PrimeField, numbers: readonly bigint[]): Uint8Array {
  const encoded = new Uint8Array(bytes * numbers.length)
  const view = new DataView(encoded.buffer)
  let at = 0
  for (const number of numbers) {
    view.setBigUint64(at, number & wordMask, true)
    if (bytes === 16) view.setBigUint64(at + 8, number >> 64n, true)
    at += bytes
  }
  return encoded
}

/** Whether the bytes from `at` on are a number of the field. */
export function isNumberAt(
  { bytes, modulus }: PrimeField,
  encoded: Uint8Array,
  at: number,
): boolean {
  // Both primes begin with 32 ones, so nearly every number is decided by its highest word.
  const end = at + bytes
  if ((encoded[end - 1]! & encoded[end - 2]! & encoded[end - 3]! & encoded[end - 4]!) !== 0xff)
    return true
  return numbersIn(bytes, encoded.subarray(at, end))[0]! < modulus
}

/** Whether all that a peer has sent are numbers of the field. */
export function areNumbers(field: PrimeField, encoded: Uint8Array): boolean {
  for (let at = 0; at < encoded.length; at += field.bytes)
    if (!isNumberAt(field, encoded, at)) return false
  return true
}

/** Reads numbers that a peer sent. */
export function decodeNumbers(
  field: PrimeField,
  encoded: Uint8Array,
): Result<bigint[], 'number_out_of_field'> {
  return areNumbers(field, encoded)
    ? ok(numbersIn(field.bytes, encoded))
    : err('number_out_of_field')
}

/** Reads numbers of so many bytes each, without checking them. */
export function numbersIn(bytes: number, encoded: Uint8Array): bigint[] {
  const view = new DataView(encoded.buffer, encoded.byteOffset, encoded.length)
  const numbers = new Array<bigint>(encoded.length / bytes)
  for (let at = 0; at < numbers.length; at += 1) {
    const low = view.getBigUint64(at * bytes, true)
    numbers[at] = bytes === 16 ? (view.getBigUint64(at * bytes + 8, true) << 64n) | low : low
  }
  return numbers
}

const wordMask = 2n ** 64n - 1n

/** Adds each number to the one at the same place, in new memory. */
export function addNumbers(
  { modulus }: PrimeField,
  a: readonly bigint[],
  b: readonly bigint[],
): bigint[] {
  return a.map((number, at) => {
    const sum = number + b[at]!
    return sum >= modulus ? sum - modulus : sum
  })
}
