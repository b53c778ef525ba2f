// Counts the mail in a file without opening it as a mailbox, which would lock and repair it.

import { Database } from '@myelin/storage'
import { isStandIn } from './outbox-rows.ts'

/** Throws if the file is no mailbox. */
export function countMail(path: string): { readonly outbox: number; readonly deadLetters: number } {
  using database = Database.inspect(path)
  const count = (query: string) => Number(database.statement(query).get()?.count ?? 0)
  // In files of the first format, each row is one mail.
  const hasRuns =
    count("SELECT count(*) AS count FROM pragma_table_info('outbox') WHERE name = 'messages'") > 0
  return {
    outbox: count(
      `SELECT ${hasRuns ? 'sum(messages)' : 'count(*)'} AS count FROM outbox WHERE NOT ${isStandIn}`,
    ),
    deadLetters: count('SELECT count(*) AS count FROM dead'),
  }
}
