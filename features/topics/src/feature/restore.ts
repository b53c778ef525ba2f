// What a restore does with retained topics.

import { join } from 'node:path'
import { systemClock } from '@myelin/base/system'
import { skipAfterRestore } from '../skipped-cursors.ts'
import { TopicDatabase } from '../topic-database.ts'
import { databaseFile, topicsFolder } from './names.ts'

export async function restoreTopics(home: string): Promise<void> {
  const database = new TopicDatabase(join(home, topicsFolder, databaseFile), () => {})
  try {
    skipAfterRestore(database, systemClock.wallMs())
    await database.settled()
  } finally {
    await database.close()
  }
}
