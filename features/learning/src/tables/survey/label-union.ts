// The labels of all sites with their counts, from one sum that does not say which site has which: an
// invertible Bloom lookup table (Goodrich and Mitzenmacher 2011). A label is added to four cells, times
// its count. A cell that holds one label only gives it away, and that frees its other cells.

import { utf8Decode, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'

export interface UnionSize {
  /** The cells of each of the four tables. */
  readonly cells: number
  /** The most bytes of a label. */
  readonly bytes: number
  readonly salt: number
}

const tables = 4
/** A cell begins with the count and three numbers of the hash. Then come the length and the bytes, two to a number. */
const headLength = 4

const cellLength = ({ bytes }: UnionSize): number => headLength + Math.ceil((bytes + 1) / 2)

export function unionLength(size: UnionSize): number {
  return tables * size.cells * cellLength(size)
}

export function writeUnion(counts: ReadonlyMap<string, number>, size: UnionSize): Float64Array {
  const vector = new Float64Array(unionLength(size))
  for (const [label, count] of counts) add(vector, entryOf(label, size), count)
  return vector
}

/** Uses the vector up. Returns undefined if it cannot be taken apart; try another salt and more cells. */
export function readUnion(vector: Float64Array, size: UnionSize): Map<string, number> | undefined {
  const counts = new Map<string, number>()
  const length = cellLength(size)
  for (let known = -1; known < counts.size; ) {
    known = counts.size
    for (let from = 0; from < vector.length; from += length) {
      const cell = vector.subarray(from, from + length)
      const count = cell[0]!
      const label = count > 0 ? labelIn(cell) : undefined
      if (label === undefined || counts.has(label)) continue
      const entry = entryOf(label, size)
      if (!entry.numbers.every((number, at) => cell[at] === count * number)) continue
      counts.set(label, count)
      add(vector, entry, -count)
    }
  }
  return vector.every((number) => number === 0) ? counts : undefined
}

interface Entry {
  readonly places: readonly number[]
  readonly numbers: readonly number[]
}

function entryOf(label: string, size: UnionSize): Entry {
  const hash = sha256(utf8Encode(`${size.salt} ${label}`))
  const view = new DataView(hash.buffer, hash.byteOffset)
  const text = utf8Encode(label)
  const bytes = [text.length, ...text]
  const length = cellLength(size)
  const pairs = Array.from(
    { length: length - headLength },
    (_, at) => 256 * (bytes[2 * at] ?? 0) + (bytes[2 * at + 1] ?? 0),
  )
  return {
    places: Array.from(
      { length: tables },
      (_, table) => (table * size.cells + (view.getUint32(4 * table) % size.cells)) * length,
    ),
    numbers: [1, view.getUint16(16), view.getUint16(18), view.getUint16(20), ...pairs],
  }
}

function add(vector: Float64Array, { places, numbers }: Entry, count: number): void {
  for (const place of places)
    for (const [at, number] of numbers.entries()) vector[place + at]! += count * number
}

function labelIn(cell: Float64Array): string | undefined {
  const pairs = Array.from(cell.subarray(headLength), (sum) => sum / cell[0]!)
  if (!pairs.every(Number.isInteger)) return undefined
  const [length = 0, ...bytes] = pairs.flatMap((pair) => [pair >> 8, pair & 255])
  return utf8Decode(Uint8Array.from(bytes.slice(0, length)))
}
