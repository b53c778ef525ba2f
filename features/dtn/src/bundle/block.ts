// The blocks of a bundle after the first one (RFC 9171 §4.3.2), and the checksum that any block may
// have.

import type { ByteWriter } from '@myelin/base'
import type { CborReader } from '@myelin/wire/cbor'
import { writeArray, writeByteString, writeUint } from '@myelin/wire/cbor'
import { crc16, crc32c } from './crc.ts'

/** The types of blocks. */
export const blockTypes = {
  payload: 1,
  previousNode: 6,
  bundleAge: 7,
  hopCount: 10,
  integrity: 11,
  confidentiality: 12,
  /**
   * How many copies the receiver may create. The type is from the range for private use (RFC 9171
   * §9.1).
   */
  copies: 193,
} as const

/** What a node does with a block, or the bundle, if it cannot process it (§4.2.4). */
export const blockFlags = {
  replicate: 0x01,
  report: 0x02,
  deleteBundle: 0x04,
  discard: 0x10,
} as const

/** The block number of the payload. */
export const payloadNumber = 1

/** The types of checksums. */
export const crcTypes = { none: 0, crc16: 1, crc32c: 2 } as const
/** One of `crcTypes`. */
export type CrcType = (typeof crcTypes)[keyof typeof crcTypes]
export const crcBytes: Readonly<Record<CrcType, number>> = { 0: 0, 1: 2, 2: 4 }

/** A block of a bundle. */
export interface Block {
  readonly type: number
  /** Unique within its bundle. The payload has number 1. */
  readonly number: number
  readonly flags: number
  readonly crc: CrcType
  /** The block-type-specific data, as a view of the decoded bytes. */
  readonly data: Uint8Array
}

/** Why a block could not be decoded. */
export type BlockFault = 'block_form' | 'block_crc_type' | 'block_crc'

export function readBlock(reader: CborReader): Block | BlockFault {
  const start = reader.offset
  const items = reader.array(6)
  const type = reader.number()
  const number = reader.number()
  const flags = reader.number()
  const crc = reader.number()
  if (!isCrcType(crc)) return 'block_crc_type'
  if (items !== (crc === crcTypes.none ? 5 : 6)) return 'block_form'
  const data = reader.byteString()
  const block = { type, number, flags, crc, data }
  return checkCrc(reader, start, crc) ? block : 'block_crc'
}

export function writeBlock(writer: ByteWriter, block: Block): void {
  const start = writer.length
  writeArray(writer, block.crc === crcTypes.none ? 5 : 6)
  writeUint(writer, block.type)
  writeUint(writer, block.number)
  writeUint(writer, block.flags)
  writeUint(writer, block.crc)
  writeByteString(writer, block.data)
  writeCrc(writer, start, block.crc)
}

export function isCrcType(value: number): value is CrcType {
  return value === crcTypes.none || value === crcTypes.crc16 || value === crcTypes.crc32c
}

/**
 * Reads the checksum at the end of the block that began at `start`. Returns false if it is wrong.
 */
export function checkCrc(reader: CborReader, start: number, type: CrcType): boolean {
  if (type === crcTypes.none || reader.fault !== undefined) return true
  const stored = reader.byteString()
  const length = crcBytes[type]
  if (stored.length !== length) return false
  // §4.2.1: the checksum covers the whole block, with zeros in the place of the checksum itself.
  const block = reader.bytes.subarray(start, reader.offset - length)
  const value = type === crcTypes.crc16 ? crc16(block, length) : crc32c(block, length)
  const view = new DataView(stored.buffer, stored.byteOffset, length)
  return value === (type === crcTypes.crc16 ? view.getUint16(0) : view.getUint32(0))
}

/** Writes the checksum of the block that began at `start`. */
export function writeCrc(writer: ByteWriter, start: number, type: CrcType): void {
  if (type === crcTypes.none) return
  const length = crcBytes[type]
  writeByteString(writer, new Uint8Array(length))
  const block = writer.view().subarray(start)
  const view = new DataView(block.buffer, block.byteOffset + block.length - length, length)
  if (type === crcTypes.crc16) view.setUint16(0, crc16(block))
  else view.setUint32(0, crc32c(block))
}
