// A call of a method, as the agent offers it to one program.

import type { DoorFrame } from '../protocol/door-frame.ts'

export type AskedCall = Pick<DoorFrame, 'type' | 'flags' | 'payload'>

export interface PermittedMethod {
  /** Throws `NODE_DOOR_FORBIDDEN` if the program has lost the right to it. */
  check(): void
  run(signal: AbortSignal): Promise<unknown>
  /** The payload for a result, or for one value of a method that streams. */
  encode(result: unknown): Uint8Array
}
