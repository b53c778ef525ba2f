// What the fields of commands and snapshots have to be. All copies refuse the same, and what they
// take comes out of a snapshot as it went in.

import { utf8Length } from '@myelin/base'
import { anyText, between, where } from '@myelin/base/check'
import { storeTimeMsMax } from '../limits.ts'

/** Version 0.1 drops a byte order mark from a text that is longer. */
const keptMarkBytesMax = 200

export const text = where(anyText, (value) => !losesMark(value))

export function losesMark(value: unknown): value is `\ufeff${string}` {
  return typeof value === 'string' && value[0] === '\ufeff' && utf8Length(value) > keptMarkBytesMax
}

/** Voters become the keys of a map, and MessagePack refuses this one. */
export const voter = where(text, (value) => value !== '__proto__')

export const number = between(-Infinity, Infinity)

/** Whether durations can be added to a time. */
export const isSoundTime = (ms: number): boolean => ms >= 0 && ms <= storeTimeMsMax
