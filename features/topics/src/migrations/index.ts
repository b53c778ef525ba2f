// The SQL that brings `topics.db` from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

export const migrations: readonly string[] = [
  addChecksums({ publications: 'body', unfinished: 'body' }),
]
