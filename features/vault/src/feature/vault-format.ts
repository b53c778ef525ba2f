// The tables in the file of a vault.

import { type DatabaseFormat, damagedChecksum, type Tables } from '@myelin/storage'
import { migrations } from './migrations/index.ts'

/** `note` is the journal, and `key_page` has the encrypted pages of the index of keys. */
const schema = `
  CREATE TABLE record (name TEXT PRIMARY KEY, value BLOB NOT NULL, checksum INTEGER) STRICT, WITHOUT ROWID;
  CREATE TABLE log (number INTEGER PRIMARY KEY, writer BLOB NOT NULL, instance BLOB NOT NULL) STRICT;
  CREATE TABLE log_end (
    log INTEGER NOT NULL, seq INTEGER NOT NULL, id BLOB NOT NULL, stamp INTEGER NOT NULL,
    PRIMARY KEY (log, seq, id)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE batch (
    place INTEGER PRIMARY KEY, log INTEGER NOT NULL, seq INTEGER NOT NULL, id BLOB NOT NULL,
    head BLOB NOT NULL, signature BLOB NOT NULL, content BLOB NOT NULL, checksum INTEGER
  ) STRICT;
  CREATE INDEX batch_seq ON batch (log, seq);
  CREATE INDEX batch_permits ON batch (log) WHERE substr(content, 1, 1) = x'02';
  CREATE TABLE cell (
    name BLOB NOT NULL, slot INTEGER NOT NULL, stamp INTEGER NOT NULL, place INTEGER NOT NULL,
    at INTEGER NOT NULL, PRIMARY KEY (name, slot)
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX cell_updates ON cell (name) WHERE slot < 0;
  CREATE TABLE note (
    series INTEGER NOT NULL, place INTEGER NOT NULL, step INTEGER NOT NULL, value BLOB NOT NULL, checksum INTEGER,
    PRIMARY KEY (series, place, step)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE key_page (number INTEGER PRIMARY KEY, sealed BLOB NOT NULL, checksum INTEGER) STRICT;
`

/** The records that a repair leaves: the highest position that had a batch, and that the entries have to be computed anew. */
export const sizeRecord = 'size'
export const unmergedRecord = 'unmerged'

export const vaultFormat: DatabaseFormat = {
  schema,
  migrations,
  items: ['batch'],
  reconcile,
}

/** A damaged batch stays, so that a check asks the members for it. */
function reconcile(database: Tables, incomplete: readonly string[]): void {
  const keep = (name: string, value: string) =>
    database.run(
      `REPLACE INTO record SELECT ?, value, checksum_of(value) FROM (SELECT CAST((${value}) AS BLOB) AS value)`,
      [name],
    )
  for (const table of ['record', 'note', 'key_page'])
    database.run(`DELETE FROM ${table} WHERE checksum = ${damagedChecksum}`)
  keep(
    sizeRecord,
    'SELECT ifnull(max(at), 0) FROM (SELECT cell.place AS at FROM cell UNION ALL SELECT note.place FROM note)',
  )
  if (incomplete.includes('cell')) keep(unmergedRecord, '1')
}
