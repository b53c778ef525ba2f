// A frame on the air, which carries one shard of a message:
//
//   0xb1 ‖ hops left(4 bits) ‖ hops made(4 bits) ‖ source(5) ‖ destination(5) ‖ message id(u32) ‖
//   message length(u16) ‖ block(u8) ‖ index(u8) ‖ shard
//
// The length alone decides how a message is cut, so every frame can be checked by itself.

import { ByteReader, ByteWriter, err, hexDecode, hexEncode, ok, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import {
  addressBytes,
  blockShardsMax,
  frameBytesMax,
  frameHeadBytes,
  hopsMax,
  messageBytesMax,
} from './limits.ts'

const magic = 0xb1

/** The first five bytes of the SHA-256 of a node's key, in hexadecimal. */
export type RadioAddress = string
export const everyone: RadioAddress = 'ff'.repeat(addressBytes)

/** What all frames of one message have in common. */
export interface MessageHead {
  readonly source: RadioAddress
  readonly destination: RadioAddress
  readonly id: number
}

export interface Frame extends MessageHead {
  /** How often the frame may still be repeated. */
  readonly hopsLeft: number
  /** How often it was sent, including this time. */
  readonly hopsMade: number
  readonly length: number
  readonly block: number
  readonly index: number
  readonly shard: Uint8Array
}

export type FrameFault = 'frame_magic' | 'frame_length' | 'frame_hops' | 'frame_place'

/** How a message is cut: into equal blocks of equal shards, with as little padding as possible. */
export interface Layout {
  readonly blocks: number
  /** The data shards of each block. */
  readonly shards: number
  readonly shardBytes: number
}

export function addressOf(publicKey: Uint8Array): RadioAddress {
  return hexEncode(sha256(publicKey).subarray(0, addressBytes))
}

export function encodeAddress(address: RadioAddress): Uint8Array {
  return hexDecode(address) as Uint8Array
}

export function layoutOf(length: number): Layout {
  const least = Math.ceil(length / (frameBytesMax - frameHeadBytes))
  const blocks = Math.ceil(least / blockShardsMax)
  const shards = Math.ceil(least / blocks)
  return { blocks, shards, shardBytes: Math.ceil(length / (blocks * shards)) }
}

export function encodeFrame(frame: Frame): Uint8Array {
  const writer = new ByteWriter(frameHeadBytes + frame.shard.length, frameBytesMax)
  writer.u8(magic).u8((frame.hopsLeft << 4) | frame.hopsMade)
  writer.put(encodeAddress(frame.source)).put(encodeAddress(frame.destination))
  writer.u32(frame.id).u16(frame.length).u8(frame.block).u8(frame.index)
  return writer.put(frame.shard).finish()
}

/** The shard is a view of `bytes`. */
export function decodeFrame(bytes: Uint8Array): Result<Frame, FrameFault> {
  if (bytes.length <= frameHeadBytes || bytes.length > frameBytesMax) return err('frame_length')
  const reader = new ByteReader(bytes)
  if (reader.u8() !== magic) return err('frame_magic')
  const hops = reader.u8()
  const [hopsLeft, hopsMade] = [hops >> 4, hops & 15]
  if (hopsMade === 0 || hopsLeft + hopsMade > hopsMax) return err('frame_hops')
  const source = hexEncode(reader.take(addressBytes))
  const destination = hexEncode(reader.take(addressBytes))
  const [id, length, block, index] = [reader.u32(), reader.u16(), reader.u8(), reader.u8()]
  if (length === 0 || length > messageBytesMax) return err('frame_length')
  const { blocks, shardBytes } = layoutOf(length)
  const shard = reader.rest()
  if (block >= blocks || shard.length !== shardBytes) return err('frame_place')
  return ok({ hopsLeft, hopsMade, source, destination, id, length, block, index, shard })
}
