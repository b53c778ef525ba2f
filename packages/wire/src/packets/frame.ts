// Frames, which a record of a session contains one after the other. They are big-endian with fixed
// headers, so they are written in place and read without allocation. This is their layout:
//
//   padding       00
//   ping / pong   01|02 · nonce(8)
//   settings      03 · dataMax(u32) · streamDataMax(u32) · streamsMax(u32) · messageBytesMax(u32)
//   close         04 · code(u16) · reasonLength(u8) · reason
//   key update    05                         the sender's next record is sealed with its next key
//   define type   06 · typeId(u16) · nameLength(u8) · name
//   message       08 · flags(u8) · typeId(u16) · id(u32) · timestamp(u32) · length(u32) · payload
//   message part  09 · flags(u8) · 0(u16) · id(u32) · length(u32) · payload
//   stream        0a · flags(u8) · typeId(u16) · streamId(u32) · length(u32) · payload
//   stream reset  0b · streamId(u32) · code(u16)
//   stream stop   0c · streamId(u32) · code(u16)
//   max data      0d · limit(u64)
//   stream max    0e · streamId(u32) · limit(u64)
//   max streams   0f · limit(u32)
//   release       10 · 0(u16) · textLength(u8) · text
//   request note  11 · note(u8) · id(u32) · value(u32)

/** The number of each kind of frame. */
export const frameKinds = {
  padding: 0x00,
  ping: 0x01,
  pong: 0x02,
  settings: 0x03,
  close: 0x04,
  keyUpdate: 0x05,
  defineType: 0x06,
  acknowledge: 0x07,
  message: 0x08,
  messagePart: 0x09,
  stream: 0x0a,
  streamReset: 0x0b,
  streamStop: 0x0c,
  maxData: 0x0d,
  maxStreamData: 0x0e,
  maxStreams: 0x0f,
  release: 0x10,
  requestNote: 0x11,
} as const

/** What a caller says about its request in a request note. */
export const requestNotes = {
  /** The value is the time in ms that the caller still waits. */
  deadline: 0,
  /** The same, and the caller reads a streamed answer. */
  streamed: 1,
  /** The value is more credit for that answer. */
  credit: 2,
  /** The value is 1 if the deadline has passed. */
  cancel: 3,
} as const

/**
 * The flags of a message frame. Bits 4 and 5 contain the priority (0 normal, 1 low, 2 high, 3
 * critical).
 */
export const messageFlags = {
  request: 0x01,
  response: 0x02,
  failure: 0x04,
  /** More parts follow in message-part frames with the same id. */
  more: 0x08,
  priorityShift: 4,
  priorityMask: 0x30,
  /** With `response`: one value of a streamed answer, which does not end the request. */
  streamed: 0x40,
} as const

/** The flags of a stream frame. */
export const streamFlags = { open: 0x01, fin: 0x02 } as const

/** Size of a request note, in bytes. */
export const requestNoteBytes = 10

/** Returns a record without the request note in front of its first message, if it has one. */
export function withoutRequestNote(record: Uint8Array): Uint8Array {
  return record[0] === frameKinds.requestNote ? record.subarray(requestNoteBytes) : record
}

/** Size of a message frame without its payload, in bytes. */
export const messageHeaderBytes = 16
/** Size of a message-part frame without its payload, in bytes. */
export const messagePartHeaderBytes = 12
/** Size of a stream frame without its payload, in bytes. */
export const streamHeaderBytes = 12
/**
 * What a message frame costs for flow control in addition to its payload. It is more than the
 * header, because the receiver needs memory for an object, however short the message is.
 */
export const messageCreditBytes = 64
/** The same for a stream frame. */
export const streamCreditBytes = 64
/** Close reasons and type names have a one-byte length. */
export const frameTextBytesMax = 255

/** What a peer allows at the start of a session, in bytes and counts. */
export interface SettingsFrame {
  readonly dataMax: number
  readonly streamDataMax: number
  readonly streamsMax: number
  readonly messageBytesMax: number
}
