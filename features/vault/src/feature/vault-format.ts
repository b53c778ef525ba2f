// The tables in the file of a vault.

import type { DatabaseFormat } from '@myelin/storage'

const firstTables = `
  CREATE TABLE record (name TEXT PRIMARY KEY, value BLOB NOT NULL) STRICT, WITHOUT ROWID;
  CREATE TABLE log (number INTEGER PRIMARY KEY, writer BLOB NOT NULL, instance BLOB NOT NULL) STRICT;
  CREATE TABLE log_end (
    log INTEGER NOT NULL, seq INTEGER NOT NULL, id BLOB NOT NULL, stamp INTEGER NOT NULL,
    PRIMARY KEY (log, seq, id)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE batch (
    place INTEGER PRIMARY KEY, log INTEGER NOT NULL, seq INTEGER NOT NULL, id BLOB NOT NULL,
    head BLOB NOT NULL, signature BLOB NOT NULL, content BLOB NOT NULL
  ) STRICT;
  CREATE INDEX batch_seq ON batch (log, seq);
  CREATE INDEX batch_permits ON batch (log) WHERE substr(content, 1, 1) = x'02';
  CREATE TABLE cell (
    name BLOB NOT NULL, slot INTEGER NOT NULL, stamp INTEGER NOT NULL, place INTEGER NOT NULL,
    at INTEGER NOT NULL, PRIMARY KEY (name, slot)
  ) STRICT, WITHOUT ROWID;
`

/** The journal, and the encrypted pages of the index of keys. Both may begin empty in a full vault. */
const secondTables = `
  CREATE TABLE note (
    series INTEGER NOT NULL, place INTEGER NOT NULL, step INTEGER NOT NULL, value BLOB NOT NULL,
    PRIMARY KEY (series, place, step)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE key_page (number INTEGER PRIMARY KEY, sealed BLOB NOT NULL) STRICT;
`

/** A file of this version can also hold trimmed batches, checkpoints and owners, which earlier ones misread. */
const thirdTables = 'CREATE INDEX IF NOT EXISTS cell_updates ON cell (name) WHERE slot < 0;'

export const vaultFormat: DatabaseFormat = {
  version: 3,
  schema: firstTables + secondTables + thirdTables,
  migrations: { 1: secondTables + thirdTables, 2: thirdTables },
}
