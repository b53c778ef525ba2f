// What lies in a store that others run. Keys are plain, and what is not a value is JSON, so other
// software can read it:
//
//   values/KEY       the bytes of the value
//   hidden/KEY       the same, for a value that is not listed or watched
//   locks/KEY        owner, ttlMs, and fence once it has been renewed
//   decisions/ID     by, topic, value (base64), voters, votes, ttlMs, outcome
//   members/AGENT    isVoter
//
// Other software can write there too, so what is malformed counts as missing.

import { base64Decode, base64Encode, utf8Decode, utf8Encode } from '@myelin/base'
import { isRecord } from '@myelin/base/check'
import type { StoredDecision } from './decision.ts'
import { text } from './store-fields.ts'

export const folders = ['values/', 'locks/', 'decisions/', 'members/'] as const

export interface LockRecord {
  readonly owner: string
  readonly ttlMs: number
  /** The revision with which the owner took the lock. That of the record if it is missing. */
  readonly fence?: number
}

/** A decision without the time of its end, since the clocks of agents may differ. */
export interface OpenDecision extends Omit<StoredDecision, 'untilMs'> {
  readonly ttlMs: number
}

export function writeLock(lock: LockRecord): Uint8Array {
  return json(lock)
}

export function readLock(bytes: Uint8Array | undefined): LockRecord | undefined {
  const { owner, ttlMs, fence } = readJson(bytes)
  if (typeof owner !== 'string' || typeof ttlMs !== 'number') return undefined
  return { owner, ttlMs, ...(typeof fence === 'number' && { fence }) }
}

export function writeDecision({ value, ...decision }: OpenDecision): Uint8Array {
  return json({ ...decision, value: base64Encode(value) })
}

export function readDecision(bytes: Uint8Array | undefined): OpenDecision | undefined {
  const { by, topic, value: encoded, voters, votes, ttlMs, outcome } = readJson(bytes)
  const value = typeof encoded === 'string' ? base64Decode(encoded) : undefined
  const isWhole =
    typeof by === 'string' &&
    typeof topic === 'string' &&
    typeof ttlMs === 'number' &&
    Array.isArray(voters) &&
    voters.every(text.accepts) &&
    isRecord(votes)
  if (!isWhole || value === undefined) return undefined
  if (outcome !== 'open' && outcome !== 'accepted' && outcome !== 'rejected') return undefined
  return { by, topic, value, voters, votes: votes as OpenDecision['votes'], ttlMs, outcome }
}

export function writeMember(isVoter: boolean): Uint8Array {
  return json({ isVoter })
}

export function readMember(bytes: Uint8Array): boolean {
  return readJson(bytes).isVoter !== false
}

function json(record: object): Uint8Array {
  return utf8Encode(JSON.stringify(record))
}

function readJson(bytes: Uint8Array | undefined): Readonly<Record<string, unknown>> {
  try {
    const value = JSON.parse((bytes && utf8Decode(bytes)) ?? '') as unknown
    return typeof value === 'object' && value !== null ? { ...value } : {}
  } catch {
    return {}
  }
}
