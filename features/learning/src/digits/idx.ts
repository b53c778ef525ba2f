// Reads the IDX files of MNIST: a big-endian header (the magic number 0x00000803 or 0x00000801,
// then counts), then bytes. A file may be plain or gzipped (RFC 1952), which its first bytes 1f 8b
// tell. Files are untrusted, so every length is checked before memory is allocated.

import { gunzipSync } from 'node:zlib'
import { ByteReader, err, ok, type Result } from '@myelin/base'
import { datasetExamplesMax, digitClasses, digitSide, idxBytesMax } from '../limits.ts'

const imagesMagic = 0x0803
const labelsMagic = 0x0801

/** Why an IDX file is refused. */
export type IdxFault =
  | 'idx_count_out_of_bounds'
  | 'idx_gzip_invalid'
  | 'idx_label_invalid'
  | 'idx_length_mismatch'
  | 'idx_magic_invalid'
  | 'idx_shape_unsupported'
  | 'idx_too_large'
  | 'idx_truncated'

/**
 * Returns the pixels of all pictures, `count * 784` bytes. They are a view of `file` unless it was
 * gzipped.
 */
export function parseIdxImages(file: Uint8Array): Result<Uint8Array, IdxFault> {
  return parse(file, imagesMagic, [digitSide, digitSide])
}

/** Returns the labels 0 to 9 of all pictures. They are a view of `file` unless it was gzipped. */
export function parseIdxLabels(file: Uint8Array): Result<Uint8Array, IdxFault> {
  const labels = parse(file, labelsMagic, [])
  return labels.ok && labels.value.some((label) => label >= digitClasses)
    ? err('idx_label_invalid')
    : labels
}

function parse(file: Uint8Array, wanted: number, sides: number[]): Result<Uint8Array, IdxFault> {
  const unpacked = unpack(file)
  if (!unpacked.ok) return unpacked
  const reader = new ByteReader(unpacked.value)
  const [magic, count, found] = [reader.u32(), reader.u32(), sides.map(() => reader.u32())]
  if (!reader.isValid) return err('idx_truncated')
  if (magic !== wanted) return err('idx_magic_invalid')
  if (found.some((side, at) => side !== sides[at])) return err('idx_shape_unsupported')
  if (count === 0 || count > datasetExamplesMax) return err('idx_count_out_of_bounds')
  const bytes = sides.reduce((product, side) => product * side, count)
  return reader.remaining === bytes ? ok(reader.rest()) : err('idx_length_mismatch')
}

function unpack(file: Uint8Array): Result<Uint8Array, IdxFault> {
  if (file.length > idxBytesMax) return err('idx_too_large')
  if (file[0] !== 0x1f || file[1] !== 0x8b) return ok(file)
  try {
    return ok(gunzipSync(file, { maxOutputLength: idxBytesMax }))
  } catch (cause) {
    // zlib stops with this code as soon as the output exceeds the limit, so a gzip bomb costs no
    // more than that.
    const isTooLarge = (cause as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
    return err(isTooLarge ? 'idx_too_large' : 'idx_gzip_invalid')
  }
}
