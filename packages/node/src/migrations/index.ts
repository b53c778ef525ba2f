// The SQL that brings `home.db` from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

export const migrations: readonly string[] = [addChecksums({ entry: 'text' })]
