// Message types of which this process knows only the name.

import { ok } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import { WireError } from '@myelin/wire'

/**
 * Registers a type whose payload is bytes that are not interpreted. A type that is registered
 * already stays as it is.
 */
export function registerBytes(agent: Pick<Agent, 'types'>, type: string): void {
  if (agent.types.get(type) !== undefined) return
  const encode = (payload: Uint8Array): Uint8Array => {
    // A string has a length too, and would be sent as zeros.
    if (ArrayBuffer.isView(payload)) return payload
    const message = `a payload of ${type} must be a Uint8Array; use utf8Encode for text`
    throw new WireError('WIRE_PAYLOAD_INVALID', message)
  }
  agent.types.register<Uint8Array>({ name: type, encode, decode: ok })
}
