// The option checks of the calls that own and attached agents both have.

import { custom } from '@myelin/base/check'
import { is } from '@myelin/base/options'

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0

export const joinRules = { from: is.text, signal: is.signal }
export const declineRules = { from: joinRules.from }
export const checkRules = { signal: is.signal }
export const keysRules = { after: is.text, limit: is.number }
export const syncRules = {
  version: is.text,
  copies: custom('a count or "all"', (value) => value === 'all' || isCount(value)),
  signal: is.signal,
}
export const writeRules = {
  lock: custom('a lock', (value) => typeof Object(value).assertHeld === 'function'),
}
export const changesRules = { prefix: is.text, after: is.text, signal: is.signal }
