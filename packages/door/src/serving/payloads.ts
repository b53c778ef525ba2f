// Payloads cross the door as their type encodes them. Of most types the agent knows only the name,
// and the payload is bytes for it.

import { ok } from '@myelin/base'
import { registerBytes } from '@myelin/feature'
import { wholeTypeOf } from '@myelin/wire/values'
import type { DoorAgent } from '../protocol/door-agent.ts'
import { misuse } from '../protocol/door-faults.ts'

/** Decodes a payload of the program. Throws `NODE_DOOR` if it does not fit its type. */
export function payloadValue(
  agent: Pick<DoorAgent, 'types'>,
  type: string,
  payload: Uint8Array,
): unknown {
  registerBytes(agent, wholeTypeOf(type))
  const decoded = agent.types.get(type)?.decode(payload) ?? ok(payload)
  if (decoded.ok) return decoded.value
  throw misuse(`the payload does not fit the type "${type}": ${decoded.fault}`)
}

export function payloadBytes(
  agent: Pick<DoorAgent, 'types'>,
  type: string,
  value: unknown,
): Uint8Array {
  return agent.types.get(type)?.encode(value) ?? (value as Uint8Array)
}
