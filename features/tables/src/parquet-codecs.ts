// The compressions of Parquet pages. None takes more memory than a column may have.

import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import { lz4Decompress } from '@myelin/wire'
import type { Compressors } from 'hyparquet'
import { parquetColumnBytesMax } from './limits.ts'

export const compressors: Compressors = {
  BROTLI: (input, length) => brotliDecompressSync(input, boundOf(length)),
  GZIP: (input, length) => gunzipSync(input, boundOf(length)),
  ZSTD: (input, length) => zstdDecompressSync(input, boundOf(length)),
  LZ4_RAW: lz4Block,
  // Writers disagree on whether this codec has the frames of Hadoop.
  LZ4: (input, length) => hadoopFrames(input, length) ?? lz4Block(input, length),
}

/** By itself, hyparquet takes as much memory as the header of a page asks for. */
export function boundedSnappy(
  uncompress: (input: Uint8Array, output: Uint8Array) => void,
): NonNullable<Compressors['SNAPPY']> {
  return (input, length) => {
    if (length > parquetColumnBytesMax)
      throw new Error(`a page has more than ${parquetColumnBytesMax} bytes`)
    const output = new Uint8Array(length)
    uncompress(input, output)
    return output
  }
}

function boundOf(length: number): { readonly maxOutputLength: number } {
  return { maxOutputLength: Math.min(length || 1, parquetColumnBytesMax) }
}

function lz4Block(input: Uint8Array, length: number): Uint8Array {
  const output = new Uint8Array(Math.min(length, parquetColumnBytesMax))
  if (lz4Decompress(input, output) !== length) throw new Error('a page of LZ4 is damaged')
  return output
}

/** Each block follows its unpacked and its packed length, as big-endian numbers of 32 bits. */
function hadoopFrames(input: Uint8Array, length: number): Uint8Array | undefined {
  const output = new Uint8Array(Math.min(length, parquetColumnBytesMax))
  const view = new DataView(input.buffer, input.byteOffset, input.length)
  let [from, to] = [0, 0]
  while (from + 8 <= input.length) {
    const [unpacked, packed] = [view.getUint32(from), view.getUint32(from + 4)]
    const block = input.subarray(from + 8, from + 8 + packed)
    if (lz4Decompress(block, output.subarray(to, to + unpacked)) !== unpacked) return undefined
    from += 8 + packed
    to += unpacked
  }
  return from === input.length && to === length ? output : undefined
}
