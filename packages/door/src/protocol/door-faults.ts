// The errors of the door, as programs and this agent see them.

import {
  describeError,
  type ErrorReason,
  MyelinError,
  parseBoundedJson,
  readReason,
  redactAddresses,
  utf8Decode,
} from '@myelin/base'
import { FabricError, Refusal } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import { doorCallBytesMax } from './limits.ts'

/** What a program reads about an error: the payload of a `fail` frame. */
export interface DoorFault extends ErrorReason {
  readonly code: string
  readonly message: string
  readonly kind: string
}

const messageLengthMax = 1000

export function describeFault(error: unknown): DoorFault {
  if (error instanceof MyelinError) {
    const { code, message, kind } = error
    const shown = redactAddresses(message).slice(0, messageLengthMax)
    return { code, message: shown, kind, ...readReason(error, redactAddresses) }
  }
  // Errors of other origin may name files and addresses of the machine.
  return { code: 'NODE_DOOR', message: 'the agent failed; its log says why', kind: 'fatal' }
}

/** A command can read the home, so nothing is kept from it. */
export function describeWholeFault(error: unknown): DoorFault {
  if (!(error instanceof MyelinError))
    return { code: 'INTERNAL', message: describeError(error), kind: 'fatal' }
  const { code, message, kind } = error
  return { code, message, kind, ...readReason(error) }
}

export function misuse(message: string, why?: ErrorReason): NodeError {
  return new NodeError('NODE_DOOR', message, { kind: 'usage', ...why })
}

export function forbidden(what: string): NodeError {
  return new NodeError('NODE_DOOR_FORBIDDEN', `this program has no right to ${what}`, {
    kind: 'usage',
  })
}

/** The message counts as unhandled, so mail stays in the inbox. */
export function programGone(): FabricError {
  return new FabricError('FABRIC_NO_HANDLER', 'the program that handled this type has gone', {
    kind: 'recoverable',
  })
}

/** What the sender of a message learns if the program fails to handle it. */
export function failureOf(payload: Uint8Array, isExact: boolean): Error {
  const { code, message, reason, data } = readFault(payload)
  if (code === 'FABRIC_NO_HANDLER' && isExact) return programGone()
  if (code === 'FABRIC_ANSWER_STREAMED') return new FabricError(code, message)
  if (code === 'FABRIC_HANDLER_REFUSED') return new Refusal(message, { reason, data })
  // The program has the stack that matters.
  return Object.assign(new Error(`${code}: ${message}`), { stack: '' })
}

/** Reads the payload of a `fail` frame. It comes from a program, so it may be anything. */
export function readFault(payload: Uint8Array, lengthMax = messageLengthMax): DoorFault {
  const written = payload.length > doorCallBytesMax ? undefined : utf8Decode(payload)
  const parsed = parseBoundedJson(written ?? '')
  const value = parsed.ok ? parsed.value : undefined
  const { code, message, kind } = (value ?? {}) as Partial<Record<keyof DoorFault, unknown>>
  const text = (one: unknown, other: string) =>
    typeof one === 'string' ? one.slice(0, lengthMax) : other
  return {
    code: text(code, 'PROGRAM'),
    message: text(message, 'the program failed'),
    kind: text(kind, 'fatal'),
    ...readReason(value),
  }
}
