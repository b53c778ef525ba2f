// The options of the calls that own and attached agents both have, and their checks.

import { custom } from '@myelin/base/check'
import { is } from '@myelin/base/options'

export interface VaultKeysOptions {
  /** Only keys that sort behind this one. */
  readonly after?: string | undefined
  readonly limit?: number | undefined
}

export interface VaultWriteOptions {
  /** The changes are stored only if this lock, such as that of a cluster, is still held then. */
  readonly lock?: { assertHeld(): void } | undefined
}

export interface VaultSyncOptions {
  /** Waits until this copy has this `version` of another one. */
  readonly version?: string | undefined
  /** Waits until so many other members have all that this copy had at the call. */
  readonly copies?: number | 'all' | undefined
  readonly signal?: AbortSignal | undefined
}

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
