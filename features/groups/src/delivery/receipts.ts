// The body of a `receipts` frame: what a sender and one reader tell each other about messages. Pure.
//
//   count × ( u8 status · id (16) · if asked: u64 sent, ms )

import { ByteReader, ByteWriter, hexDecode, hexEncode } from '@myelin/base'
import { receiptsMax } from '../limits.ts'

/** Among the capabilities of a leaf (RFC 9420 §7.2). Agents of 0.4.0 expect receipts only from such a member. */
export const confirmsMessages = 0xf0a4

/** A sender says `asked` and `discarded`, a reader the others. The index is the number on the wire. */
const statuses = ['stored', 'refused', 'missing', 'asked', 'discarded', 'forgotten'] as const

export interface Receipt {
  readonly status: (typeof statuses)[number]
  readonly id: string
  /** With `asked`: the time in the message. */
  readonly sentMs?: number | undefined
}

export function encodeReceipts(receipts: readonly Receipt[]): Uint8Array {
  const writer = new ByteWriter()
  for (const { status, id, sentMs = 0 } of receipts) {
    writer.u8(statuses.indexOf(status)).put(hexDecode(id) as Uint8Array)
    if (status === 'asked') writer.u53(sentMs)
  }
  return writer.finish()
}

export function decodeReceipts(bytes: Uint8Array): Receipt[] | undefined {
  const reader = new ByteReader(bytes)
  const receipts: Receipt[] = []
  while (reader.isValid && reader.remaining > 0 && receipts.length < receiptsMax) {
    const status = statuses[reader.u8()]
    if (status === undefined) return undefined
    const id = hexEncode(reader.take(16))
    receipts.push(status === 'asked' ? { status, id, sentMs: reader.u53() } : { status, id })
  }
  return reader.isComplete ? receipts : undefined
}
