// Payloads cross the door as their type encodes them. Of most types the agent knows only the name,
// and the payload is bytes for it.

import { ok } from '@myelin/base'
import { registerBytes } from '@myelin/feature'
import { wholeTypeOf } from '@myelin/wire/values'
import type { DoorAgent } from '../protocol/door-agent.ts'
import { misuse } from '../protocol/door-faults.ts'

const placeholders = new WeakSet<object>()

/** Registers a type as bytes for a program, unless the agent knows it. */
export function registerPlaceholder(agent: Pick<DoorAgent, 'types'>, type: string): void {
  if (agent.types.get(type) !== undefined) return
  registerBytes(agent, type)
  placeholders.add(agent.types.get(type) as object)
}

/** Whether a type is registered only because a program at the door has named it. */
export function isPlaceholder({ types }: Pick<DoorAgent, 'types'>, type: string): boolean {
  return placeholders.has(types.get(type) as object)
}

/** Decodes a payload of the program. Throws `NODE_DOOR` if it does not fit its type. */
export function payloadValue(
  agent: Pick<DoorAgent, 'types'>,
  type: string,
  payload: Uint8Array,
): unknown {
  registerPlaceholder(agent, wholeTypeOf(type))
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
