// Memory for encrypted records, shared by all sessions. Transports get views of it, so it never holds
// plaintext, unlike the pool of record-buffers.ts.

import { noteReceived } from '#platform'
import { sparesBytesMax } from '../limits.ts'
import { sealedRecordBytesMax } from './record-cipher.ts'
import { release } from './release.ts'

/** No record has this length, so nobody takes such a buffer for memory of its own and detaches it. */
export const sealedBufferBytes: number = sealedRecordBytesMax + 1
const free: Uint8Array[] = []

export function takeSealedBuffer(): Uint8Array {
  const buffer = free.pop()
  if (buffer !== undefined) return buffer
  noteReceived(sealedBufferBytes)
  return new Uint8Array(sealedBufferBytes)
}

export function isInSealedBuffer({ buffer }: Uint8Array): boolean {
  return buffer.byteLength === sealedBufferBytes
}

/** Frees the memory of a written record. Only its sole owner may call this. */
export function recycle(record: Uint8Array): void {
  if (!isInSealedBuffer(record)) release(record)
  else if ((free.length + 1) * sealedBufferBytes <= sparesBytesMax)
    free.push(new Uint8Array(record.buffer))
  else release(new Uint8Array(record.buffer))
}
