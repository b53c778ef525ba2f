// The texts that the peer of the compliance cases reads and answers with.

import { MyelinError, utf8Encode } from '@myelin/base'
import type { HandlerInput } from '@myelin/fabric'
import { type NodeAgent, registerBytes } from '@myelin/node'

/** What the peer does with a message of one type. A text is sent as UTF-8. */
export type Behaviour = (agent: NodeAgent, message: HandlerInput<Uint8Array>) => unknown

/** A payload such as `question why`: a type and a text. */
export function wordsOf(agent: NodeAgent, payload: Uint8Array): [string, string] {
  const text = Buffer.from(payload).toString()
  const at = text.indexOf(' ')
  const type = text.slice(0, at)
  if (!type.includes('/')) registerBytes(agent, type)
  return [type, text.slice(at + 1)]
}

/** Like the drivers, it writes `*N` for N times x. */
export function expand(text: string): Uint8Array {
  return text.startsWith('*') ? Buffer.alloc(Number(text.slice(1)), 'x') : utf8Encode(text)
}

export function describe(bytes: unknown): string {
  const text = Buffer.from(bytes as Uint8Array).toString()
  return /^x{100,}$/.test(text) ? `*${text.length}` : text
}

/** `ok` with what came back, or `error` with the code. */
export async function outcomeOf(done: Promise<unknown>): Promise<string> {
  try {
    return `ok ${(await done) ?? ''}`.trimEnd()
  } catch (error) {
    return `error ${error instanceof MyelinError ? error.code : error}`
  }
}
