// Certificates that the server has compressed with Brotli (RFC 8879), as browsers offer.

import { brotliDecompressSync } from 'node:zlib'
import { ByteReader } from '@myelin/base'
import { handshakeBytesMax } from '../limits.ts'
import { take24 } from './server-messages.ts'

const brotli = 2

/** Returns the body of the Certificate message, or undefined if it is not what it claims to be. */
export function expandCertificate(body: Uint8Array): Uint8Array | undefined {
  const reader = new ByteReader(body)
  const algorithm = reader.u16()
  const length = reader.u8() * 2 ** 16 + reader.u16()
  const compressed = take24(reader)
  if (!reader.isComplete || algorithm !== brotli) return undefined
  if (length === 0 || length > handshakeBytesMax) return undefined
  try {
    const expanded = brotliDecompressSync(compressed, { maxOutputLength: length })
    return expanded.length === length ? new Uint8Array(expanded) : undefined
  } catch {
    return undefined
  }
}
