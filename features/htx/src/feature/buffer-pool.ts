// Memory for frames and records on their way out, which is used again once they have left. Allocating it anew
// each time would cost more than encrypting it.

import { ownBytes } from '@myelin/base'
import { htxSentBytesMax } from '../protocol/session.ts'
import { spareBuffersMax } from './limits.ts'

/** The longest frame, with what HTTP/2 and TLS add to it. */
const bufferBytes = htxSentBytesMax + 256
const smallBytes = 4096
const lent = new WeakSet<ArrayBufferLike>()
const spare: ArrayBufferLike[] = []

/** The memory is not zeroed, so write all of it. */
export function takeBuffer(bytes: number): Uint8Array {
  if (bytes < smallBytes || bytes > bufferBytes) return Buffer.allocUnsafe(bytes)
  const buffer = spare.pop() ?? ownBytes(bufferBytes).buffer
  lent.add(buffer)
  return Buffer.from(buffer, 0, bytes)
}

/** Call it when nothing reads the bytes any more. Other memory is ignored. */
export function returnBuffer({ buffer }: Uint8Array): void {
  if (lent.delete(buffer) && spare.length < spareBuffersMax) spare.push(buffer)
}
