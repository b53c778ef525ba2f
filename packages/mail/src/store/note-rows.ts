// The table `note`, which has what the mailbox remembers beside its mails.

import { checksumOf, type Database } from '@myelin/storage'

/** Without a value, the note is deleted. */
export function putNote(database: Database, key: string, value: string | undefined): void {
  if (value === undefined) database.run('DELETE FROM note WHERE key = ?', [key])
  else database.run('INSERT OR REPLACE INTO note VALUES (?, ?, ?)', [key, value, checksumOf(value)])
}
