// The bodies of the frames about forwarded messages. Pure.
//
//   forwarding:  count × ( sender (32) · reader (32) · bytes16 receipts · bytes16 signature )
//   awaited:     count × ( id (16) · u8 count × reader (32) )

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  emptyBytes,
  hexDecode,
  hexEncode,
  utf8Encode,
} from '@myelin/base'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { awaitedReadersMax, receiptsMax } from '../limits.ts'
import { takeAgentIds } from '../messages/provenance.ts'
import { decodeReceipts, encodeReceipts, type Receipt } from './receipts.ts'

/** Receipts about the messages of one sender for one reader, exchanged with a third member. */
export interface Section {
  readonly sender: AgentId
  readonly reader: AgentId
  readonly receipts: readonly Receipt[]
  /** The reader's signature over `sectionText`, with which the section can be passed to the sender. */
  readonly signature?: Uint8Array | undefined
}

/** The readers whose receipts the sender of a message still lacks. */
export interface Awaited {
  readonly id: string
  readonly readers: readonly AgentId[]
}

const context = utf8Encode('myelin group receipts 1')

export function sectionText(group: string, { sender, receipts }: Section): Uint8Array {
  const id = hexDecode(group) as Uint8Array
  return concatBytes(context, id, publicKeyOf(sender), encodeReceipts(receipts))
}

export function encodeSections(sections: readonly Section[]): Uint8Array {
  const writer = new ByteWriter()
  for (const { sender, reader, receipts, signature = emptyBytes } of sections) {
    writer.put(publicKeyOf(sender)).put(publicKeyOf(reader))
    writer.bytes16(encodeReceipts(receipts)).bytes16(signature)
  }
  return writer.finish()
}

/** All sections together have at most `receiptsMax` receipts. */
export function decodeSections(bytes: Uint8Array): Section[] | undefined {
  const input = new ByteReader(bytes)
  const sections: Section[] = []
  for (let count = 0; input.isValid && input.remaining > 0; ) {
    const [sender, reader] = takeAgentIds(input, 2)
    const receipts = decodeReceipts(input.bytes16(bytes.length)) ?? []
    count += receipts.length
    if (!sender || !reader || receipts.length === 0 || count > receiptsMax) return undefined
    sections.push({ sender, reader, receipts, signature: input.bytes16(64).slice() })
  }
  return input.isComplete ? sections : undefined
}

export function encodeAwaited(list: readonly Awaited[]): Uint8Array {
  const writer = new ByteWriter()
  for (const { id, readers } of list) {
    writer.put(hexDecode(id) as Uint8Array).u8(readers.length)
    for (const reader of readers) writer.put(publicKeyOf(reader))
  }
  return writer.finish()
}

export function decodeAwaited(bytes: Uint8Array): Awaited[] | undefined {
  const reader = new ByteReader(bytes)
  const list: Awaited[] = []
  while (reader.isValid && reader.remaining > 0 && list.length < receiptsMax) {
    const [id, count] = [hexEncode(reader.take(16)), reader.u8()]
    if (count > awaitedReadersMax) return undefined
    list.push({ id, readers: takeAgentIds(reader, count) })
  }
  return reader.isComplete ? list : undefined
}
