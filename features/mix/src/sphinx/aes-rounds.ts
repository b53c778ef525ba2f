// Rounds of AES (FIPS 197 §5.1) on their own, which neither Node.js nor browsers offer. Tables hold SubBytes,
// ShiftRows and MixColumns together, so the time of a round can depend on the cache: the keys of AEZ are used
// for one packet only.

const tables = roundTables()

/**
 * Runs `count` full rounds over a block of four words, in place. Round `i` adds the words of `keys` from `4 * i`
 * on.
 */
export function aesRounds(block: Int32Array, keys: Int32Array, count: number): void {
  const [t0, t1, t2, t3] = tables
  let [a, b, c, d] = block as unknown as [number, number, number, number]
  for (let at = 0; at < 4 * count; at += 4) {
    const e =
      word(t0, a >>> 24) ^
      word(t1, (b >>> 16) & 255) ^
      word(t2, (c >>> 8) & 255) ^
      word(t3, d & 255)
    const f =
      word(t0, b >>> 24) ^
      word(t1, (c >>> 16) & 255) ^
      word(t2, (d >>> 8) & 255) ^
      word(t3, a & 255)
    const g =
      word(t0, c >>> 24) ^
      word(t1, (d >>> 16) & 255) ^
      word(t2, (a >>> 8) & 255) ^
      word(t3, b & 255)
    const h =
      word(t0, d >>> 24) ^
      word(t1, (a >>> 16) & 255) ^
      word(t2, (b >>> 8) & 255) ^
      word(t3, c & 255)
    a = e ^ word(keys, at)
    b = f ^ word(keys, at + 1)
    c = g ^ word(keys, at + 2)
    d = h ^ word(keys, at + 3)
  }
  block[0] = a
  block[1] = b
  block[2] = c
  block[3] = d
}

function word(table: Int32Array, at: number): number {
  return table[at] as number
}

/** For each byte, its part of a column after MixColumns; the later tables are the first one, rotated. */
function roundTables(): readonly [Int32Array, Int32Array, Int32Array, Int32Array] {
  const made = [0, 8, 16, 24].map((rotation) =>
    Int32Array.from(substitutes(), (s) => {
      const double = (s << 1) ^ (s & 0x80 ? 0x11b : 0)
      const column = (double << 24) | (s << 16) | (s << 8) | (double ^ s)
      return rotation === 0 ? column : (column >>> rotation) | (column << (32 - rotation))
    }),
  )
  return made as unknown as ReturnType<typeof roundTables>
}

/** The S-box (§5.1.1): the inverse in GF(2^8), by powers of the generator 3, and an affine map. */
function substitutes(): Uint8Array {
  const box = new Uint8Array(256)
  let [power, inverse] = [1, 1]
  do {
    power ^= (power << 1) ^ (power & 0x80 ? 0x11b : 0)
    // Dividing by 3.
    inverse ^= inverse << 1
    inverse ^= inverse << 2
    inverse ^= inverse << 4
    inverse &= 255
    if (inverse & 0x80) inverse ^= 0x09
    const spread = inverse * 0x0101
    box[power] = 0x63 ^ inverse ^ (spread >> 7) ^ (spread >> 6) ^ (spread >> 5) ^ (spread >> 4)
  } while (power !== 1)
  box[0] = 0x63
  return box
}
