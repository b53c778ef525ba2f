// The first block of a bundle (RFC 9171 §4.3.1): source, destination, creation time and lifetime.
// It never changes on the way, so its bytes can be protected.

import type { ByteWriter } from '@myelin/base'
import type { CborReader, Uint } from '@myelin/wire/cbor'
import { writeArray, writeUint } from '@myelin/wire/cbor'
import { type CrcType, checkCrc, crcTypes, isCrcType, writeCrc } from './block.ts'
import { type Endpoint, nobody, readEndpoint, writeEndpoint } from './endpoint.ts'

export const bundleVersion = 7

/** The flags of a bundle. */
export const bundleFlags = {
  fragment: 0x01,
  administrative: 0x02,
  wholeOnly: 0x04,
  acknowledge: 0x20,
  reportTime: 0x40,
  reportReception: 0x4000,
  reportForwarding: 0x1_0000,
  reportDelivery: 0x2_0000,
  reportDeletion: 0x4_0000,
} as const

/** All flags that request a status report. */
export const reportFlags =
  bundleFlags.reportReception |
  bundleFlags.reportForwarding |
  bundleFlags.reportDelivery |
  bundleFlags.reportDeletion

/** The Unix time of the beginning of DTN time, 2000-01-01, in ms (§4.2.6). */
export const dtnEpochMs = 946_684_800_000

/** The creation time of a bundle. */
export interface CreationTimestamp {
  /**
   * Milliseconds since 2000-01-01; 0 from a node without a clock, whose bundles contain their age.
   */
  readonly timeMs: Uint
  readonly sequence: Uint
}

/** The place of a fragment in its bundle. */
export interface FragmentPlace {
  readonly offset: number
  /** The size of the payload before fragmentation, in bytes. */
  readonly totalBytes: number
}

/** A decoded primary block. */
export interface PrimaryBlock {
  /** A combination of `bundleFlags`. The flag for fragments is set if `fragment` is. */
  readonly flags: number
  readonly crc: CrcType
  readonly destination: Endpoint
  readonly source: Endpoint
  readonly reportTo: Endpoint
  readonly created: CreationTimestamp
  readonly lifetimeMs: Uint
  readonly fragment?: FragmentPlace | undefined
}

/** Why a primary block is not valid. */
export type PrimaryFault =
  | 'bundle_version'
  | 'bundle_endpoint'
  | 'bundle_flags'
  | 'primary_form'
  | 'primary_crc_type'
  | 'primary_crc'
  | 'fragment_range'

export function readPrimaryBlock(reader: CborReader): PrimaryBlock | PrimaryFault {
  const start = reader.offset
  const items = reader.array(11)
  if (reader.number() !== bundleVersion) return 'bundle_version'
  const flags = reader.number()
  const crc = reader.number()
  if (!isCrcType(crc)) return 'primary_crc_type'
  const isFragment = (flags & bundleFlags.fragment) !== 0
  if (items !== 8 + (isFragment ? 2 : 0) + (crc === crcTypes.none ? 0 : 1)) return 'primary_form'
  const destination = readEndpoint(reader)
  const source = readEndpoint(reader)
  const reportTo = readEndpoint(reader)
  if (destination === undefined || source === undefined || reportTo === undefined) {
    return 'bundle_endpoint'
  }
  if (reader.array(2) !== 2) return 'primary_form'
  const created = { timeMs: reader.uint(), sequence: reader.uint() }
  const lifetimeMs = reader.uint()
  const fragment = isFragment ? { offset: reader.number(), totalBytes: reader.number() } : undefined
  if (!checkCrc(reader, start, crc)) return 'primary_crc'
  const block = { flags, crc, destination, source, reportTo, created, lifetimeMs, fragment }
  return reader.fault === undefined ? (faultOfPrimary(block) ?? block) : 'primary_form'
}

/** Returns a violation of §4.2.3, if there is one. */
export function faultOfPrimary(block: PrimaryBlock): PrimaryFault | undefined {
  const { flags, source, fragment } = block
  const has = (flag: number) => (flags & flag) !== 0
  if (has(bundleFlags.fragment) !== (fragment !== undefined)) return 'bundle_flags'
  if (has(bundleFlags.administrative) && has(reportFlags)) return 'bundle_flags'
  // Anonymous bundles cannot be distinguished from each other, and neither can their fragments or
  // reports about them.
  if (source === nobody && (has(reportFlags) || !has(bundleFlags.wholeOnly))) return 'bundle_flags'
  if (fragment === undefined) return undefined
  if (has(bundleFlags.wholeOnly)) return 'bundle_flags'
  return fragment.offset < fragment.totalBytes ? undefined : 'fragment_range'
}

export function writePrimaryBlock(writer: ByteWriter, block: PrimaryBlock): void {
  const { flags, crc, fragment } = block
  const start = writer.length
  writeArray(writer, 8 + (fragment === undefined ? 0 : 2) + (crc === crcTypes.none ? 0 : 1))
  writeUint(writer, bundleVersion)
  writeUint(writer, flags)
  writeUint(writer, crc)
  writeEndpoint(writer, block.destination)
  writeEndpoint(writer, block.source)
  writeEndpoint(writer, block.reportTo)
  writeArray(writer, 2)
  writeUint(writer, block.created.timeMs)
  writeUint(writer, block.created.sequence)
  writeUint(writer, block.lifetimeMs)
  if (fragment !== undefined) {
    writeUint(writer, fragment.offset)
    writeUint(writer, fragment.totalBytes)
  }
  writeCrc(writer, start, crc)
}
