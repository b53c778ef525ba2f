// Canonical JSON (RFC 8785): exactly one text for each value, so that it can be hashed and signed.
// Members are sorted by UTF-16 code units (§3.2.3), there is no white space, and numbers and
// strings are written as in ECMAScript (§3.2.2), which JSON.stringify does.

import { err, isJsonTooDeep, ok, type Result, utf8Decode } from '@myelin/base'
import { WireError } from '../errors.ts'
import { canonicalJsonDepthMax } from '../limits.ts'

/** A value that JSON can express. */
export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue }

/** Throws `WIRE_CANONICAL_VALUE` for values without a canonical text. */
export function canonicalJson(value: JsonValue): string {
  // Most values already have their members in order, and JSON.stringify is ten times as fast for
  // those.
  return isInOrder(value, 0) ? JSON.stringify(value) : write(value)
}

/** Parses a text that is already canonical, and refuses all others. */
export function parseCanonicalJson(
  bytes: Uint8Array,
): Result<JsonValue, 'json_malformed' | 'json_not_canonical'> {
  const text = utf8Decode(bytes)
  if (text === undefined) return err('json_malformed')
  if (isJsonTooDeep(text)) return err('json_not_canonical')
  try {
    const value = JSON.parse(text) as JsonValue
    return canonicalJson(value) === text ? ok(value) : err('json_not_canonical')
  } catch (error) {
    return err(error instanceof WireError ? 'json_not_canonical' : 'json_malformed')
  }
}

/** Whether all members are in order. Throws for values that JSON cannot express, at any depth. */
function isInOrder(value: JsonValue, depth: number): boolean {
  if (typeof value === 'string') return checkText(value)
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return true
    throw refused(`JSON cannot express the number ${value}`)
  }
  if (value === null || typeof value === 'boolean') return true
  if (typeof value !== 'object') throw refused(`JSON cannot express a ${typeof value}`)
  if (depth >= canonicalJsonDepthMax) {
    throw refused(`the value has more than ${canonicalJsonDepthMax} levels`)
  }
  let isOrdered = true
  if (Array.isArray(value)) {
    for (const item of value) isOrdered = isInOrder(item, depth + 1) && isOrdered
    return isOrdered
  }
  if (typeof (value as { toJSON?: unknown }).toJSON === 'function') {
    throw refused('an object with toJSON is not a plain value')
  }
  let before = ''
  for (const name of Object.keys(value)) {
    checkText(name)
    // JavaScript compares strings by UTF-16 code units.
    if (name < before) isOrdered = false
    before = name
    const item = (value as { readonly [name: string]: JsonValue })[name] as JsonValue
    isOrdered = isInOrder(item, depth + 1) && isOrdered
  }
  return isOrdered
}

/** For values that JSON can express. */
function write(value: JsonValue): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(write).join()}]`
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${members.map(([name, item]) => `${JSON.stringify(name)}:${write(item)}`).join()}}`
}

function checkText(text: string): true {
  // JSON.stringify would write half a surrogate pair as an escape, which §3.2.2.2 forbids.
  if (text.isWellFormed()) return true
  throw refused('a text contains half of a surrogate pair')
}

function refused(why: string): WireError {
  return new WireError(
    'WIRE_CANONICAL_VALUE',
    `${why}; use plain values that canonical JSON can express`,
  )
}
