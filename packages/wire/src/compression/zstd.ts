// Zstandard (RFC 8878) with the libzstd of Node.js, and with checks that it lacks. The structure of
// the frame is checked before the decompressor gets a byte: there has to be exactly one complete frame
// that declares a size within the limit. So a decompression bomb is refused after reading its
// header. The decompressor's window needs no limit of its own, because libzstd uses no more than
// the declared size.

import { err, ok, type Result } from '@myelin/base'
import { constants, directZstd, zstdCompressSync, zstdDecompressSync } from '#platform'
import { zstdLevel } from '../limits.ts'
import type { CompressionFault } from './compression-fault.ts'

export function zstdCompress(bytes: Uint8Array): Uint8Array {
  const direct = directZstd()?.compress(bytes)
  if (direct !== undefined) return direct
  const params = { [constants.ZSTD_c_compressionLevel]: zstdLevel }
  return asPlainBytes(zstdCompressSync(bytes, { params }))
}

export function zstdDecompress(
  bytes: Uint8Array,
  outputBytesMax: number,
): Result<Uint8Array, CompressionFault> {
  const declared = checkZstdFrame(bytes, outputBytesMax)
  if (!declared.ok) return declared
  const direct = directZstd()?.decompress(bytes, declared.value)
  if (direct !== undefined) return ok(direct)
  try {
    // node:zlib does not accept an output limit of 0.
    const options = { maxOutputLength: Math.max(1, declared.value) }
    const output = zstdDecompressSync(bytes, options)
    return output.length === declared.value
      ? ok(asPlainBytes(output))
      : err('compression_malformed')
  } catch {
    return err('compression_malformed')
  }
}

/**
 * Returns the size that a single complete frame declares. Only reads headers and allocates nothing.
 */
function checkZstdFrame(
  bytes: Uint8Array,
  outputBytesMax: number,
): Result<number, CompressionFault> {
  // RFC 8878 §3.1.1: magic FD2FB528, little-endian. Skippable frames have another one and are
  // refused.
  const isFrame = bytes[0] === 0x28 && bytes[1] === 0xb5 && bytes[2] === 0x2f && bytes[3] === 0xfd
  const descriptor = bytes[4]
  if (!isFrame || descriptor === undefined) return err('compression_malformed')
  // §3.1.1.1.1: size flag (2 bits), single segment, unused, reserved, checksum, dictionary flag (2
  // bits).
  const sizeFlag = descriptor >>> 6
  const isSingleSegment = (descriptor & 0x20) !== 0
  const hasChecksum = (descriptor & 0x04) !== 0
  if ((descriptor & 0x08) !== 0) return err('compression_malformed')
  if ((descriptor & 0x03) !== 0) return err('compression_unsupported')
  if (sizeFlag === 0 && !isSingleSegment) return err('compression_size_unknown')
  const sizeOffset = isSingleSegment ? 5 : 6
  const sizeBytes = [1, 2, 4, 8][sizeFlag] as number
  if (sizeOffset + sizeBytes > bytes.length) return err('compression_malformed')
  let size = sizeFlag === 1 ? 256 : 0
  for (let i = sizeBytes - 1, scale = 256 ** i; i >= 0; i -= 1, scale /= 256) {
    size += (bytes[sizeOffset + i] as number) * scale
  }
  if (size > outputBytesMax) return err('compression_output_bound')
  const blocks = sizeOffset + sizeBytes
  if (blocksEnd(bytes, blocks) + (hasChecksum ? 4 : 0) !== bytes.length) {
    return err('compression_malformed')
  }
  return ok(size)
}

/** Returns where the last block ends (§3.1.1.2), which is beyond the input if it is incomplete. */
function blocksEnd(bytes: Uint8Array, start: number): number {
  let offset = start
  while (offset + 3 <= bytes.length) {
    const header =
      (bytes[offset] as number) |
      ((bytes[offset + 1] as number) << 8) |
      ((bytes[offset + 2] as number) << 16)
    const isRunLength = ((header >>> 1) & 0x03) === 1
    offset += 3 + (isRunLength ? 1 : header >>> 3)
    if ((header & 1) === 1) return offset
  }
  return Number.POSITIVE_INFINITY
}

function asPlainBytes(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength)
}
