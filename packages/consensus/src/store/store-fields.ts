// What the fields of commands and snapshots have to be. All copies refuse the same, and what they
// take comes out of a snapshot as it went in.

import { utf8Length } from '@myelin/base'
import { storeTimeMsMax } from '../limits.ts'

export type Fields = Readonly<Record<string, (value: unknown) => boolean>>

/** Version 0.1 drops a byte order mark from a text that is longer. */
const keptMarkBytesMax = 200

export function hasFields(value: unknown, fields: Fields): boolean {
  if (!isRecord(value)) return false
  for (const name in fields) if (!fields[name]?.(value[name])) return false
  return true
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function isText(value: unknown): value is string {
  return typeof value === 'string' && !losesMark(value)
}

export function losesMark(value: unknown): value is `\ufeff${string}` {
  return typeof value === 'string' && value[0] === '\ufeff' && utf8Length(value) > keptMarkBytesMax
}

/** Voters become the keys of a map, and MessagePack refuses this one. */
export const isVoter = (value: unknown): boolean => isText(value) && value !== '__proto__'

export const isNumber = (value: unknown): value is number =>
  typeof value === 'number' && !Number.isNaN(value)

export const isFlag = (value: unknown): boolean => typeof value === 'boolean'

export const isPresent = (value: unknown): boolean => value !== undefined

/** Whether durations can be added to a time. */
export const isSoundTime = (ms: number): boolean => ms >= 0 && ms <= storeTimeMsMax

export function optional(check: Fields[string]): Fields[string] {
  return (value) => value === undefined || check(value)
}

export function listOf(check: Fields[string]): Fields[string] {
  return (value) => Array.isArray(value) && value.every((item) => check(item))
}
