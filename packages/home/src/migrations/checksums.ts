// Brings the `home.db` of an earlier release up to date. Its format stays the first, because commands and agents of
// several releases share the file, and the earlier ones name the columns that they use.

import { addChecksums, type Tables } from '@myelin/storage'

export function addHomeChecksums(database: Tables): void {
  const isDone = (): boolean =>
    database.rows("SELECT 1 FROM pragma_table_info('entry') WHERE name = 'checksum'").length > 0
  if (isDone()) return
  database.transaction(() => {
    // Another process may have done it while this one waited.
    if (!isDone()) database.sqlite.exec(addChecksums({ entry: 'text' }))
  })
}
