// The SQL that brings an audit log from each released format to the next. A released step never changes.

import { addChecksums } from '@myelin/storage'

export const migrations: readonly string[] = [
  addChecksums({ entry: 'data', tile: 'hashes', checkpoint: 'note', opening: 'salt' }),
]
