// A column named `checksum` has the CRC-32 of the column before it, in every table and in every query. SQLite
// notices a damaged tree, but not other bytes in a value, nor a zeroed page at the end of a long one.

import type { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'

export const checksumName = 'checksum'
/** A repair gives it to a row whose value is damaged. No value has it. */
export const damagedChecksum = -1
/** Also that of an empty array, which SQLite may store as NULL. It is not zero, unlike a zeroed end of a row. */
const checksumOfNull = 0xffff

export function checksumOf(value: string | Uint8Array | null): number {
  return value === null || value.length === 0 ? checksumOfNull : crc32(value)
}

/** Takes what a query has returned. A damaged row may have any type. */
export function matchesChecksum(value: unknown, checksum: unknown): boolean {
  // A process of an earlier release that shares the file writes none.
  if (checksum === null) return true
  const isValue = value === null || typeof value === 'string' || value instanceof Uint8Array
  return isValue && checksumOf(value) === checksum
}

/** Defines `checksum_of(value)` and `is_sound(value, checksum)` for SQL. */
export function defineChecksums(sqlite: DatabaseSync): void {
  const options = { deterministic: true, useBigIntArguments: true }
  sqlite.function('checksum_of', options, (value) => BigInt(checksumOf(value as Uint8Array | null)))
  sqlite.function('is_sound', options, (value, sum) =>
    Number(matchesChecksum(value, sum === null ? sum : Number(sum))),
  )
}

/** The SQL of a migration that gives tables their checksums. It takes the last column of each. */
export function addChecksums(columns: Readonly<Record<string, string>>): string {
  const steps = Object.entries(columns).map(
    ([table, column]) =>
      `ALTER TABLE ${table} ADD COLUMN checksum INTEGER; UPDATE ${table} SET checksum = checksum_of(${column});`,
  )
  return steps.join('')
}
