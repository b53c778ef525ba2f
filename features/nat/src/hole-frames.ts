// What travels in the encrypted packets of hole punching (spec/session-protocol.md §25): one frame each.
//
//   1 probe         nonce(16)       is answered with an echo, and at first with a counterprobe
//   2 counterprobe  nonce(16)       is answered with an echo
//   3 echo          nonce(16)
//   4 data          order(u64) · segment(u64) · bytes      no bytes end the stream
//   5 ack           order(u64) · next(u64) · limit(u64) · bits
//   6 ping                          is answered with an ack
//   7 reset
//   8 look          wantsKnock(1)   is answered with `seen`
//   9 seen          the address from which the look came, as text
//  10 knock                         comes from a port to which the receiver has sent nothing
//  11 full probe    nonce(16) · padding      fills a packet, and is answered with a full echo
//  12 full echo     nonce(16) · padding

import {
  ByteReader,
  ByteWriter,
  err,
  latin1Decode,
  latin1Encode,
  ok,
  type Result,
} from '@myelin/base'
import { segmentBytesMax, windowSegments } from './limits.ts'

export const nonceBytes = 16
/** With a nonce, it is as long as the fields of the largest data frame. */
const paddingBytes = segmentBytesMax

export interface DataFrame {
  readonly kind: 'data'
  /** Counts what was sent, including repetitions. */
  readonly order: number
  /** The position in the stream. */
  readonly segment: number
  readonly bytes: Uint8Array
}

export interface AckFrame {
  readonly kind: 'ack'
  /** The highest order that has arrived. Orders begin at 1. */
  readonly order: number
  /** All segments below this one have arrived. */
  readonly next: number
  /** Segments below this one may be sent. */
  readonly limit: number
  /** Bit `i % 8` of byte `i >> 3`, counted from the lowest, is set if `next + i` has arrived. */
  readonly bits: Uint8Array
}

export type StreamFrame = DataFrame | AckFrame | { readonly kind: 'ping' | 'reset' }

export type HoleFrame =
  | StreamFrame
  | { readonly kind: 'probe' | 'counterprobe' | 'echo'; readonly nonce: Uint8Array }
  | { readonly kind: 'full-probe' | 'full-echo'; readonly nonce: Uint8Array }
  | { readonly kind: 'look'; readonly wantsKnock: boolean }
  | { readonly kind: 'seen'; readonly address: string }
  | { readonly kind: 'knock' }

const kinds = [
  ...['probe', 'counterprobe', 'echo'],
  ...['data', 'ack', 'ping', 'reset'],
  ...['look', 'seen', 'knock'],
  ...['full-probe', 'full-echo'],
] as readonly HoleFrame['kind'][]

export function encodeHoleFrame(frame: HoleFrame): Uint8Array {
  const writer = new ByteWriter(frame.kind === 'data' ? 17 + frame.bytes.length : 64)
  writer.u8(kinds.indexOf(frame.kind) + 1)
  if (frame.kind === 'data') writer.u53(frame.order).u53(frame.segment).put(frame.bytes)
  else if (frame.kind === 'ack')
    writer.u53(frame.order).u53(frame.next).u53(frame.limit).put(frame.bits)
  else if (frame.kind === 'look') writer.u8(frame.wantsKnock ? 1 : 0)
  else if (frame.kind === 'seen') writer.put(latin1Encode(frame.address))
  else if ('nonce' in frame) writer.put(frame.nonce)
  if (frame.kind === 'full-probe' || frame.kind === 'full-echo')
    writer.put(new Uint8Array(paddingBytes))
  return writer.view()
}

/** The fields of the frame are views of `bytes`. */
export function decodeHoleFrame(bytes: Uint8Array): Result<HoleFrame, 'hole_frame_malformed'> {
  const reader = new ByteReader(bytes)
  const frame = readFrame(reader)
  return frame !== undefined && reader.isComplete ? ok(frame) : err('hole_frame_malformed')
}

function readFrame(reader: ByteReader): HoleFrame | undefined {
  const kind = kinds[reader.u8() - 1]
  const rest = (bytesMax: number) => reader.take(Math.min(reader.remaining, bytesMax))
  switch (kind) {
    case 'data':
      return { kind, order: reader.u53(), segment: reader.u53(), bytes: rest(segmentBytesMax) }
    case 'ack': {
      const [order, next, limit] = [reader.u53(), reader.u53(), reader.u53()]
      return { kind, order, next, limit, bits: rest(windowSegments / 8) }
    }
    case 'probe':
    case 'counterprobe':
    case 'echo':
      return { kind, nonce: reader.take(nonceBytes) }
    case 'full-probe':
    case 'full-echo':
      return { kind, nonce: reader.take(nonceBytes + paddingBytes).subarray(0, nonceBytes) }
    case 'look': {
      const flag = reader.u8()
      return flag > 1 ? undefined : { kind, wantsKnock: flag === 1 }
    }
    case 'seen':
      return { kind, address: latin1Decode(rest(64)) }
    default:
      return kind === undefined ? undefined : { kind }
  }
}
