// Shamir's secret sharing (1979) over GF(256), byte by byte. The field is that of AES, with the
// polynomial x^8 + x^4 + x^3 + x + 1 (FIPS 197 section 4.2). Share number i is the value at x = i,
// and x = 0 is the secret, so there are at most 255 shares.
//
// The product is computed bit by bit without tables or branches, since secret bytes must not decide
// which memory is read.

import { assert, type Random } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { sharesMax } from '../limits.ts'

/** One share of a secret. */
export interface SecretShare {
  /** Its number, from 1 to 255. */
  readonly x: number
  /** As many bytes as the secret has. */
  readonly bytes: Uint8Array
}

/**
 * Splits a secret among the numbers `xs`. Any `threshold` of the shares restore it, and fewer say
 * nothing about it.
 */
export function splitSecret(
  secret: Uint8Array,
  { threshold, xs, random }: { threshold: number; xs: readonly number[]; random: Random },
): SecretShare[] {
  assert(threshold >= 1 && threshold <= xs.length, 'the threshold must be at most the shares')
  assert(new Set(xs).size === xs.length && xs.every(isShareNumber), 'share numbers must differ')
  // The coefficients of x^1 and higher, one row of bytes for each.
  const coefficients = random.fill(new Uint8Array((threshold - 1) * secret.length))
  const shares = xs.map((x) => {
    const bytes = new Uint8Array(secret.length)
    for (let power = threshold - 2; power >= 0; power -= 1) {
      const row = power * secret.length
      for (let at = 0; at < bytes.length; at += 1)
        bytes[at] = multiply(bytes[at]! ^ coefficients[row + at]!, x)
    }
    for (let at = 0; at < bytes.length; at += 1) bytes[at]! ^= secret[at]!
    return { x, bytes }
  })
  wipe(coefficients)
  return shares
}

/**
 * Restores the secret from as many shares as its threshold, with different numbers. Wrong shares
 * give a wrong secret.
 */
export function combineShares(shares: readonly SecretShare[]): Uint8Array {
  const length = shares[0]?.bytes.length ?? 0
  const secret = new Uint8Array(length)
  for (const { x, bytes } of shares) {
    // Lagrange's factor for x = 0: the product of other / (other - x), where minus is XOR.
    let above = 1
    let below = 1
    for (const { x: other } of shares) {
      if (other === x) continue
      above = multiply(above, other)
      below = multiply(below, other ^ x)
    }
    const factor = multiply(above, invert(below))
    for (let at = 0; at < length; at += 1) secret[at]! ^= multiply(bytes[at]!, factor)
  }
  return secret
}

/** Multiplies two elements of GF(256). */
export function multiply(a: number, b: number): number {
  let product = 0
  let shifted = a
  for (let bit = 0; bit < 8; bit += 1) {
    product ^= -((b >> bit) & 1) & shifted
    shifted = (shifted << 1) ^ (-(shifted >> 7) & 0x11b)
  }
  return product
}

/** Every element but 0 has the order 255 or a part of it, so its power of 254 is its inverse. */
function invert(a: number): number {
  let power = a
  let inverse = 1
  for (let bit = 1; bit < 8; bit += 1) {
    power = multiply(power, power)
    inverse = multiply(inverse, power)
  }
  return inverse
}

function isShareNumber(x: number): boolean {
  return Number.isInteger(x) && x >= 1 && x <= sharesMax
}
