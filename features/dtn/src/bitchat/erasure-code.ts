// A systematic Reed-Solomon code over GF(2⁸) with the polynomial 0x11d and a Cauchy matrix (Blömer
// and others, 1995). A block has k data shards with the indexes 0 to k - 1. Every other index up to
// 255 is a parity shard, and any k different shards give the data back.

const polynomial = 0x11d
/** Twice as long as the group, so that a sum of two logarithms needs no reduction. */
const powers = new Uint8Array(510)
const logarithms = new Uint8Array(256)
for (let exponent = 0, power = 1; exponent < 255; exponent += 1) {
  powers[exponent] = powers[exponent + 255] = power
  logarithms[power] = exponent
  power = (power << 1) ^ (power & 0x80 ? polynomial : 0)
}

/** Returns the shard with this index. All data shards have the same length. */
export function encodeShard(data: readonly Uint8Array[], index: number): Uint8Array {
  const plain = data[index]
  if (plain !== undefined) return plain
  const parity = new Uint8Array(data[0]?.length ?? 0)
  for (const [column, shard] of data.entries()) addMultiple(parity, shard, inverse(index ^ column))
  return parity
}

/** Returns the k data shards, given k shards by their indexes. */
export function decodeShards(shards: ReadonlyMap<number, Uint8Array>): Uint8Array[] {
  const count = shards.size
  // Each row is an equation: its coefficients, followed by the shard.
  const rows = Array.from(shards, ([index, shard]) => {
    const row = new Uint8Array(count + shard.length)
    if (index < count) row[index] = 1
    else for (let column = 0; column < count; column += 1) row[column] = inverse(index ^ column)
    row.set(shard, count)
    return row
  })
  const solved: Uint8Array[] = []
  for (let column = 0; column < count; column += 1) {
    // There always is such a row, because every square part of a Cauchy matrix can be inverted.
    const at = rows.findIndex((row) => row[column] !== 0)
    const [found] = rows.splice(at, 1) as [Uint8Array]
    const pivot = new Uint8Array(found.length)
    addMultiple(pivot, found, inverse(found[column] as number))
    for (const row of [...rows, ...solved]) addMultiple(row, pivot, row[column] as number)
    solved.push(pivot)
  }
  return solved.map((row) => row.subarray(count))
}

function addMultiple(target: Uint8Array, source: Uint8Array, factor: number): void {
  if (factor === 0) return
  const shift = logarithms[factor] as number
  for (let i = 0; i < source.length; i += 1) {
    const value = source[i] as number
    if (value === 0) continue
    target[i] = (target[i] as number) ^ (powers[shift + (logarithms[value] as number)] as number)
  }
}

function inverse(value: number): number {
  return powers[255 - (logarithms[value] as number)] as number
}
