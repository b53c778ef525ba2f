// Arguments and options that several commands share: numbers, times, addresses, roles and the standard input.

import { concatBytes, decodeTextFile, readDuration } from '@myelin/base'
import type { OptionSpecs } from './command.ts'
import { CliError, usageError } from './errors.ts'

export const timeoutOption = {
  'timeout-ms': {
    kind: 'text',
    value: 'MS',
    describes:
      'Give up after this time in ms (default: the setting request.timeoutMs, or 60 s without progress).',
  },
} as const satisfies OptionSpecs

export const timeoutMsMax = 24 * 3_600_000

/** Reads a numeric option. Returns undefined if it is not given. */
export function numberOption(
  name: string,
  text: string | undefined,
  { min, max }: { readonly min: number; readonly max: number },
): number | undefined {
  if (text === undefined) return undefined
  const isTime = name.endsWith('-ms')
  const value = /^\d{1,12}$/.test(text)
    ? Number(text)
    : (isTime && readDuration(text)) || Number.NaN
  if (value >= min && value <= max) return value
  const shown = JSON.stringify(text.slice(0, 40))
  throw usageError(`--${name} ${shown} is not a whole number from ${min} to ${max}`)
}

/** Reads a number that stands by itself, such as an amount. */
export function numberOperand(
  name: string,
  text: string,
  { min, max }: { readonly min: number; readonly max: number },
): number {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  if (value >= min && value <= max) return value
  const shown = JSON.stringify(text.slice(0, 40))
  throw usageError(`${name} ${shown} is not a whole number from ${min} to ${max}`)
}

/** Reads the option of `timeoutOption`. */
export function timeoutOf(options: { readonly 'timeout-ms'?: string | undefined }) {
  return numberOption('timeout-ms', options['timeout-ms'], { min: 1, max: timeoutMsMax })
}

/** Reads a time such as `30m`, `12h` or `7d`. */
export function durationOption(
  name: string,
  text: string | undefined,
  maxMs: number,
): number | undefined {
  if (text === undefined) return undefined
  const ms = readDuration(text) ?? 0
  if (ms > 0 && ms <= maxMs) return ms
  const shown = JSON.stringify(text.slice(0, 40))
  throw usageError(
    `--${name} ${shown} is not a time such as 30m, 12h or 7d (at most ${maxMs / day}d)`,
  )
}

const day = 86_400_000

/** Returns the text of an argument, or the standard input for `-`. */
export async function textOrInput(word: string, bytesMax: number): Promise<Uint8Array> {
  return word === '-' ? await readInput(bytesMax) : new TextEncoder().encode(word)
}

/** The same for text in any encoding that editors save. Bytes that are not text give an empty string. */
export async function copiedText(word: string, bytesMax: number): Promise<string> {
  return decodeTextFile(await textOrInput(word, bytesMax)) ?? ''
}

/** Reads all of the standard input. */
export async function readInput(bytesMax: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of process.stdin as AsyncIterable<Uint8Array>) {
    length += chunk.length
    if (length > bytesMax) {
      throw new CliError('CLI_INPUT', `the standard input holds more than ${bytesMax} bytes`)
    }
    chunks.push(chunk)
  }
  return concatBytes(...chunks)
}
