// The record layer (RFC 8446 §5): it cuts the bytes of a connection into records, and opens and seals them
// with the key of their direction.

import { concatBytes, emptyBytes, err, ok, ownBytes, type Result } from '@myelin/base'
import { type RecordKey, tagBytes } from './cipher-suites.ts'
import type { TlsFault } from './faults.ts'
import { recordPlainBytesMax, recordSealedBytesMax } from './limits.ts'

export const recordTypes = {
  changeCipherSpec: 20,
  alert: 21,
  handshake: 22,
  data: 23,
} as const

export interface TlsRecord {
  readonly type: number
  readonly content: Uint8Array
}

const headerBytes = 5

/** Set `key` as soon as the other side encrypts. */
export class RecordReader {
  #rest = emptyBytes
  /** What follows the record that `#rest` begins. */
  #later = emptyBytes
  key: RecordKey | undefined

  push(chunk: Uint8Array): void {
    const rest = this.#later.length === 0 ? this.#rest : concatBytes(this.#rest, this.#later)
    // Only the record that was cut is copied.
    const missing = headerBytes + (((rest[3] ?? 0) << 8) | (rest[4] ?? 0)) - rest.length
    const taken = rest.length < headerBytes || missing <= 0 ? chunk.length : missing
    this.#rest = rest.length === 0 ? chunk : concatBytes(rest, chunk.subarray(0, taken))
    this.#later = chunk.subarray(taken)
  }

  /** Returns undefined if the next record is not complete. */
  next(): Result<TlsRecord | undefined, TlsFault> {
    const bytes = this.#rest
    if (bytes.length < headerBytes) return ok(undefined)
    const [type = 0, major, , high = 0, low = 0] = bytes
    const length = (high << 8) | low
    if (type < recordTypes.changeCipherSpec || type > recordTypes.data || major !== 3)
      return err('record_type')
    // Records of this type are never encrypted (§5).
    const key = type === recordTypes.changeCipherSpec ? undefined : this.key
    if (length > (key === undefined ? recordPlainBytesMax : recordSealedBytesMax))
      return err('record_too_long')
    const end = headerBytes + length
    if (bytes.length < end) return ok(undefined)
    this.#rest = end < bytes.length ? bytes.subarray(end) : this.#later
    this.#later = emptyBytes
    const content = bytes.subarray(headerBytes, end)
    return key === undefined
      ? ok({ type, content })
      : open(key, bytes.subarray(0, headerBytes), content)
  }
}

function open(key: RecordKey, header: Uint8Array, sealed: Uint8Array): Result<TlsRecord, TlsFault> {
  if (header[0] !== recordTypes.data) return err('record_plain')
  const plain = key.open(header, sealed)
  if (plain === undefined) return err('record_changed')
  // The type follows the content, and zeros may follow the type (§5.4).
  let end = plain.length - 1
  while (end >= 0 && plain[end] === 0) end -= 1
  if (end < 0 || plain[end] === recordTypes.changeCipherSpec) return err('record_out_of_order')
  if (end > recordPlainBytesMax) return err('record_too_long')
  return ok({ type: plain[end] as number, content: plain.subarray(0, end) })
}

/**
 * Returns the bytes of as many records as the content needs, which may be given in parts. `room` returns
 * memory for them.
 */
export function sealRecords(
  key: RecordKey,
  type: number,
  content: Uint8Array | readonly Uint8Array[],
  room: (bytes: number) => Uint8Array = ownBytes,
): Uint8Array {
  const parts = content instanceof Uint8Array ? [content] : [...content]
  let left = parts.reduce((sum, { length }) => sum + length, 0)
  const count = Math.max(1, Math.ceil(left / recordPlainBytesMax))
  const records = room(left + count * (headerBytes + 1 + tagBytes))
  for (let at = 0; at < records.length; ) {
    const plainBytes = Math.min(left, recordPlainBytesMax)
    const header = recordHeader(recordTypes.data, 3, plainBytes + 1 + tagBytes)
    const body = records.subarray(at + headerBytes, at + headerBytes + plainBytes + 1 + tagBytes)
    records.set(header, at)
    moveFirst(parts, body.subarray(0, plainBytes))
    body[plainBytes] = type
    key.seal(header, body)
    left -= plainBytes
    at += headerBytes + body.length
  }
  return records
}

/** Fills the target with the first bytes of the parts, and takes them off the list. */
function moveFirst(parts: Uint8Array[], target: Uint8Array): void {
  for (let at = 0; at < target.length; ) {
    const part = parts[0] as Uint8Array
    const length = Math.min(part.length, target.length - at)
    target.set(part.subarray(0, length), at)
    at += length
    if (length === part.length) parts.shift()
    else parts[0] = part.subarray(length)
  }
}

/** Returns as many records as the content needs. `minor` is 1 for the first ClientHello, and 3 after that (§5.1). */
export function plainRecord(type: number, content: Uint8Array, minor: 1 | 3 = 3): Uint8Array {
  const header = recordHeader(type, minor, Math.min(content.length, recordPlainBytesMax))
  const first = concatBytes(header, content.subarray(0, recordPlainBytesMax))
  const rest = content.subarray(recordPlainBytesMax)
  return rest.length === 0 ? first : concatBytes(first, plainRecord(type, rest, minor))
}

function recordHeader(type: number, minor: 1 | 3, length: number): Uint8Array {
  return Uint8Array.of(type, 3, minor, length >> 8, length & 0xff)
}
