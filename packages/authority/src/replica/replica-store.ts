// The SQLite side of a replica. Its tables hold the register up to a position in the cluster's log,
// and nothing else: a change is tried in a transaction that is rolled back, and written only when the
// cluster has it. Triggers report the rows of a trial. They call a function that only this class
// defines, so a version of Myelin that knows no replicas cannot write to one.

import { randomUUID } from 'node:crypto'
import type { Database } from '@myelin/storage'
import { snapshotCertificatesMin, snapshotExpiredMs } from '../limits.ts'
import { applyChanges, type Update } from './apply-changes.ts'
import type { TimedEvent } from './change-events.ts'
import {
  type Cell,
  encodeChange,
  keyColumnsOf,
  type RowChange,
  readRow,
  readRows,
  rowIdOf,
  type Table,
  tableNames,
} from './row-changes.ts'

export interface ReplicaState {
  /** Tells this replica from those of other members. */
  readonly id: string
  /** The name of the last block that the tables contain. Undefined before the first. */
  readonly position: string | undefined
  /** The length of the last snapshot, and that of the blocks after it. */
  readonly snapshotBytes: number
  readonly tailBytes: number
}

export interface Trial<Value> {
  readonly value: Value
  readonly position: string | undefined
  readonly changes: readonly RowChange[]
  readonly events: readonly TimedEvent[]
}

export interface Advance extends Update {
  readonly from: string | undefined
  readonly to: string | undefined
  readonly bytes: number
  /** Those of a change that was made here. The events of other changes are derived from their rows. */
  readonly events?: readonly TimedEvent[]
}

const reportFunction = 'replicated_register'
const triggerRows = { INSERT: 'NEW', UPDATE: 'NEW', DELETE: 'OLD' } as const

/** Of the certificates that expired long ago, a snapshot has the revoked ones and the last of each subject. */
const isInSnapshot = `revoked_ms IS NOT NULL OR not_after_ms > ? OR profile IN ('root', 'intermediate')
  OR id > (SELECT max(id) FROM certificates) - ? OR id IN (SELECT max(id) FROM certificates GROUP BY subject)`

export class ReplicaStore {
  /** Counts the commits of this object. */
  commits = 0
  readonly #database: Database
  /** Undefined outside the transactions of this object. */
  #touched: Map<string, Omit<RowChange, 'row'>> | undefined

  constructor(database: Database) {
    this.#database = database
    database.sqlite.function(reportFunction, { varargs: true }, (table, ...key) => {
      if (this.#touched === undefined) throw new Error('the register has just been replicated')
      const touched = { table: table as Table, key: key as Cell[] }
      this.#touched.set(rowIdOf(touched), touched)
      return null
    })
  }

  get state(): ReplicaState {
    const sql = 'SELECT id, position, snapshot_bytes, tail_bytes FROM replica'
    const [id, position, snapshotBytes, tailBytes] = this.#database.rows(sql)[0] ?? []
    return {
      id: String(id),
      position: (position as string | null) ?? undefined,
      snapshotBytes: Number(snapshotBytes),
      tailBytes: Number(tailBytes),
    }
  }

  /** Makes the register a replica without a position. From then on, no process changes it alone. */
  create(): void {
    const { sqlite } = this.#database
    this.#database.transaction(() => {
      sqlite.exec(`CREATE TABLE replica (
        id TEXT NOT NULL, position TEXT, snapshot_bytes INTEGER NOT NULL, tail_bytes INTEGER NOT NULL
      ) STRICT`)
      this.#database.run('INSERT INTO replica VALUES (?, NULL, 0, 0)', [randomUUID()])
      for (const { name, definition } of triggers())
        sqlite.exec(`CREATE TRIGGER ${name} ${definition}`)
    })
  }

  /** Undoes `create`. */
  remove(): void {
    const drops = Array.from(triggers(), ({ name }) => `DROP TRIGGER ${name};`)
    this.#database.transaction(() =>
      this.#database.sqlite.exec(`${drops.join('')} DROP TABLE replica`),
    )
  }

  /** Returns what `work` would change. */
  try<Value>(work: () => Value): Trial<Value> {
    const database = this.#database
    const trial = this.#rolledBack((touched) => {
      const lastEvent = Number(database.rows('SELECT max(id) FROM events')[0]?.[0] ?? 0)
      const value = work()
      const changes = [...touched.values()].map(({ table, key }) => {
        return { table, key, row: readRow(database, table, key) }
      })
      const events = database
        .rows('SELECT at_ms, event FROM events WHERE id > ? ORDER BY id', [lastEvent])
        .map(([atMs, event]) => ({ atMs: Number(atMs), event: String(event) }))
      return { value, changes, events, position: this.state.position }
    })
    const differs = (change: RowChange): boolean =>
      encodeChange(change) !==
      encodeChange({ ...change, row: readRow(database, change.table, change.key) })
    const changes = trial.changes.filter(differs)
    // Another process may have advanced the replica since the rollback.
    return { ...trial, changes: this.state.position === trial.position ? changes : trial.changes }
  }

  /** Throws what `advance` would, and changes nothing. */
  check(from: string | undefined, update: Update): void {
    this.#rolledBack(() => this.state.position === from && applyChanges(this.#database, update))
  }

  /** Returns the rows that a new replica needs, as they would be after `prepare`. */
  snapshot(nowMs: number, prepare?: () => void): Pick<Trial<void>, 'position' | 'changes'> {
    const limits = [Math.floor(nowMs - snapshotExpiredMs), snapshotCertificatesMin]
    return this.#rolledBack(() => {
      prepare?.()
      const changes = tableNames.flatMap((table) =>
        table === 'certificates'
          ? readRows(this.#database, table, isInSnapshot, ...limits)
          : readRows(this.#database, table),
      )
      return { position: this.state.position, changes }
    })
  }

  /** Returns false if the replica is not at `from`, because another process was faster. */
  advance(advance: Advance): boolean {
    const { from, to, bytes, isSnapshot } = advance
    const database = this.#database
    const write = (): boolean => {
      const { position, snapshotBytes, tailBytes } = this.state
      if (position !== from) return false
      const derived = applyChanges(database, advance)
      for (const { atMs, event } of advance.events ?? derived)
        database.run('INSERT INTO events (at_ms, event) VALUES (?, ?)', [atMs, event])
      const sizes = isSnapshot ? [bytes, 0] : [snapshotBytes, tailBytes + bytes]
      const sql = 'UPDATE replica SET position = ?, snapshot_bytes = ?, tail_bytes = ?'
      database.run(sql, [to ?? null, ...sizes])
      this.commits += 1
      return true
    }
    return this.#writing(() => database.transaction(write))
  }

  #rolledBack<Value>(work: (touched: ReadonlyMap<string, Omit<RowChange, 'row'>>) => Value): Value {
    const { sqlite } = this.#database
    sqlite.exec('BEGIN IMMEDIATE')
    try {
      return this.#writing(work)
    } finally {
      if (sqlite.isTransaction) sqlite.exec('ROLLBACK')
    }
  }

  #writing<Value>(work: (touched: ReadonlyMap<string, Omit<RowChange, 'row'>>) => Value): Value {
    this.#touched = new Map()
    try {
      return work(this.#touched)
    } finally {
      this.#touched = undefined
    }
  }
}

function* triggers(): Generator<{ name: string; definition: string }> {
  for (const table of tableNames)
    for (const [action, row] of Object.entries(triggerRows)) {
      const key = keyColumnsOf(table).map((column) => `${row}.${column}`)
      const definition = `AFTER ${action} ON ${table} BEGIN SELECT ${reportFunction}('${table}', ${key}); END`
      yield { name: `replica_${table}_${action.toLowerCase()}`, definition }
    }
}
