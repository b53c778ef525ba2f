// Early data (0-RTT): one message that travels in the first packet of a resumed session
// (spec/session-protocol.md §3.6, design/decisions/0011). The initiator's settings travel with it, so that
// the responder can answer at once:
//
//   hello(u16 length) · dataMax(u32) · streamDataMax(u32) · streamsMax(u32) · messageBytesMax(u32)
//   · isRequest(1) · priority(1) · type(u8 length) · payload(u16 length)
//
// A recording of that packet is worthless, because its ticket is used up. But an initiator that
// gets no answer cannot know whether the message was handled, and sends it again. So only messages
// that may be handled twice travel here.

import {
  ByteReader,
  ByteWriter,
  err,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
  utf8Length,
} from '@myelin/base'
import type { SettingsFrame } from '@myelin/wire'
import { earlyBytesMax, typeNameBytesMax } from '../limits.ts'
import { type Priority, priorities, priorityNumbers } from '../messages/outbox.ts'
import type { PayloadFault } from './handshake-payload.ts'

/** A message or request that may be handled twice without harm. */
export interface EarlyMessage {
  readonly type: string
  readonly payload: Uint8Array
  readonly isRequest: boolean
  readonly priority?: Priority | undefined
}

/** What the first packet has beside the hello. */
export interface EarlyData {
  readonly settings: SettingsFrame
  readonly message: EarlyMessage
}

/** Whether the message has room in a first packet. */
export function fitsEarly({ type, payload }: EarlyMessage): boolean {
  return payload.length <= earlyBytesMax && type !== '' && utf8Length(type) <= typeNameBytesMax
}

export function encodeEarlyHello(hello: Uint8Array, { settings, message }: EarlyData): Uint8Array {
  const type = utf8Encode(message.type)
  const writer = new ByteWriter(256).bytes16(hello)
  writer.u32(settings.dataMax).u32(settings.streamDataMax)
  writer.u32(settings.streamsMax).u32(settings.messageBytesMax)
  writer.u8(message.isRequest ? 1 : 0).u8(priorityNumbers[message.priority ?? 'normal'])
  return writer.u8(type.length).put(type).bytes16(message.payload).finish()
}

export function decodeEarlyHello(
  bytes: Uint8Array,
): Result<{ readonly hello: Uint8Array; readonly early: EarlyData }, PayloadFault> {
  const reader = new ByteReader(bytes)
  const hello = reader.bytes16(bytes.length)
  const settings = {
    dataMax: reader.u32(),
    streamDataMax: reader.u32(),
    streamsMax: reader.u32(),
    messageBytesMax: reader.u32(),
  }
  const kind = reader.u8()
  const priority = priorities[reader.u8()]
  const type = utf8Decode(reader.take(reader.u8())) ?? ''
  const payload = reader.bytes16(earlyBytesMax).slice()
  const message = { type, payload, isRequest: kind === 1, priority }
  const isValid = reader.isComplete && kind <= 1 && priority !== undefined && fitsEarly(message)
  return isValid ? ok({ hello, early: { settings, message } }) : err('payload_malformed')
}
