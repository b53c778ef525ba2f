// Stores the numbers of a resting session as text with one byte per character. V8 stores that in
// its length plus 16 bytes, and it does not have to be freed. Each number takes as many bytes as it
// needs, with seven bits in each.

import { latin1Decode } from '@myelin/base'
import type { ReceiverCounts } from '../messages/receiver.ts'
import { type RttNumbers, rttOf } from '../messages/round-trips.ts'
import type { SenderCounts } from '../messages/sender.ts'
import type { WriterCounts } from '../records/record-writer.ts'
import type { SessionStats } from '../session.ts'
import type { StreamCounts } from '../streams/stream-table.ts'

/** Whole numbers that are not negative. */
export interface RestingNumbers
  extends SenderCounts,
    RttNumbers,
    ReceiverCounts,
    WriterCounts,
    StreamCounts {
  readonly epochMs: number
  readonly nextId: number
  readonly lastReceivedMs: number
  readonly peerMessageBytesMax: number
  readonly rekeysReceived: number
  readonly windowBytes: number
  readonly unconfirmedBytes: number
  /** Records with the present key, for each direction. */
  readonly recordsSealed: number
  readonly recordsOpened: number
}

const names: readonly (keyof RestingNumbers)[] = [
  'epochMs',
  'nextId',
  'lastReceivedMs',
  'peerMessageBytesMax',
  'rekeysReceived',
  'recordsSealed',
  'recordsOpened',
  'windowBytes',
  'unconfirmedBytes',
  'rttCode',
  'lastRttCode',
  'rttSinceMs',
  'messagesSent',
  'sendLimit',
  'sentBytes',
  'reservedBytes',
  'messagesReceived',
  'receivedBytes',
  'creditBytes',
  'records',
  'bytes',
  'rekeys',
  'lastWriteMs',
  'messagesOfKey',
  'bytesOfKey',
  'keySinceMs',
  'nextStreamId',
  'streamsOpened',
  'streamsOpenLimit',
  'peerNextStreamId',
  'peerStreamsOpened',
  'peerStreamsLimit',
  'streamBytesLimit',
]

/** The bytes of a number below 2^53. */
const numberBytesMax = 8
const scratch = new Uint8Array(names.length * numberBytesMax)

/** Fractions of milliseconds are dropped. */
export function packNumbers(numbers: RestingNumbers): string {
  let at = 0
  for (const name of names) {
    let rest = Math.floor(numbers[name])
    for (; rest >= 128; rest = Math.floor(rest / 128)) {
      scratch[at] = 128 + (rest % 128)
      at += 1
    }
    scratch[at] = rest
    at += 1
  }
  return latin1Decode(scratch.subarray(0, at))
}

export function unpackNumbers(packed: string): RestingNumbers {
  const numbers: Partial<Record<keyof RestingNumbers, number>> = {}
  let at = 0
  for (const name of names) {
    let value = 0
    let unit = 1
    for (; packed.charCodeAt(at) >= 128; at += 1) {
      value += (packed.charCodeAt(at) - 128) * unit
      unit *= 128
    }
    numbers[name] = value + packed.charCodeAt(at) * unit
    at += 1
  }
  return numbers as RestingNumbers
}

export function restingStats(packed: string, bytesReceived: number): SessionStats {
  const numbers = unpackNumbers(packed)
  const { messagesSent, messagesReceived, bytes, records, rekeys, rekeysReceived } = numbers
  return {
    messagesSent,
    messagesReceived,
    bytesSent: bytes,
    bytesReceived,
    recordsSent: records,
    rekeysSent: rekeys,
    rekeysReceived,
    streamsOpen: 0,
    requestsPending: 0,
    queuedBytes: 0,
    heldBytes: 0,
    windowBytes: numbers.windowBytes,
    roundTripMs: rttOf(numbers.rttCode),
  }
}
