// Reads all of a database to find damage.

import type { DatabaseSync } from 'node:sqlite'
import { damagedChecksum, defineChecksums } from './checksums.ts'
import { damage } from './faults.ts'
import { tablesOf } from './tables.ts'

/** Throws for a damaged tree. The quick check does not compare indexes with their tables. */
export function verifyTrees(sqlite: DatabaseSync, check: 'integrity' | 'quick'): void {
  const [found] = Object.values(sqlite.prepare(`PRAGMA ${check}_check(1)`).get() ?? {})
  if (found !== 'ok') throw damage(String(found).replace(/^\*.*\n/, ''))
}

/** Throws for a damaged value, unless a repair has already marked it. */
export function verifyValues(sqlite: DatabaseSync): void {
  defineChecksums(sqlite)
  for (const { name, quoted, checked } of tablesOf(sqlite)) {
    const query = `SELECT 1 FROM ${quoted} WHERE checksum != ${damagedChecksum} AND NOT is_sound(${checked}, checksum) LIMIT 1`
    if (checked !== undefined && sqlite.prepare(query).get() !== undefined)
      throw damage(`a value in the table ${name} does not match its checksum`)
  }
}
