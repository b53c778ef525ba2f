// What this package uses of Node.js and browsers do not have. Its counterpart is browser.ts, which
// package.json chooses under the condition `browser`.

export { constants, crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
export { directZstd } from './direct-zstd.ts'
