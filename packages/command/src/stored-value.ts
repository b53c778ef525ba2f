// Stored values and keys in the output of commands. Only for a terminal are they shortened and escaped;
// a pipe gets them whole.

import { utf8Decode, utf8Encode } from '@myelin/base'
import type { OptionSpecs } from './command.ts'
import { usageError } from './errors.ts'
import { payloadLine, showValue } from './payload.ts'
import { type Output, printable } from './terminal/output.ts'

const terminalLengthMax = 100_000

export const rawOption = {
  raw: { kind: 'flag', describes: 'Write exactly the stored bytes or text, without a line break.' },
} as const satisfies OptionSpecs

export interface StoredValue {
  /** What `--json` prints. */
  readonly document: unknown
  readonly value: string | Uint8Array
  readonly isRaw: boolean
}

/** Prints one value as the result of a command. Bytes that are no text are in base64, unless `isRaw`. */
export function printStored(output: Output, { document, value, isRaw }: StoredValue): void {
  if (isRaw && output.isJson) throw usageError('use either --raw or --json')
  const text = () => {
    const whole = typeof value === 'string' ? value : textOf(value)
    return output.isTerminal ? forTerminal(whole) : whole
  }
  if (isRaw) output.bytes(typeof value === 'string' ? utf8Encode(value) : value, text)
  else output.result(document, () => [text()])
}

/** Prints a line for each key, and nothing if there is none. */
export function printKeys(output: Output, found: { readonly keys: readonly string[] }): void {
  if (found.keys.length > 0 || output.isJson)
    output.result(found, () => found.keys.map((key) => storedLine(output, key)))
}

/** A key or value within a line. For a pipe, only its line breaks are escaped. */
export function storedLine(output: Output, text: string, lengthMax?: number): string {
  if (output.isTerminal) return printable(text, lengthMax)
  return text.replace(/[\n\r]/g, (character) => printable(character))
}

function textOf(bytes: Uint8Array): string {
  const text = utf8Decode(bytes)
  // biome-ignore lint/suspicious/noControlCharactersInRegex: even a coloured log has none of these.
  const isText = text !== undefined && !/[\u0000-\u0006\u000e-\u001a\u001c-\u001f]/.test(text)
  return isText ? text : payloadLine(showValue(bytes))
}

function forTerminal(text: string): string {
  const lines = text.slice(0, terminalLengthMax).split('\n')
  const shown = lines.map((line) => printable(line, terminalLengthMax)).join('\n')
  return text.length > terminalLengthMax ? `${shown}… (a pipe or a file gets all of it)` : shown
}
