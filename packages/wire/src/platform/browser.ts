// The counterpart of node.ts for browsers, which have neither Zstandard nor the checksum of the
// neural network protocol. An agent in a page offers its peers LZ4, so nothing gets here.

import { WireError } from '../errors.ts'

export const constants = { ZSTD_c_compressionLevel: 100 } as const

export const crc32 = missing('CRC-32')
export const directZstd = missing('Zstandard')
export const zstdCompressSync = missing('Zstandard')
export const zstdDecompressSync = missing('Zstandard')

function missing(what: string): () => never {
  return () => {
    throw new WireError('WIRE_COMPRESSION_INPUT', `browsers have no ${what}`)
  }
}
