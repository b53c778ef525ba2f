// Writes frames: the headers of messages and streams in place, control frames into new memory.

import {
  frameKinds,
  frameTextBytesMax,
  messageHeaderBytes,
  messagePartHeaderBytes,
  requestNoteBytes,
  type SettingsFrame,
  streamHeaderBytes,
} from './frame.ts'

/**
 * Writes the header of a message frame and returns the offset after it, where the payload follows.
 * There are seven plain parameters because this runs for every message. `timestamp` is in ms since
 * the session's epoch.
 */
export function writeMessageHeader(
  target: Uint8Array,
  at: number,
  flags: number,
  typeId: number,
  id: number,
  timestamp: number,
  payloadBytes: number,
): number {
  target[at] = frameKinds.message
  target[at + 1] = flags
  writeU16(target, at + 2, typeId)
  writeU32(target, at + 4, id)
  writeU32(target, at + 8, timestamp)
  writeU32(target, at + 12, payloadBytes)
  return at + messageHeaderBytes
}

/** Writes the header of a message-part frame and returns the offset after it. */
export function writeMessagePartHeader(
  target: Uint8Array,
  at: number,
  flags: number,
  id: number,
  payloadBytes: number,
): number {
  target[at] = frameKinds.messagePart
  target[at + 1] = flags
  writeU16(target, at + 2, 0)
  writeU32(target, at + 4, id)
  writeU32(target, at + 8, payloadBytes)
  return at + messagePartHeaderBytes
}

/** Writes the header of a stream frame and returns the offset after it. */
export function writeStreamHeader(
  target: Uint8Array,
  at: number,
  fields: { readonly flags: number; readonly typeId: number; readonly streamId: number },
  payloadBytes: number,
): number {
  target[at] = frameKinds.stream
  target[at + 1] = fields.flags
  writeU16(target, at + 2, fields.typeId)
  writeU32(target, at + 4, fields.streamId)
  writeU32(target, at + 8, payloadBytes)
  return at + streamHeaderBytes
}

/** Encodes the control frames, which have a few bytes each. Texts longer than 255 bytes are cut. */
export const encodeFrame = {
  ping: (nonce: Uint8Array) => nonceFrame(frameKinds.ping, nonce),
  pong: (nonce: Uint8Array) => nonceFrame(frameKinds.pong, nonce),
  settings: (settings: SettingsFrame) => {
    const frame = new Uint8Array(17)
    frame[0] = frameKinds.settings
    writeU32(frame, 1, settings.dataMax)
    writeU32(frame, 5, settings.streamDataMax)
    writeU32(frame, 9, settings.streamsMax)
    writeU32(frame, 13, settings.messageBytesMax)
    return frame
  },
  close: (code: number, reason: string) => textFrame(frameKinds.close, code, reason),
  keyUpdate: () => Uint8Array.of(frameKinds.keyUpdate),
  defineType: (typeId: number, name: string) => textFrame(frameKinds.defineType, typeId, name),
  release: (text: string) => textFrame(frameKinds.release, 0, text),
  requestNote: (note: number, id: number, value: number) => {
    const frame = new Uint8Array(requestNoteBytes)
    frame[0] = frameKinds.requestNote
    frame[1] = note
    writeU32(frame, 2, id)
    writeU32(frame, 6, value)
    return frame
  },
  streamReset: (streamId: number, code: number) =>
    streamCodeFrame(frameKinds.streamReset, streamId, code),
  streamStop: (streamId: number, code: number) =>
    streamCodeFrame(frameKinds.streamStop, streamId, code),
  maxData: (limit: number) => countFrame(frameKinds.maxData, limit),
  acknowledge: (bytes: number) => countFrame(frameKinds.acknowledge, bytes),
  maxStreamData: (streamId: number, limit: number) => {
    const frame = new Uint8Array(13)
    frame[0] = frameKinds.maxStreamData
    writeU32(frame, 1, streamId)
    writeU64(frame, 5, limit)
    return frame
  },
  maxStreams: (limit: number) => {
    const frame = new Uint8Array(5)
    frame[0] = frameKinds.maxStreams
    writeU32(frame, 1, limit)
    return frame
  },
} as const

function nonceFrame(kind: number, nonce: Uint8Array): Uint8Array {
  const frame = new Uint8Array(9)
  frame[0] = kind
  frame.set(nonce.subarray(0, 8), 1)
  return frame
}

function textFrame(kind: number, code: number, text: string): Uint8Array {
  const bytes = cutUtf8(text)
  const frame = new Uint8Array(4 + bytes.length)
  frame[0] = kind
  writeU16(frame, 1, code)
  frame[3] = bytes.length
  frame.set(bytes, 4)
  return frame
}

/** Returns at most 255 bytes of UTF-8, which never end inside a character. */
function cutUtf8(text: string): Uint8Array {
  const target = new Uint8Array(frameTextBytesMax)
  const { written } = new TextEncoder().encodeInto(text, target)
  return target.subarray(0, written)
}

function countFrame(kind: number, count: number): Uint8Array {
  const frame = new Uint8Array(9)
  frame[0] = kind
  writeU64(frame, 1, count)
  return frame
}

function streamCodeFrame(kind: number, streamId: number, code: number): Uint8Array {
  const frame = new Uint8Array(7)
  frame[0] = kind
  writeU32(frame, 1, streamId)
  writeU16(frame, 5, code)
  return frame
}

function writeU16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 8
  bytes[at + 1] = value
}

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24
  bytes[at + 1] = value >>> 16
  bytes[at + 2] = value >>> 8
  bytes[at + 3] = value
}

function writeU64(bytes: Uint8Array, at: number, value: number): void {
  writeU32(bytes, at, Math.floor(value / 2 ** 32))
  writeU32(bytes, at + 4, value >>> 0)
}
