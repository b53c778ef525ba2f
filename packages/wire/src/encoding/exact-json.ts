// JSON (RFC 8259) whose numbers read back the same, also in languages that have 64-bit integers. As in
// MessagePack, an integer is a number if a number can represent it exactly, and otherwise a bigint.

import { jsonDepthMax, ok, parseBoundedJson, type Result } from '@myelin/base'
import { plainValue, UnfitValue, type ValueForm } from './plain-value.ts'

/** Python reads no more. The time to convert an integer grows faster than its length. */
const integerDigitsMax = 4300
const integer = new RegExp(`^-?\\d{1,${integerDigitsMax}}$`)

const jsonForm: ValueForm = {
  depthMax: jsonDepthMax,
  leaf(value) {
    if (typeof value === 'number') {
      if (Number.isFinite(value)) return exactNumber(value)
      throw new UnfitValue(`JSON has no ${value}; use null or a text`)
    }
    if (typeof value === 'bigint') {
      if (Number.isSafeInteger(Number(value)))
        throw new UnfitValue('a bigint below 2^53 would arrive as a number; use a number or a text')
      if (integer.test(`${value}`)) return exactNumber(value)
      throw new UnfitValue(`an integer can have at most ${integerDigitsMax} digits`)
    }
    if (value === undefined || typeof value === 'boolean') return value
    const kind = (typeof value === 'object' && value?.constructor?.name) || typeof value
    throw new UnfitValue(`JSON has no ${kind}; convert it to plain objects, lists or texts`)
  },
}

/** Throws `UnfitValue` for a value that would arrive changed, and what `toJSON` throws. */
export function writeExactJson(value: unknown): string {
  const plain = plainValue(value, jsonForm)
  if (plain === undefined) throw new UnfitValue('JSON has no undefined; use null')
  return JSON.stringify(plain)
}

/** Never throws. */
export function parseExactJson(text: string): Result<unknown, 'json_malformed' | 'json_too_deep'> {
  const parsed = parseBoundedJson(text)
  return parsed.ok && hasLargeNumber(parsed.value) ? ok(JSON.parse(text, withBigint)) : parsed
}

/** What `JSON.stringify` writes as this finite number for every reader. */
export function exactNumber(value: number | bigint): unknown {
  if (typeof value === 'bigint') return rawJson(`${value}`)
  // In plain digits, it would be read as an integer, and as another one.
  if (Math.abs(value) > Number.MAX_SAFE_INTEGER) return rawJson(value.toExponential())
  return Object.is(value, -0) ? rawJson('-0.0') : value
}

function rawJson(text: string): unknown {
  return (JSON as JSON & { rawJSON(text: string): unknown }).rawJSON(text)
}

function hasLargeNumber(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER
  if (typeof value !== 'object' || value === null) return false
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at += 1) if (hasLargeNumber(value[at])) return true
  } else
    for (const key in value) {
      const member: unknown = value[key as keyof object]
      if (typeof member !== 'string' && hasLargeNumber(member)) return true
    }
  return false
}

function withBigint(_key: string, value: unknown, { source = '' }: { source?: string } = {}) {
  const isLarge = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER
  return isLarge && integer.test(source) ? BigInt(source) : value
}
