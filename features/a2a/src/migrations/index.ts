// The SQL that brings `a2a.sqlite` from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

export const migrations: readonly string[] = [
  `CREATE INDEX IF NOT EXISTS taskState ON task (state); ${addChecksums({ task: 'document', event: 'document' })}`,
]
