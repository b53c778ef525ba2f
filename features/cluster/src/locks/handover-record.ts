// What the holders of locks have left in one replicated state, such as a vault. Pure.
//
// The cluster keeps one record for each state, and none for a lock, so that locks with ever new keys
// leave nothing that grows. A version includes the earlier ones of its agent, so one row serves all
// locks of an agent. A record that gets too long is merged into a row that holds for every lock.
// Both may make a holder wait for more than it needs, and never for less.

import { hexEncode, utf8Decode, utf8Encode } from '@myelin/base'
import { anyText, type Checked, flag, listOf, openRecord } from '@myelin/base/check'
import { sha256 } from '@myelin/crypto'
import { handoverRowsMax, openLocksMax, rowLocksMax } from '../limits.ts'

const row = openRecord({
  agent: anyText,
  version: anyText,
  locks: listOf(anyText),
  /** The row holds for all locks except those that it names. */
  isForAll: flag,
})
const record = openRecord({
  rows: listOf(row),
  /** Locks under which the state was changed, and which were not released since. */
  open: listOf(anyText),
})

export type HandoverRow = Checked<typeof row>
export type HandoverRecord = Checked<typeof record>

export interface Release {
  readonly lock: string
  readonly agent: string
  readonly version: string
  /** Whether `version` includes another one. */
  has(version: string): boolean
  /** The holder has chosen to go on without the versions that it lacks. */
  readonly isWaiving: boolean
}

/** The name of a lock in a record. */
export function markOf(key: string): string {
  return hexEncode(sha256(utf8Encode(key)).subarray(0, 8))
}

export function encodeRecord(given: HandoverRecord): Uint8Array {
  return utf8Encode(JSON.stringify(given))
}

/** What is malformed counts as empty. */
export function decodeRecord(bytes: Uint8Array | undefined): HandoverRecord {
  try {
    const found: unknown = bytes && JSON.parse(utf8Decode(bytes) ?? '')
    if (record.accepts(found)) return found
  } catch {
    // Any member can write there.
  }
  return { rows: [], open: [] }
}

export function holdsFor({ locks, isForAll }: HandoverRow, lock: string): boolean {
  return locks.includes(lock) !== isForAll
}

export function withOpenLock({ rows, open }: HandoverRecord, lock: string): HandoverRecord {
  return { rows, open: [...open.filter((one) => one !== lock), lock].slice(-openLocksMax) }
}

export function withRelease(before: HandoverRecord, release: Release): HandoverRecord {
  const { lock, agent, version, has, isWaiving } = release
  const open = before.open.filter((one) => one !== lock)
  const rows: HandoverRow[] = []
  const locks = new Set([lock])
  for (const old of before.rows) {
    const isIncluded = has(old.version)
    if (old.isForAll) {
      const isWaived = isWaiving && !isIncluded && holdsFor(old, lock)
      rows.push(isWaived ? { ...old, locks: [...old.locks, lock].slice(-rowLocksMax) } : old)
    } else if (isIncluded && old.agent === agent) for (const one of old.locks) locks.add(one)
    else {
      const left = isIncluded || isWaiving ? old.locks.filter((one) => one !== lock) : old.locks
      if (left.length > 0) rows.push({ ...old, locks: left })
    }
  }
  if (locks.size <= rowLocksMax && rows.length < handoverRowsMax)
    return { rows: [...rows, { agent, version, locks: [...locks], isForAll: false }], open }
  const lacked = rows.filter((old) => !has(old.version))
  return { rows: [...lacked, { agent, version, locks: [], isForAll: true }], open }
}
