// Converts a text to the number, flag or choice that a setting needs. Such texts come from the
// environment, a flag, or quotes in a file. A text with one meaning is accepted, such as `yes`,
// `DEBUG`, `5 min` or `10MB`. For others, the error says why. Pure.

import { readDuration, readSize } from '@myelin/base'
import type { Refusal } from '@myelin/feature'

const flagWords: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  on: true,
  false: false,
  no: false,
  off: false,
}

/** Returns undefined if the text is not a flag. */
export function readFlag(written: string): boolean | undefined {
  const word = written.trim().toLowerCase()
  return Object.hasOwn(flagWords, word) ? flagWords[word] : undefined
}

/** Returns the choice with this name, in upper or lower case. */
export function readChoice(choices: readonly string[], written: string): string | undefined {
  const word = written.trim()
  if (choices.includes(word)) return word
  const found = choices.filter((choice) => choice.toLowerCase() === word.toLowerCase())
  return found.length === 1 ? found[0] : undefined
}

const msOfUnit: Readonly<Record<string, number>> = { ms: 1, hours: 3_600_000, days: 86_400_000 }

/** Reads a number in the unit of the setting, or with a unit of its own. Returns undefined if it is not a number. */
export function readInteger(
  { unit }: { readonly unit: string },
  written: string,
): number | undefined {
  const text = written.trim()
  if (/^[+-]?\d{1,16}$/.test(text)) return Number(text)
  if (unit === 'bytes') return readSize(text)
  const unitMs = msOfUnit[unit]
  const ms = unitMs === undefined ? undefined : readDuration(text)
  return ms === undefined || unitMs === undefined ? undefined : ms / unitMs
}

/** Returns the two possible meanings of a number with a single letter, or undefined if it has only one. */
export function ambiguityOf(
  { unit }: { readonly unit: string },
  written: string,
): Refusal | undefined {
  const [, amount, letter = ''] = /^(\d{1,12}) ?([KMGT])$/i.exec(written.trim()) ?? []
  if (amount === undefined) return undefined
  const problem = `${JSON.stringify(written)} has two meanings`
  if (unit === 'bytes') {
    const [decimal, binary] = [`${letter}B`, `${letter.toUpperCase()}iB`]
    return {
      problem,
      expected: `"${amount}${decimal}" (by 1000) or "${amount}${binary}" (by 1024)`,
    }
  }
  if (msOfUnit[unit] === undefined || letter !== 'M') return undefined
  return { problem, expected: `"${amount}m" for minutes, or a number of days` }
}
