// Writes changes from the cluster to the tables of a replica, within the rules for them.

import type { Certificate } from '@myelin/identity/x509'
import type { Database } from '@myelin/storage'
import { eventsOf, type TimedEvent } from './change-events.ts'
import { chainOf, requireSuccession, requireValid } from './change-rules.ts'
import {
  encodeChange,
  invalidChange,
  type RowChange,
  readRow,
  readRows,
  rowIdOf,
  tableNames,
  writeRow,
} from './row-changes.ts'

export interface Update {
  /** In the order in which they were made. */
  readonly changes: readonly RowChange[]
  /** Whether they begin with all rows of the register. */
  readonly isSnapshot: boolean
  /** The fingerprints of the keys of which the member has a share. */
  readonly keys: readonly string[]
  readonly nowMs: number
}

/** SQLITE_CONSTRAINT and SQLITE_MISMATCH. */
const rowFaults: readonly number[] = [19, 20]

/** Call this in a transaction. Returns the events for the audit log. Throws `register_invalid`. */
export function applyChanges(database: Database, update: Update): TimedEvent[] {
  const byTable = Map.groupBy(netChanges(database, update), ({ table }) => table)
  const issuers = new Map<string, Certificate | undefined>()
  const issuerOf = (label: string): Certificate | undefined => {
    if (!issuers.has(label))
      issuers.set(label, chainOf(readRow(database, 'issuers', [label]) ?? {})[0])
    return issuers.get(label)
  }
  const newestBefore = newestLists(database)
  const events: TimedEvent[] = []
  for (const change of tableNames.flatMap((table) => byTable.get(table) ?? [])) {
    const before = readRow(database, change.table, change.key)
    if (encodeChange({ ...change, row: before }) === encodeChange(change)) continue
    requireValid(change, { keys: update.keys, nowMs: update.nowMs, issuerOf })
    write(database, change)
    events.push(...eventsOf(before, change))
  }
  const newest = newestLists(database)
  for (const [issuer, number] of newestBefore)
    if ((newest.get(issuer) ?? 0) < number) throw invalidChange('it takes back a revocation list')
  return events
}

/** Returns the last change of each row, after it has checked all of them. */
function netChanges(database: Database, { changes, isSnapshot }: Update): RowChange[] {
  const last = new Map<string, RowChange>()
  const add = (change: RowChange): void => {
    const id = rowIdOf(change)
    const before = last.has(id) ? last.get(id)?.row : readRow(database, change.table, change.key)
    requireSuccession(before, change)
    last.set(id, change)
  }
  for (const change of changes) add(change)
  for (const table of isSnapshot ? tableNames : []) {
    // A snapshot may leave out certificates that expired long ago, and the replica keeps them.
    const condition = table === 'certificates' ? 'revoked_ms IS NOT NULL' : undefined
    for (const own of readRows(database, table, condition))
      if (!last.has(rowIdOf(own))) add({ ...own, row: undefined })
  }
  return [...last.values()]
}

function write(database: Database, change: RowChange): void {
  try {
    writeRow(database, change)
  } catch (error) {
    const code = Number((error as { errcode?: unknown }).errcode) & 0xff
    throw rowFaults.includes(code) ? invalidChange('a row does not fit its table', error) : error
  }
}

function newestLists(database: Database): Map<string, number> {
  const rows = database.rows('SELECT issuer, max(number) FROM lists GROUP BY issuer')
  return new Map(rows.map(([issuer, number]) => [String(issuer), Number(number)]))
}
