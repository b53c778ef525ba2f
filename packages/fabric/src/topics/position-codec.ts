// The numbers of publications on the wire (spec/session-protocol.md §15). A position says how
// many publications of a sequence have gone before. Those that follow it at its priority count on from there.
//
//   position  0 ‖ has a publication(1) ‖ epoch(8) ‖ serial(6) ‖ count(6) ‖ number(6) ‖ excluded(6) ‖ publication
//   origin    epoch(8) ‖ next serial(6), the answer to `subscriptions`
//
// Decoders take untrusted bytes and never throw.

import { hexEncode, ownBytes } from '@myelin/base'
import { epochBytes } from './publication-codec.ts'

/** A subscriber that reads positions says so by versions of its list from this one on. */
export const positionsVersion = 2 ** 52

const counterBytes = 6
const countersAt = 2 + epochBytes
export const positionBytes = countersAt + 4 * counterBytes

export interface Position {
  /** Changes each time the publisher starts. */
  readonly epoch: Uint8Array
  /** Identifies the sequence, and rises with each new one. */
  readonly serial: number
  /** The earlier publications of the sequence, and those of its whole topic. */
  readonly count: number
  readonly number: number
  /** Publications since this subscriber's last position that must not count as missed. */
  readonly excluded: number
}

export interface ReadPosition extends Omit<Position, 'epoch'> {
  readonly epoch: string
  readonly hasPublication: boolean
}

/** Sequences from this serial on begin after the publisher has learned of a subscription. */
export interface Origin {
  readonly epoch: string
  readonly serial: number
}

/** Most positions have the epoch of the one before. */
let last = { bytes: new Uint8Array(epochBytes), text: '00'.repeat(epochBytes) }

/** No topic is empty, so no plain publication begins with 0. */
export function isPosition(bytes: Uint8Array): boolean {
  return bytes[0] === 0
}

/** Without a publication, `rest` is the head of one: its topic and type. */
export function encodePosition(
  position: Position,
  rest: Uint8Array,
  hasPublication: boolean,
): Uint8Array {
  const bytes = ownBytes(positionBytes + rest.length)
  bytes[0] = 0
  bytes[1] = hasPublication ? 1 : 0
  bytes.set(position.epoch, 2)
  writeCounter(bytes, countersAt, position.serial)
  writeCounter(bytes, countersAt + counterBytes, position.count)
  writeCounter(bytes, countersAt + 2 * counterBytes, position.number)
  writeCounter(bytes, countersAt + 3 * counterBytes, position.excluded)
  bytes.set(rest, positionBytes)
  return bytes
}

export function decodePosition(bytes: Uint8Array): ReadPosition | undefined {
  if (bytes.length < positionBytes || (bytes[1] as number) > 1) return undefined
  return {
    hasPublication: bytes[1] === 1,
    epoch: readEpoch(bytes, 2),
    serial: readCounter(bytes, countersAt),
    count: readCounter(bytes, countersAt + counterBytes),
    number: readCounter(bytes, countersAt + 2 * counterBytes),
    excluded: readCounter(bytes, countersAt + 3 * counterBytes),
  }
}

export function encodeOrigin(epoch: Uint8Array, serial: number): Uint8Array {
  const bytes = new Uint8Array(epochBytes + counterBytes)
  bytes.set(epoch)
  writeCounter(bytes, epochBytes, serial)
  return bytes
}

/** Undefined for the empty answer of a publisher that numbers nothing. */
export function decodeOrigin(bytes: Uint8Array): Origin | undefined {
  if (bytes.length < epochBytes + counterBytes) return undefined
  return { epoch: readEpoch(bytes, 0), serial: readCounter(bytes, epochBytes) }
}

function readEpoch(bytes: Uint8Array, at: number): string {
  let same = 0
  while (same < epochBytes && bytes[at + same] === last.bytes[same]) same += 1
  if (same < epochBytes) {
    const epoch = new Uint8Array(bytes.subarray(at, at + epochBytes))
    last = { bytes: epoch, text: hexEncode(epoch) }
  }
  return last.text
}

function writeCounter(bytes: Uint8Array, at: number, value: number): void {
  const high = (value / 2 ** 32) | 0
  bytes[at] = high >>> 8
  bytes[at + 1] = high
  for (let i = 0; i < 4; i += 1) bytes[at + 2 + i] = value >>> (24 - 8 * i)
}

function readCounter(bytes: Uint8Array, at: number): number {
  let value = 0
  for (let i = 0; i < counterBytes; i += 1) value = value * 256 + (bytes[at + i] as number)
  // Small integers need no memory of their own.
  return value < 2 ** 30 ? value | 0 : value
}
