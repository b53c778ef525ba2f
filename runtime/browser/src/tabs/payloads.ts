// Payloads cross between tabs as bytes, so that each tab uses its own codecs.

import { Refusal } from '@myelin/fabric'
import type { MessageTypes } from '@myelin/wire'
import { withoutTextMark } from '@myelin/wire/values'

interface Typed {
  readonly type: string
  readonly payload: unknown
}

/** The payload of a type that a tab does not know is bytes, as in a reader of mail. */
export function decodePayload(types: MessageTypes, type: string, bytes: unknown): unknown {
  const decoded = types.get(type)?.decode(withoutTextMark(types, type, bytes as Uint8Array))
  if (decoded?.ok === false) throw new Refusal('the payload does not fit its type')
  return decoded === undefined ? bytes : decoded.value
}

export function encodeMessage<Message extends Typed>(
  types: MessageTypes,
  message: Message,
): Message {
  const { type, payload } = message
  return { ...message, payload: types.get(type)?.encode(payload) ?? payload }
}

export function decodeMessage<Message extends Typed>(
  types: MessageTypes,
  message: Message,
): Message {
  return { ...message, payload: decodePayload(types, message.type, message.payload) }
}
