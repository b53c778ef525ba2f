// The logarithm of the complementary error function, 1 - erf(x), to about 13 digits (NIST Digital
// Library of Mathematical Functions, sections 7.6 and 7.9).

/** From here on, the continued fraction converges faster than the series. */
const fractionFrom = 2
const fractionSteps = 100

/** Returns ln erfc(x), also where erfc(x) is too small for a double. */
export function lnErfc(x: number): number {
  if (x < 0) return Math.log1p(erf(-x))
  if (x < fractionFrom) return Math.log1p(-erf(x))
  let tail = x
  for (let step = fractionSteps; step > 0; step -= 1) tail = x + step / 2 / tail
  return -x * x - Math.log(tail) - Math.log(Math.PI) / 2
}

/** DLMF 7.6.2, whose terms are all positive. */
function erf(x: number): number {
  if (x > 6) return 1
  let term = x
  let sum = x
  for (let n = 1; term > sum * Number.EPSILON; n += 1) {
    term *= (2 * x * x) / (2 * n + 1)
    sum += term
  }
  return (2 / Math.sqrt(Math.PI)) * Math.exp(-x * x) * sum
}
