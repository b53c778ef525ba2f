// Reads the frames of a record and passes each to a sink. Payloads are views.

import { utf8Decode } from '@myelin/base'
import {
  frameKinds,
  messageFlags,
  messageHeaderBytes,
  messagePartHeaderBytes,
  requestNoteBytes,
  requestNotes,
  type SettingsFrame,
  streamFlags,
  streamHeaderBytes,
} from './frame.ts'

/** Why a record's frames could not be read. */
export type FrameFault = 'frame_truncated' | 'frame_kind' | 'frame_flags' | 'frame_text'

/** Gets the frames of one record in order. Payloads are views of the record. */
export interface FrameSink {
  pingReceived(nonce: Uint8Array): void
  pongReceived(nonce: Uint8Array): void
  settingsReceived(settings: SettingsFrame): void
  closeReceived(code: number, reason: string): void
  keyUpdateReceived(): void
  defineTypeReceived(typeId: number, name: string): void
  messageReceived(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): void
  /**
   * Called first for the whole frame of a plain message at `at`, if several more of its length can follow.
   * The sink may read those itself, and returns where the next unread frame begins.
   */
  runReceived?(typeId: number, record: Uint8Array, at: number): number
  messagePartReceived(flags: number, id: number, payload: Uint8Array): void
  streamReceived(flags: number, typeId: number, streamId: number, payload: Uint8Array): void
  streamResetReceived(streamId: number, code: number): void
  streamStopReceived(streamId: number, code: number): void
  maxDataReceived(limit: number): void
  maxStreamDataReceived(streamId: number, limit: number): void
  maxStreamsReceived(limit: number): void
  acknowledgeReceived(bytes: number): void
  /** Without it, the frame is of an unknown kind. */
  releaseReceived?(text: string): void
  /** The same holds for this one. `note` is one of `requestNotes`. */
  requestNoteReceived?(note: number, id: number, value: number): void
}

// The sizes of frames without a variable part. Zero marks kinds that have their own function.
const fixedBytes: Readonly<Record<number, number>> = {
  [frameKinds.padding]: 1,
  [frameKinds.ping]: 9,
  [frameKinds.pong]: 9,
  [frameKinds.settings]: 17,
  [frameKinds.close]: 4,
  [frameKinds.keyUpdate]: 1,
  [frameKinds.defineType]: 4,
  [frameKinds.message]: messageHeaderBytes,
  [frameKinds.messagePart]: messagePartHeaderBytes,
  [frameKinds.stream]: streamHeaderBytes,
  [frameKinds.streamReset]: 7,
  [frameKinds.streamStop]: 7,
  [frameKinds.maxData]: 9,
  [frameKinds.maxStreamData]: 13,
  [frameKinds.maxStreams]: 5,
  [frameKinds.acknowledge]: 9,
  [frameKinds.release]: 4,
  [frameKinds.requestNote]: requestNoteBytes,
}

const headBytes = new Uint8Array(256)
for (const [kind, bytes] of Object.entries(fixedBytes)) headBytes[Number(kind)] = bytes

const messageFlagsKnown =
  messageFlags.request |
  messageFlags.response |
  messageFlags.failure |
  messageFlags.more |
  messageFlags.priorityMask |
  messageFlags.streamed
const messagePartFlagsKnown = messageFlags.more | messageFlags.response
const streamFlagsKnown = streamFlags.open | streamFlags.fin

/**
 * Reads all frames of a record into `sink`. Stops at the first fault, after which the session ends.
 * Earlier frames were delivered.
 */
export function readFrames(record: Uint8Array, sink: FrameSink): FrameFault | undefined {
  let offset = 0
  while (offset < record.length) {
    const kind = record[offset] as number
    const head = headBytes[kind] as number
    if (head === 0) return 'frame_kind'
    if (offset + head > record.length) return 'frame_truncated'
    const next = readFrame(record, offset, kind, offset + head, sink)
    if (typeof next !== 'number') return next
    offset = next
  }
  return undefined
}

function readFrame(
  record: Uint8Array,
  at: number,
  kind: number,
  body: number,
  sink: FrameSink,
): number | FrameFault {
  switch (kind) {
    case frameKinds.message:
      return readMessage(record, at, body, sink)
    case frameKinds.messagePart:
      return readMessagePart(record, at, body, sink)
    case frameKinds.stream:
      return readStream(record, at, body, sink)
    case frameKinds.close:
    case frameKinds.defineType:
      return readText(record, at, kind, body, sink)
    case frameKinds.release:
      if (sink.releaseReceived === undefined) return 'frame_kind'
      return readU16(record, at + 1) === 0 ? readText(record, at, kind, body, sink) : 'frame_flags'
    case frameKinds.requestNote:
      return readRequestNote(record, at, sink) ?? body
    case frameKinds.ping:
      sink.pingReceived(record.subarray(at + 1, body))
      return body
    case frameKinds.pong:
      sink.pongReceived(record.subarray(at + 1, body))
      return body
    case frameKinds.settings:
      sink.settingsReceived({
        dataMax: readU32(record, at + 1),
        streamDataMax: readU32(record, at + 5),
        streamsMax: readU32(record, at + 9),
        messageBytesMax: readU32(record, at + 13),
      })
      return body
    case frameKinds.keyUpdate:
      sink.keyUpdateReceived()
      return body
    case frameKinds.streamReset:
      sink.streamResetReceived(readU32(record, at + 1), readU16(record, at + 5))
      return body
    case frameKinds.streamStop:
      sink.streamStopReceived(readU32(record, at + 1), readU16(record, at + 5))
      return body
    case frameKinds.maxData:
      sink.maxDataReceived(readU64(record, at + 1))
      return body
    case frameKinds.acknowledge:
      sink.acknowledgeReceived(readU64(record, at + 1))
      return body
    case frameKinds.maxStreamData:
      sink.maxStreamDataReceived(readU32(record, at + 1), readU64(record, at + 5))
      return body
    case frameKinds.maxStreams:
      sink.maxStreamsReceived(readU32(record, at + 1))
      return body
    default:
      return body
  }
}

function readMessage(
  record: Uint8Array,
  at: number,
  body: number,
  sink: FrameSink,
): number | FrameFault {
  const flags = record[at + 1] as number
  if ((flags & ~messageFlagsKnown) !== 0) return 'frame_flags'
  const end = body + readU32(record, at + 12)
  if (end > record.length) return 'frame_truncated'
  if (flags === 0 && record.length - at >= 3 * (end - at)) {
    const next = sink.runReceived?.(readU16(record, at + 2), record, at) ?? at
    if (next > at) return next
  }
  sink.messageReceived(
    flags,
    readU16(record, at + 2),
    readU32(record, at + 4),
    readU32(record, at + 8),
    record.subarray(body, end),
  )
  return end
}

function readMessagePart(
  record: Uint8Array,
  at: number,
  body: number,
  sink: FrameSink,
): number | FrameFault {
  const flags = record[at + 1] as number
  if ((flags & ~messagePartFlagsKnown) !== 0 || readU16(record, at + 2) !== 0) return 'frame_flags'
  const end = body + readU32(record, at + 8)
  if (end > record.length) return 'frame_truncated'
  sink.messagePartReceived(flags, readU32(record, at + 4), record.subarray(body, end))
  return end
}

function readStream(
  record: Uint8Array,
  at: number,
  body: number,
  sink: FrameSink,
): number | FrameFault {
  const flags = record[at + 1] as number
  if ((flags & ~streamFlagsKnown) !== 0) return 'frame_flags'
  const end = body + readU32(record, at + 8)
  if (end > record.length) return 'frame_truncated'
  sink.streamReceived(
    flags,
    readU16(record, at + 2),
    readU32(record, at + 4),
    record.subarray(body, end),
  )
  return end
}

function readRequestNote(record: Uint8Array, at: number, sink: FrameSink): FrameFault | undefined {
  const note = record[at + 1] as number
  if (sink.requestNoteReceived === undefined) return 'frame_kind'
  if (note > requestNotes.cancel) return 'frame_flags'
  sink.requestNoteReceived(note, readU32(record, at + 2), readU32(record, at + 6))
  return undefined
}

function readText(
  record: Uint8Array,
  at: number,
  kind: number,
  body: number,
  sink: FrameSink,
): number | FrameFault {
  const end = body + (record[at + 3] as number)
  if (end > record.length) return 'frame_truncated'
  const text = utf8Decode(record.subarray(body, end))
  if (text === undefined) return 'frame_text'
  if (kind === frameKinds.close) sink.closeReceived(readU16(record, at + 1), text)
  else if (kind === frameKinds.release) sink.releaseReceived?.(text)
  else sink.defineTypeReceived(readU16(record, at + 1), text)
  return end
}

function readU16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number)
}

function readU32(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)) >>>
    0
  )
}

/** Above 2^53 the value loses its lowest bits. This only affects limits that cannot be reached. */
function readU64(bytes: Uint8Array, at: number): number {
  return readU32(bytes, at) * 2 ** 32 + readU32(bytes, at + 4)
}
