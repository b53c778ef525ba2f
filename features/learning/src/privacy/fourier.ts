// The discrete Fourier transform of 2^k complex numbers, in place (Cooley and Tukey 1965).

/** Complex numbers in two arrays of the same length, which is a power of two. */
export interface ComplexNumbers {
  readonly real: Float64Array
  readonly imaginary: Float64Array
}

/** Transforms `numbers`. Swap the two arrays of the argument to go back, and divide by the length. */
export function transformFourier({ real, imaginary }: ComplexNumbers): void {
  const { length } = real
  reverseBits(real)
  reverseBits(imaginary)
  const { cosines, sines } = rootsOf(length)
  for (let half = 1; half < length; half *= 2) {
    const stride = length / half / 2
    for (let start = 0; start < length; start += 2 * half) {
      for (let at = 0; at < half; at += 1) {
        const cosine = cosines[at * stride]!
        const sine = sines[at * stride]!
        const low = start + at
        const high = low + half
        const turnedReal = real[high]! * cosine + imaginary[high]! * sine
        const turnedImaginary = imaginary[high]! * cosine - real[high]! * sine
        real[high] = real[low]! - turnedReal
        imaginary[high] = imaginary[low]! - turnedImaginary
        real[low]! += turnedReal
        imaginary[low]! += turnedImaginary
      }
    }
  }
}

function reverseBits(values: Float64Array): void {
  const { length } = values
  let reversed = 0
  for (let at = 1; at < length; at += 1) {
    let bit = length >> 1
    for (; (reversed & bit) !== 0; bit >>= 1) reversed ^= bit
    reversed |= bit
    if (at >= reversed) continue
    const value = values[at]!
    values[at] = values[reversed]!
    values[reversed] = value
  }
}

let roots = { cosines: new Float64Array(0), sines: new Float64Array(0) }

/** The roots of unity of the last length, which is nearly always the same. */
function rootsOf(length: number): typeof roots {
  const half = length / 2
  if (roots.sines.length !== half) {
    const angle = (at: number) => (2 * Math.PI * at) / length
    roots = {
      cosines: Float64Array.from({ length: half }, (_, at) => Math.cos(angle(at))),
      sines: Float64Array.from({ length: half }, (_, at) => Math.sin(angle(at))),
    }
  }
  return roots
}
