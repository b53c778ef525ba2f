// The SQL that brings `assistants.sqlite` from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

const toFormat2 = `
  CREATE TABLE IF NOT EXISTS seat_claim (
    name TEXT PRIMARY KEY, wanted TEXT NOT NULL, folder TEXT NOT NULL, session INTEGER NOT NULL, process INTEGER NOT NULL
  ) STRICT;
  ${addChecksums({ letter: 'parcel' })}`

export const migrations: readonly string[] = [toFormat2]
