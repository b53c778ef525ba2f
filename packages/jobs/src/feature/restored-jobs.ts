// The jobs of a restored keeper. Those that its original has cancelled since the backup stay cancelled.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock, systemRandom } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import { type Database, readDatabaseCopy } from '@myelin/storage'
import { isEnd, jobStates } from '../backend.ts'
import { followUp } from '../keeper/job-family.ts'
import { JobRows } from '../keeper/job-rows.ts'
import { JobStates } from '../keeper/job-states.ts'
import { jobsFile } from './names.ts'

const goneBack =
  'Jobs that have ended after the backup run again, and later ones are missing. See "myelin job list".'
const cancelAgain =
  'Before you confirm the restore, repeat each "myelin job cancel" since the backup.'

/** Returns what the owner has to do. */
export async function restoreJobs({ folder, original }: Restoring): Promise<readonly string[]> {
  if (original === undefined) return [goneBack, cancelAgain]
  const from = join(original, jobsFile)
  const wanted = new Set(existsSync(from) ? await readDatabaseCopy(from, folder, uncancelled) : [])
  const path = join(folder, jobsFile)
  const saved = await readDatabaseCopy(path, folder, uncancelled)
  const rows = JobRows.open(path, () => {})
  let count = 0
  try {
    const states: JobStates = new JobStates({
      rows,
      clock: systemClock,
      random: systemRandom,
      changed: (entry) => followUp(states, entry),
    })
    for (const id of saved) {
      // A job that the original has deleted may have been cancelled, too.
      const entry = wanted.has(id) ? undefined : states.find(id)
      if (entry === undefined || isEnd(entry.state)) continue
      states.cancel(entry)
      count += 1
    }
    await rows.settled()
  } finally {
    await rows.close()
  }
  const cancelled = `Jobs that the original has cancelled or lacks are cancelled (${count}); "myelin job retry" runs one again.`
  return count === 0 ? [goneBack] : [goneBack, cancelled]
}

function uncancelled(database: Database): string[] {
  const sql = 'SELECT id FROM job WHERE state != ?'
  return database.rows(sql, [jobStates.indexOf('cancelled')]).map(([id]) => String(id))
}
