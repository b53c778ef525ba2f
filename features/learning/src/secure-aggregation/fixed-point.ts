// Real numbers as whole ones of several words, so that a secure aggregation sums them without a bound
// on the rows behind them. With `width` words, the step is 2^-(12 width), and the sum may reach
// 2^(20 width - 1): for two words, 6e-8 and 5e11.

const fractionBits = (width: number): number => 12 * width

/** The largest value of one of `members`. */
export function fixedPointMax(width: number, members: number): number {
  return 2 ** (20 * width - 2) / members
}

/** Values beyond `fixedPointMax` wrap around, so the caller checks them. */
export function toFixedPoint(values: ArrayLike<number>, width: number): Uint32Array {
  const words = new Uint32Array(values.length * width)
  const scale = 2 ** fractionBits(width)
  for (let index = 0; index < values.length; index += 1) {
    // Dividing by a power of two is exact, and a store keeps the lowest 32 bits, also of a negative number.
    let rest = Math.round(values[index]! * scale)
    for (let at = index * width; at < (index + 1) * width; at += 1) {
      words[at] = rest
      rest = Math.floor(rest / 2 ** 32)
    }
  }
  return words
}

/**
 * The same for two words and the values times `factor`, in their own memory and several times as fast. A half may be
 * rounded the other way. Returns false at the first product beyond `most`. It needs a little-endian machine, as tensors do.
 */
export function toFixedPointInPlace(values: Float64Array, factor: number, most: number): boolean {
  const { buffer, byteOffset, length } = values
  const words = new Int32Array(buffer, byteOffset, 2 * length)
  const [scale, bound] = [factor * 2 ** fractionBits(2), most * 2 ** fractionBits(2)]
  const usualMax = Math.min(bound, 2 ** 50)
  for (let index = 0; index < length; index += 1) {
    const value = values[index]! * scale
    if (Math.abs(value) <= usualMax) {
      // The last bit of this sum is worth 1, so its bits are those of the rounded value plus those of the constant.
      values[index] = value + 1.5 * 2 ** 52
      words[2 * index + 1] = (words[2 * index + 1]! - 0x4338_0000) | 0
    } else if (Math.abs(value) <= bound) {
      const whole = Math.round(value)
      words[2 * index] = whole
      words[2 * index + 1] = Math.floor(whole / 2 ** 32)
    } else return false
  }
  return true
}

export function fromFixedPoint(
  words: Uint32Array,
  width: number,
  values: Float64Array = new Float64Array(words.length / width),
): Float64Array {
  const step = 2 ** -fractionBits(width)
  for (let index = 0; index < values.length; index += 1) {
    const top = (index + 1) * width - 1
    let whole = words[top]! | 0
    for (let at = top - 1; at >= index * width; at -= 1) whole = whole * 2 ** 32 + words[at]!
    values[index] = whole * step
  }
  return values
}
