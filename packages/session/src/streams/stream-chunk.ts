// What a program may write to a stream.

import { isBytes, utf8Encode } from '@myelin/base'
import { SessionError } from '../errors.ts'

/** Returns bytes without a copy, and text as UTF-8. Throws `SESSION_OPTION` for anything else. */
export function bytesOfChunk(chunk: unknown): Uint8Array {
  if (isBytes(chunk)) return chunk
  if (ArrayBuffer.isView(chunk))
    return new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength)
  if (typeof chunk === 'string' && chunk.isWellFormed()) return utf8Encode(chunk)
  const message = 'a stream takes a Uint8Array or a well-formed string; encode the value first'
  throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
}
