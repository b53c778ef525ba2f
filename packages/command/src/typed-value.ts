// What a command stores for what was typed or piped: JSON where it is JSON, and otherwise the text.
// A number that would be printed in another way stays a text, such as a version or a long id.

import { decodeTextFile, utf8Decode } from '@myelin/base'
import { usageError } from './errors.ts'
import { parseJsonInput } from './exact-json.ts'

export const valueForms = ['text', 'json', 'bytes'] as const
export type ValueForm = (typeof valueForms)[number]

/** These begin as JSON does, unlike "[x] done" or "{name}". */
const jsonLike = [
  /^[\s[]*\{\s*(["'“‘]|\/[/*]|[\w$-]+\s*:|$)/,
  /^\s*\[[\s[]*(["'“‘{]|$)/,
  /^\s*\[[\s[]*(-?\d[\d.e+-]*|true|false|null)\s*(,[^\]]*)?$/i,
  /^\s*\[[^\],]*,[^\]]*\]\s*$/,
  /^\s*\[[\s[]*(-?\d[\d.e+-]*|-?Infinity|NaN|undefined)\s*(,.*)?\]\s*$/s,
]

/** Throws `CLI_USAGE` if it is not in that form, or looks like JSON and is none. */
export function typedValue(written: Uint8Array, form: ValueForm | undefined): unknown {
  if (form === 'bytes') return written
  if (form === 'json') return requireJson(decodeTextFile(written) ?? '')
  const text = utf8Decode(written)
  if (text === undefined && form === 'text')
    throw usageError('the value is not UTF-8; store it with --as bytes')
  if (text === undefined || form === 'text') return text ?? written
  const unmarked = text.replace(/^\ufeff/, '')
  if (!/^\s*[[{"]/.test(unmarked)) return plainValue(text)
  const value = parseJsonInput(unmarked)
  if (value !== undefined) return value
  return jsonLike.some((pattern) => pattern.test(unmarked)) ? requireJson(unmarked) : text
}

function plainValue(text: string): unknown {
  if (['true', 'false', 'null'].includes(text)) return JSON.parse(text)
  const number = Number(text)
  const isWhole = /^-?\d+$/.test(text)
  const isExact = isWhole ? Number.isSafeInteger(number) : Number.isFinite(number)
  return isExact && String(number) === text ? number : text
}

function requireJson(text: string): unknown {
  const value = parseJsonInput(text)
  if (value !== undefined) return value
  throw usageError('the value is not valid JSON; correct it, or store it as it is with --as text')
}
