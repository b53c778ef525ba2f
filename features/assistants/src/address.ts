// Addresses of assistants: `reviewer@laptop` is the assistant reviewer of the agent that is called
// laptop. Within one machine, `reviewer` is enough. The person who owns the machine is `human`.

import { agentNameRule, readAgentName } from '@myelin/identity'
import { AssistantError } from './errors.ts'

/** The name under which assistants write to the person they work for. */
export const humanName = 'human'

export interface AssistantAddress {
  readonly name: string
  /** The name or id of the agent that the assistant belongs to; undefined on the same machine. */
  readonly machine: string | undefined
}

/** Reads an address. Throws `ASSISTANT_ADDRESS` for a text that is none. */
export function readAddress(written: string): AssistantAddress {
  const [first = '', machine, ...rest] = written.trim().split('@')
  const name = readAgentName(first)
  const place = machine === undefined ? undefined : readMachineName(machine)
  if (name !== undefined && rest.length === 0 && (machine === undefined || place !== undefined))
    return { name, machine: place }
  const shown = JSON.stringify(written.slice(0, 80))
  const message = `${shown} is not an address; write NAME or NAME@MACHINE, as listed by "who"`
  throw new AssistantError('ASSISTANT_ADDRESS', message, { kind: 'usage' })
}

/** The name of an agent, which may have a location: `acme/east/worker-7`. */
export function readMachineName(written: string): string | undefined {
  const places = written.split('/').map(readAgentName)
  return places.includes(undefined) ? undefined : places.join('/')
}

/** Returns the name of an assistant in its normal form. Throws `ASSISTANT_ADDRESS`. */
export function requireAssistantName(written: string): string {
  const name = readAgentName(written)
  if (name !== undefined && name !== humanName) return name
  const shown = JSON.stringify(written.slice(0, 80))
  const reason = name === humanName ? 'stands for the person who owns the machine' : 'is not a name'
  const message = `${shown} ${reason}; choose another: ${agentNameRule}`
  throw new AssistantError('ASSISTANT_ADDRESS', message, { kind: 'usage' })
}

/**
 * Makes a name out of words such as the client and the folder it works in: `claude-shop`. Returns
 * `assistant` if nothing of them can stand in a name.
 */
export function suggestName(...words: readonly string[]): string {
  const text = words
    .map((word) => word.normalize('NFC').replace(/[^\p{L}\p{M}\p{Nd}._-]+/gu, '-'))
    .join('-')
    .replace(/^[^\p{L}\p{Nd}]+|[^\p{L}\p{M}\p{Nd}]+$/gu, '')
    .slice(0, 40)
  return readAgentName(text) ?? 'assistant'
}
