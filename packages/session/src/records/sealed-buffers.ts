// Memory for encrypted records, shared by all sessions. Transports get views of it, so it never holds
// plaintext, unlike the pool of record-buffers.ts. There is one size for ordinary records, and one for
// large ones.

import { noteReceived } from '#platform'
import { largeRecordBytesMax, sparesBytesMax } from '../limits.ts'
import { sealedOverheadBytes, sealedRecordBytesMax } from './record-cipher.ts'
import { release } from './release.ts'

/** No record has this length, so nobody takes such a buffer for memory of its own and detaches it. */
export const sealedBufferBytes: number = sealedRecordBytesMax + 1
export const largeBufferBytes: number = largeRecordBytesMax + sealedOverheadBytes + 1
const freeOrdinary: Uint8Array[] = []
const freeLarge: Uint8Array[] = []

export function takeSealedBuffer(bytes: number = sealedBufferBytes): Uint8Array {
  const buffer = freeOf(bytes).pop()
  if (buffer !== undefined) return buffer
  noteReceived(bytes)
  return new Uint8Array(bytes)
}

export function isInSealedBuffer({ buffer: { byteLength } }: Uint8Array): boolean {
  return byteLength === sealedBufferBytes || byteLength === largeBufferBytes
}

/** Frees the memory of a written record. Only its sole owner may call this. */
export function recycle(record: Uint8Array): void {
  const { byteLength } = record.buffer
  const free = freeOf(byteLength)
  if (!isInSealedBuffer(record)) release(record)
  else if ((free.length + 1) * byteLength <= sparesBytesMax)
    free.push(new Uint8Array(record.buffer))
  else release(new Uint8Array(record.buffer))
}

function freeOf(bytes: number): Uint8Array[] {
  return bytes === largeBufferBytes ? freeLarge : freeOrdinary
}
