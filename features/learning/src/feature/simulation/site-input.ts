// One input carries the bytes for the guards of all sites. Each part begins with the index of its site and its length,
// as little-endian 32-bit numbers.

const headBytes = 8

export interface SitePiece {
  readonly site: number
  readonly bytes: Uint8Array
  /** Whether its part ends with it. An empty part is one empty piece. */
  readonly isLast: boolean
}

/** Passes on each piece as it arrives, so that no part is copied. */
export async function* sitePieces(input: AsyncIterable<Uint8Array>): AsyncGenerator<SitePiece> {
  const head = Buffer.alloc(headBytes)
  let filled = 0
  let left = 0
  for await (let rest of input) {
    while (rest.length > 0) {
      if (filled < headBytes) {
        const taken = rest.subarray(0, headBytes - filled)
        head.set(taken, filled)
        filled += taken.length
        rest = rest.subarray(taken.length)
        if (filled < headBytes) break
        left = head.readUInt32LE(4)
        if (left > 0) continue
      }
      const bytes = rest.subarray(0, left)
      rest = rest.subarray(bytes.length)
      left -= bytes.length
      if (left === 0) filled = 0
      yield { site: head.readUInt32LE(0), bytes, isLast: left === 0 }
    }
  }
}
