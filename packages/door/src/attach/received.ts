// A frame from the agent as a message, decoded by the types of the program. Pure.

import { concatBytes, utf8Encode } from '@myelin/base'
import type { Received } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { type MessageTypes, WireError } from '@myelin/wire'
import { textMark, withoutTextMark } from '@myelin/wire/values'
import { type DoorFrame, op, textFlag } from '../protocol/door-frame.ts'

/** Throws `WIRE_PAYLOAD_INVALID`. Another program may have added a type, whose payload is bytes here. */
export function receivedOf(types: MessageTypes, frame: DoorFrame, type = frame.type): Received {
  // The agent has removed the mark, which a JSON type needs to tell text from JSON.
  const sent = concatBytes(frame.payload, utf8Encode(frame.flags & textFlag ? textMark : ''))
  const bytes = withoutTextMark(types, type, sent)
  const decoded = types.get(type)?.decode(bytes) ?? { ok: true, value: bytes }
  if (!decoded.ok) {
    const isAnswer = frame.op === op.answer || frame.op === op.part
    const message = `the ${isAnswer ? 'answer' : 'payload'} does not fit the type "${type}": ${decoded.fault}`
    throw new WireError('WIRE_PAYLOAD_INVALID', message, { kind: 'protocol' })
  }
  const kind =
    frame.op === op.message ? 'message' : frame.op === op.request ? 'request' : 'response'
  const { timestampMs, priority, trace } =
    frame.options === '' ? ({} as Received) : JSON.parse(frame.options)
  const from = frame.peer as AgentId
  const received = { type, payload: decoded.value, from, kind, timestampMs, priority } as const
  return trace === undefined ? received : { ...received, trace }
}
