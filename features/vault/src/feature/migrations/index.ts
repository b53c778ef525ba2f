// The SQL that brings the file of a vault from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

/** The journal, and the encrypted pages of the index of keys. Both may begin empty in a full vault. */
const toFormat2 = [
  'CREATE TABLE note (series INTEGER NOT NULL, `place` INTEGER NOT NULL, step INTEGER NOT NULL,',
  'value BLOB NOT NULL, PRIMARY KEY (series, `place`, step)) STRICT, WITHOUT ROWID;',
  'CREATE TABLE key_page (number INTEGER PRIMARY KEY, sealed BLOB NOT NULL) STRICT',
].join(' ')

/** A file of this version can also hold trimmed batches, checkpoints and owners, which earlier ones misread. */
const toFormat3 = 'CREATE INDEX IF NOT EXISTS cell_updates ON cell (name) WHERE slot < 0;'

const toFormat4 = addChecksums({
  record: 'value',
  batch: 'content',
  note: 'value',
  key_page: 'sealed',
})

export const migrations: readonly string[] = [toFormat2, toFormat3, toFormat4]
