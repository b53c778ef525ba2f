// Bundles (RFC 9171 §4.1): an indefinite-length array of the primary block, extension blocks and
// the payload. A decoded bundle encodes to the same bytes, which checksums and security blocks
// need.

import { ByteWriter, err, ok, type Result } from '@myelin/base'
import { breakByte, type CborFault, CborReader } from '@myelin/wire/cbor'
import { DtnError } from '../errors.ts'
import { blocksMax, bundleBytesMax } from '../limits.ts'
import {
  type Block,
  type BlockFault,
  blockTypes,
  payloadNumber,
  readBlock,
  writeBlock,
} from './block.ts'
import {
  faultOfPrimary,
  type PrimaryBlock,
  type PrimaryFault,
  readPrimaryBlock,
  writePrimaryBlock,
} from './primary-block.ts'

/** A decoded bundle. */
export interface Bundle {
  readonly primary: PrimaryBlock
  /** The extension blocks in their order, and the payload at the end. */
  readonly blocks: readonly Block[]
}

/** Why a bundle could not be decoded. */
export type BundleFault =
  | CborFault
  | PrimaryFault
  | BlockFault
  | 'bundle_form'
  | 'bundle_too_long'
  | 'bundle_blocks'
  | 'block_number'
  | 'payload_missing'
  | 'fragment_range'

const openArray = 0x9f

/** Decodes one bundle. The data of its blocks are views. Never throws. */
export function decodeBundle(
  bytes: Uint8Array,
  { bytesMax = bundleBytesMax }: { readonly bytesMax?: number } = {},
): Result<Bundle, BundleFault> {
  if (bytes.length > bytesMax) return err('bundle_too_long')
  if (bytes[0] !== openArray) return err('bundle_form')
  const reader = new CborReader(bytes)
  reader.offset = 1
  const primary = readPrimaryBlock(reader)
  if (typeof primary === 'string') return err(reader.fault ?? primary)
  const blocks: Block[] = []
  while (!reader.takeBreak()) {
    if (blocks.length === blocksMax) return err('bundle_blocks')
    const block = readBlock(reader)
    if (reader.fault !== undefined) return err(reader.fault)
    if (typeof block === 'string') return err(block)
    blocks.push(block)
  }
  if (reader.remaining > 0) return err('cbor_trailing_bytes')
  const fault = faultOfBlocks(primary, blocks)
  return fault === undefined ? ok({ primary, blocks }) : err(fault)
}

/** Throws `DTN_BUNDLE` for a bundle that receivers would refuse. */
export function encodeBundle({ primary, blocks }: Bundle): Uint8Array {
  const fault = faultOfPrimary(primary) ?? faultOfBlocks(primary, blocks)
  if (fault !== undefined) {
    throw new DtnError('DTN_BUNDLE', `these blocks do not form a valid bundle: ${fault}`, {
      kind: 'usage',
    })
  }
  const length = blocks.reduce((sum, { data }) => sum + data.length + 32, 256)
  const writer = new ByteWriter(length, bundleBytesMax)
  writer.u8(openArray)
  writePrimaryBlock(writer, primary)
  for (const block of blocks) writeBlock(writer, block)
  return writer.u8(breakByte).view()
}

/** Returns the payload block, which every bundle has. */
export function payloadOf({ blocks }: Bundle): Block {
  return blocks.at(-1) as Block
}

/** Returns the lowest unused block number. */
export function freeNumber({ blocks }: Bundle): number {
  const taken = new Set(blocks.map(({ number }) => number))
  let number = payloadNumber + 1
  while (taken.has(number)) number += 1
  return number
}

function faultOfBlocks(primary: PrimaryBlock, blocks: readonly Block[]): BundleFault | undefined {
  const payload = blocks.at(-1)
  if (payload?.type !== blockTypes.payload) return 'payload_missing'
  if (blocks.length > blocksMax) return 'bundle_blocks'
  for (const [i, { type, number }] of blocks.entries()) {
    // §4.3.2: only the payload has number 1, and 0 stands for the primary block.
    const isPayload = type === blockTypes.payload
    if (isPayload !== (number === payloadNumber) || number === 0) return 'block_number'
    for (let k = 0; k < i; k += 1) if (blocks[k]?.number === number) return 'block_number'
  }
  const { fragment } = primary
  const isWithin =
    fragment === undefined || fragment.offset + payload.data.length <= fragment.totalBytes
  return isWithin ? undefined : 'fragment_range'
}
