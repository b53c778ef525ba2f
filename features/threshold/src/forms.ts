// Checks for the JSON that members send.

import { base64urlDecode, emptyBytes, parseBoundedJson } from '@myelin/base'
import { type Check, checks } from '@myelin/wire'

type Fields = Readonly<Record<string, Check<unknown>>>

export function matching(form: RegExp): Check<string> {
  return checkOf(`text like ${form}`, (value) => typeof value === 'string' && form.test(value))
}

export function within(min: number, max: number): Check<number> {
  const accepts = (value: unknown) => checks.count.accepts(value) && value >= min && value <= max
  return checkOf(`a whole number from ${min} to ${max}`, accepts)
}

/** Accepts an object with these fields and no others. */
export function shape<Value>(fields: Fields): Check<Value> {
  return checkOf('an object', (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
    const given = value as Readonly<Record<string, unknown>>
    const isValid = ([name, check]: [string, Check<unknown>]) =>
      given[name] === undefined ? check.isOptional : check.accepts(given[name])
    const isKnown = (name: string) => Object.hasOwn(fields, name)
    return Object.keys(given).every(isKnown) && Object.entries(fields).every(isValid)
  })
}

/** Accepts an object with the fields that its `kind` has. */
export function byKind<Value>(kinds: Readonly<Record<string, Fields>>): Check<Value> {
  const shapes = Object.entries(kinds).map(([kind, fields]) =>
    shape({ kind: checks.oneOf(kind), ...fields }),
  )
  return checkOf('an object with a kind', (value) => shapes.some((one) => one.accepts(value)))
}

/** Undefined unless the text is JSON that passes the check. */
export function parsed<Value>(text: string | undefined, check: Check<Value>): Value | undefined {
  const json = parseBoundedJson(text ?? '')
  return json.ok && check.accepts(json.value) ? json.value : undefined
}

export function bytesOf(text: string | undefined): Uint8Array {
  return base64urlDecode(text ?? '') ?? emptyBytes
}

export const base64 = matching(/^[\w-]+$/)
export const hash = matching(/^[0-9a-f]{32,64}$/)
export const agentId = matching(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/)
export const label = matching(/^[a-z][a-z0-9-]{0,39}-[1-9]\d{0,3}$/)

function checkOf<Value>(expects: string, accepts: (value: unknown) => boolean): Check<Value> {
  return { expects, isOptional: false, accepts: accepts as Check<Value>['accepts'] }
}
