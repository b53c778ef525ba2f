// The messages of TCPCL version 4 (RFC 9174 §4, §5), in big-endian. If a message is incomplete, the
// decoder returns the required length, which is checked before more bytes are awaited.

import { ByteReader, ByteWriter, utf8Decode, utf8Encode } from '@myelin/base'
import { extensionItemsBytesMax, tcpclNodeBytesMax } from '../limits.ts'

export const tcpclMagic = 0x6474_6e21 // "dtn!"
export const tcpclVersion = 4
export const contactHeaderBytes = 6
const canTls = 0x01

/** §4.2. Returns undefined if it is not a contact header of any version. */
export function decodeContactHeader(
  bytes: Uint8Array,
): { readonly version: number; readonly canTls: boolean } | undefined {
  const reader = new ByteReader(bytes)
  if (reader.u32() !== tcpclMagic) return undefined
  const version = reader.u8()
  return { version, canTls: (reader.u8() & canTls) !== 0 }
}

export function encodeContactHeader(offersTls: boolean): Uint8Array {
  return new ByteWriter(contactHeaderBytes)
    .u32(tcpclMagic)
    .u8(tcpclVersion)
    .u8(offersTls ? canTls : 0)
    .finish()
}

/** By their numbers (§5.2.4, §6.1, §5.1.2). */
export const refusalReasons = [
  'unknown',
  'completed',
  'no_resources',
  'retransmit',
  'not_acceptable',
  'extension_failure',
  'session_terminating',
] as const
export type RefusalReason = (typeof refusalReasons)[number]

export const terminationReasons = [
  'unknown',
  'idle_timeout',
  'version_mismatch',
  'busy',
  'contact_failure',
  'resource_exhaustion',
] as const
export type TerminationReason = (typeof terminationReasons)[number]

export const rejectionReasons = { unknownType: 1, unsupported: 2, unexpected: 3 } as const

export interface ExtensionItem {
  readonly type: number
  readonly isCritical: boolean
  readonly value: Uint8Array
}

/** §5.2.5.1: the length of the whole transfer. */
export const transferLengthType = 1

export type TcpclMessage =
  | {
      readonly kind: 'segment'
      readonly isStart: boolean
      readonly isEnd: boolean
      readonly transfer: number
      readonly extensions: readonly ExtensionItem[]
      readonly data: Uint8Array
    }
  | {
      readonly kind: 'ack'
      readonly isStart: boolean
      readonly isEnd: boolean
      readonly transfer: number
      /** The bytes of the transfer so far. */
      readonly bytes: number
    }
  | { readonly kind: 'refuse'; readonly reason: RefusalReason; readonly transfer: number }
  | { readonly kind: 'keepalive' }
  | { readonly kind: 'terminate'; readonly isReply: boolean; readonly reason: TerminationReason }
  | { readonly kind: 'reject'; readonly reason: number; readonly header: number }
  | {
      readonly kind: 'init'
      readonly keepaliveS: number
      /** The largest segment and the longest transfer that the sender accepts. */
      readonly segmentBytesMax: number
      readonly transferBytesMax: number
      readonly node: string
      readonly extensions: readonly ExtensionItem[]
    }

export const messageTypes = {
  segment: 1,
  ack: 2,
  refuse: 3,
  keepalive: 4,
  terminate: 5,
  reject: 6,
  init: 7,
} as const satisfies Record<TcpclMessage['kind'], number>

const segmentFlags = { end: 0x01, start: 0x02 } as const
const critical = 0x01

export type TcpclFault =
  | 'tcpcl_type_unknown'
  | 'tcpcl_segment_too_long'
  | 'tcpcl_node_invalid'
  | 'tcpcl_extensions_invalid'
  | 'tcpcl_length'

/** A message with its length, the length that is required to continue, or a fault. */
export type DecodedMessage =
  | { readonly message: TcpclMessage; readonly bytes: number }
  | { readonly needs: number }
  | { readonly fault: TcpclFault }

/**
 * Reads the message at the beginning of `bytes`, of which at least one is present. Data are views.
 */
export function decodeTcpclMessage(bytes: Uint8Array, segmentBytesMax: number): DecodedMessage {
  const reader = new ByteReader(bytes)
  const type = reader.u8()
  const fixed = fixedBytes[type]
  if (fixed === undefined) return { fault: 'tcpcl_type_unknown' }
  if (bytes.length < fixed) return { needs: fixed }
  if (type === messageTypes.segment) return decodeSegment(reader, segmentBytesMax)
  if (type === messageTypes.init) return decodeInit(reader)
  const message = decodeFixed(type, reader)
  return reader.isValid ? { message, bytes: fixed } : { fault: 'tcpcl_length' }
}

/** The size of a message without its variable parts, but with its type. */
const fixedBytes: Readonly<Record<number, number>> = {
  [messageTypes.segment]: 18,
  [messageTypes.ack]: 18,
  [messageTypes.refuse]: 10,
  [messageTypes.keepalive]: 1,
  [messageTypes.terminate]: 3,
  [messageTypes.reject]: 3,
  [messageTypes.init]: 25,
}

function decodeFixed(type: number, reader: ByteReader): TcpclMessage {
  if (type === messageTypes.ack) {
    const flags = reader.u8()
    return { kind: 'ack', ...flagsOf(flags), transfer: reader.u53(), bytes: reader.u53() }
  }
  if (type === messageTypes.refuse) {
    const reason = refusalReasons[reader.u8()] ?? 'unknown'
    return { kind: 'refuse', reason, transfer: reader.u53() }
  }
  if (type === messageTypes.terminate) {
    const isReply = (reader.u8() & 1) !== 0
    return { kind: 'terminate', isReply, reason: terminationReasons[reader.u8()] ?? 'unknown' }
  }
  if (type === messageTypes.reject) {
    return { kind: 'reject', reason: reader.u8(), header: reader.u8() }
  }
  return { kind: 'keepalive' }
}

function decodeSegment(reader: ByteReader, segmentBytesMax: number): DecodedMessage {
  const flags = flagsOf(reader.u8())
  const transfer = reader.u53()
  let extensions: readonly ExtensionItem[] = []
  if (flags.isStart) {
    const length = reader.u32()
    if (length > extensionItemsBytesMax) return { fault: 'tcpcl_extensions_invalid' }
    const needs = reader.offset + length + 8
    if (reader.bytes.length < needs) return { needs }
    const items = decodeExtensions(reader.take(length))
    if (items === undefined) return { fault: 'tcpcl_extensions_invalid' }
    extensions = items
  }
  const length = reader.u53()
  if (!reader.isValid) return { fault: 'tcpcl_length' }
  if (length > segmentBytesMax) return { fault: 'tcpcl_segment_too_long' }
  const needs = reader.offset + length
  if (reader.bytes.length < needs) return { needs }
  const data = reader.take(length)
  return { message: { kind: 'segment', ...flags, transfer, extensions, data }, bytes: needs }
}

function decodeInit(reader: ByteReader): DecodedMessage {
  const keepaliveS = reader.u16()
  const [segmentBytesMax, transferBytesMax] = [size(reader.u64()), size(reader.u64())]
  const nodeLength = reader.u16()
  if (nodeLength > tcpclNodeBytesMax) return { fault: 'tcpcl_node_invalid' }
  const withNode = reader.offset + nodeLength + 4
  if (reader.bytes.length < withNode) return { needs: withNode }
  const node = utf8Decode(reader.take(nodeLength))
  const length = reader.u32()
  if (length > extensionItemsBytesMax) return { fault: 'tcpcl_extensions_invalid' }
  const needs = reader.offset + length
  if (reader.bytes.length < needs) return { needs }
  const extensions = decodeExtensions(reader.take(length))
  if (node === undefined) return { fault: 'tcpcl_node_invalid' }
  if (extensions === undefined) return { fault: 'tcpcl_extensions_invalid' }
  const sizes = { segmentBytesMax, transferBytesMax }
  return { message: { kind: 'init', keepaliveS, ...sizes, node, extensions }, bytes: needs }
}

/** Peers use 2^64 - 1 for "any size". */
function size(value: bigint): number {
  return value > BigInt(Number.MAX_SAFE_INTEGER) ? Number.MAX_SAFE_INTEGER : Number(value)
}

function decodeExtensions(bytes: Uint8Array): readonly ExtensionItem[] | undefined {
  const reader = new ByteReader(bytes)
  const items: ExtensionItem[] = []
  while (reader.remaining > 0 && reader.isValid) {
    const isCritical = (reader.u8() & critical) !== 0
    items.push({ isCritical, type: reader.u16(), value: reader.bytes16() })
  }
  return reader.isValid ? items : undefined
}

function flagsOf(flags: number) {
  return { isStart: (flags & segmentFlags.start) !== 0, isEnd: (flags & segmentFlags.end) !== 0 }
}

export function encodeTcpclMessage(message: TcpclMessage): Uint8Array {
  const writer = new ByteWriter(64)
  writer.u8(messageTypes[message.kind])
  if (message.kind === 'segment') {
    writer.u8(segmentFlagsOf(message)).u53(message.transfer)
    if (message.isStart) writeExtensions(writer, message.extensions)
    return writer.u53(message.data.length).put(message.data).finish()
  }
  if (message.kind === 'ack') {
    return writer.u8(segmentFlagsOf(message)).u53(message.transfer).u53(message.bytes).finish()
  }
  if (message.kind === 'refuse') {
    return writer.u8(refusalReasons.indexOf(message.reason)).u53(message.transfer).finish()
  }
  if (message.kind === 'terminate') {
    const reason = terminationReasons.indexOf(message.reason)
    return writer
      .u8(message.isReply ? 1 : 0)
      .u8(reason)
      .finish()
  }
  if (message.kind === 'reject') return writer.u8(message.reason).u8(message.header).finish()
  if (message.kind === 'keepalive') return writer.finish()
  writer.u16(message.keepaliveS).u53(message.segmentBytesMax).u53(message.transferBytesMax)
  writer.bytes16(utf8Encode(message.node))
  writeExtensions(writer, message.extensions)
  return writer.finish()
}

function segmentFlagsOf({ isStart, isEnd }: { isStart: boolean; isEnd: boolean }): number {
  return (isStart ? segmentFlags.start : 0) | (isEnd ? segmentFlags.end : 0)
}

function writeExtensions(writer: ByteWriter, items: readonly ExtensionItem[]): void {
  writer.u32(items.reduce((sum, { value }) => sum + 5 + value.length, 0))
  for (const { isCritical, type, value } of items) {
    writer
      .u8(isCritical ? critical : 0)
      .u16(type)
      .bytes16(value)
  }
}
