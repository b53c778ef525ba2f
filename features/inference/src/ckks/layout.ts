// The two sets of CKKS parameters, and where rows lie in a ciphertext. Both sides have these tables, and a server only
// names a set, so it cannot make a client use weak parameters. Pure.
//
// A ciphertext is `width` blocks of `rows` slots. Block i has value i of every row, and the values repeat with the next
// power of two as their period. So a rotation by `rows` slots turns all rows by one value.

export interface Parameters {
  readonly degree: number
  /** Each has 60 bits. The last is for keys alone, and each multiplication uses up one of the others. */
  readonly primes: number
  /** The scale of the weights of each layer. With them, an answer has a scale of about 2^40. */
  readonly weightScales: readonly number[]
}

/** Both are within the 128-bit bounds of the Homomorphic Encryption Standard, 218 and 438 bits, and SEAL checks that. */
export const parameterSets = {
  linear: { degree: 8_192, primes: 3, weightScales: [2 ** 40] },
  square: { degree: 16_384, primes: 5, weightScales: [2 ** 55, 2 ** 50] },
} as const satisfies Record<string, Parameters>

export const primeBits = 60
export const queryScale = 2 ** 60
/** There are keys for rotations by the powers of this number of blocks. */
export const stride = 8

export interface Layout {
  readonly parameters: keyof typeof parameterSets
  /** A power of two from 2, and at least the units of each layer. */
  readonly width: number
  readonly inputs: number
  readonly outputs: number
}

export function periodOf(values: number): number {
  return 2 ** Math.ceil(Math.log2(values))
}

/** The rows in one query. */
export function rowsOf({ parameters, width }: Layout): number {
  return parameterSets[parameters].degree / 2 / width
}

/** The keys that a server needs, in their order: rotations by so many slots, and then the one that follows a square. */
export function keysOf(layout: Layout): (number | 'relinearise')[] {
  const keys: (number | 'relinearise')[] = []
  for (let blocks = 1; blocks < layout.width; blocks *= stride) keys.push(blocks * rowsOf(layout))
  return layout.parameters === 'square' ? [...keys, 'relinearise'] : keys
}

/** Takes the inputs row by row. The slots of missing rows are 0. */
export function packRows(layout: Layout, values: Float32Array): Float64Array {
  const { width, inputs } = layout
  const [rows, period] = [rowsOf(layout), periodOf(inputs)]
  const slots = new Float64Array(width * rows)
  for (let at = 0; at < values.length; at += 1)
    for (let block = at % inputs; block < width; block += period)
      slots[block * rows + Math.floor(at / inputs)] = values[at]!
  return slots
}

/** Returns the outputs of the first `count` rows, row by row. */
export function unpackRows(layout: Layout, slots: Float64Array, count: number): Float64Array {
  const [rows, { outputs }] = [rowsOf(layout), layout]
  return Float64Array.from(
    { length: count * outputs },
    (_, at) => slots[(at % outputs) * rows + Math.floor(at / outputs)]!,
  )
}
