// A call of a method, as the agent offers it to one program.

import { type CallForm, jsonCall, packedCall } from '@myelin/feature/calls'
import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import { misuse } from '../protocol/door-faults.ts'
import { type DoorFrame, headBytes, packedFlag } from '../protocol/door-frame.ts'
import { doorFrameBytesMax } from '../protocol/limits.ts'

export type AskedCall = Pick<DoorFrame, 'type' | 'flags' | 'payload'>

/** Takes over a connection, whose further bytes belong to another protocol. */
export type Upgrade = (stream: ByteStream) => ByteStreamHandlers

export interface PermittedMethod {
  /** Throws `NODE_DOOR_FORBIDDEN` if the program has lost the right to it. */
  check(): void
  run(signal: AbortSignal): Promise<unknown>
  /** The payload for a result, or for one value of a method that streams. */
  encode(result: unknown): Uint8Array
  /** Set after `run` if the method takes the connection over behind its answer. */
  readonly upgrade?: Upgrade | undefined
}

/** Throws `NODE_DOOR`. `passesOn` is that of the method's `DoorTerms`. */
export function readCall({ flags, payload }: AskedCall, passesOn?: string): CallForm {
  try {
    return flags & packedFlag ? packedCall(payload, passesOn) : jsonCall(payload)
  } catch (error) {
    throw misuse((error as Error).message)
  }
}

/** Throws `NODE_DOOR` for a result that is too long. */
export function fitted({ type }: AskedCall, payload: Uint8Array): Uint8Array {
  if (payload.length + headBytes <= doorFrameBytesMax) return payload
  throw misuse(`the result of "${type}" has ${payload.length} bytes, which no frame holds`)
}
