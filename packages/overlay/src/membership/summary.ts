// A summary of what a member knows, in 2 KiB. Members are sorted into buckets by the first byte of
// their key. Each bucket contains the exclusive or of the beginnings of their presences'
// signatures. Equal knowledge gives equal summaries, and otherwise the buckets show the
// differences. Members that count as failed are included inverted.

import type { Presence } from './presence.ts'

const buckets = 256
const bucketBytes = 8
const signatureBytes = 64
export const summaryBytes = buckets * bucketBytes
export const summaryMaskBytes = buckets / 8

export class Summary {
  readonly bytes = new Uint8Array(summaryBytes)

  /** Adds a member. The second call removes it again. */
  toggle({ publicKey, encoded }: Presence, isFailed: boolean): void {
    const start = bucketOf(publicKey) * bucketBytes
    const from = encoded.length - signatureBytes
    const mask = isFailed ? 0xff : 0
    for (let i = 0; i < bucketBytes; i += 1)
      this.bytes[start + i] = (this.bytes[start + i] ?? 0) ^ (encoded[from + i] ?? 0) ^ mask
  }

  /** Returns one bit for each bucket that differs; undefined if none does. */
  difference(other: Uint8Array): Uint8Array | undefined {
    let mask: Uint8Array | undefined
    for (let at = 0; at < summaryBytes; at += 1) {
      if (this.bytes[at] === other[at]) continue
      mask ??= new Uint8Array(summaryMaskBytes)
      const bucket = Math.floor(at / bucketBytes)
      mask[bucket >> 3] = (mask[bucket >> 3] ?? 0) | (1 << (bucket & 7))
    }
    return mask
  }
}

export function isInMask(mask: Uint8Array, publicKey: Uint8Array): boolean {
  const bucket = bucketOf(publicKey)
  return ((mask[bucket >> 3] ?? 0) & (1 << (bucket & 7))) !== 0
}

function bucketOf(publicKey: Uint8Array): number {
  return publicKey[0] ?? 0
}
