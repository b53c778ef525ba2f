// The SQL that brings a mailbox from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

/** Format 1 had a row for each mail. */
const toFormat2 = `
  ALTER TABLE outbox ADD COLUMN messages INTEGER NOT NULL DEFAULT 1;
  ALTER TABLE inbox ADD COLUMN messages INTEGER NOT NULL DEFAULT 1;
  ALTER TABLE unread ADD COLUMN messages INTEGER NOT NULL DEFAULT 1;
`

export const migrations: readonly string[] = [toFormat2, addChecksums({ note: 'value' })]
