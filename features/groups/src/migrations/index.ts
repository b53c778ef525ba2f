// The SQL that brings `groups.sqlite` from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

export const migrations: readonly string[] = [addChecksums({ records: 'value' })]
