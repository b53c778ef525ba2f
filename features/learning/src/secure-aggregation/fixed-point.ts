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

export function fromFixedPoint(words: Uint32Array, width: number): Float64Array {
  const values = new Float64Array(words.length / width)
  const scale = 2 ** fractionBits(width)
  for (let index = 0; index < values.length; index += 1) {
    const top = (index + 1) * width - 1
    let whole = words[top]! | 0
    for (let at = top - 1; at >= index * width; at -= 1) whole = whole * 2 ** 32 + words[at]!
    values[index] = whole / scale
  }
  return values
}
