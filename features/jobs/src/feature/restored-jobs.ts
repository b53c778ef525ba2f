// The jobs of a restored keeper. Those that its original has cancelled since the backup stay cancelled.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock, systemRandom } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import { type Database, readDatabaseCopy } from '@myelin/storage'
import { isEnd, jobStates } from '../backend.ts'
import { childJobId } from '../job-rules.ts'
import { entryKinds } from '../journal.ts'
import { followUp } from '../keeper/job-family.ts'
import { JobRows } from '../keeper/job-rows.ts'
import { JobStates } from '../keeper/job-states.ts'
import { decodeField } from '../rpc/fields.ts'
import { childEndField } from '../steps/entries.ts'
import { jobsFile } from './names.ts'

const goneBack =
  'Jobs that have ended after the backup run again, and later ones are missing. See "myelin job list".'
const cancelAgain =
  'Before you confirm the restore, repeat each "myelin job cancel" since the backup.'

/** `live` are not cancelled, and `succeeded` are the children whose results their parents keep. */
type JobIds = Readonly<Record<'present' | 'live' | 'succeeded', ReadonlySet<string>>>

const noIds: JobIds = { present: new Set(), live: new Set(), succeeded: new Set() }

/** Returns what the owner has to do. */
export async function restoreJobs({ folder, original }: Restoring): Promise<readonly string[]> {
  if (original === undefined) return [goneBack, cancelAgain]
  const from = join(original, jobsFile)
  const { present, live, succeeded } = existsSync(from)
    ? await readDatabaseCopy(from, folder, idsIn)
    : noIds
  const path = join(folder, jobsFile)
  const saved = await readDatabaseCopy(path, folder, idsIn)
  const rows = JobRows.open(path, () => {})
  let count = 0
  let isInDoubt = false
  try {
    const states: JobStates = new JobStates({
      rows,
      clock: systemClock,
      random: systemRandom,
      changed: (entry) => followUp(states, entry),
    })
    const isInSucceeded = (id: string | undefined): boolean =>
      id !== undefined &&
      !present.has(id) &&
      (succeeded.has(id) || isInSucceeded(states.find(id)?.journal?.parent?.id))
    for (const id of saved.live) {
      // A job that the original has deleted may have been cancelled, too.
      const entry = live.has(id) || succeeded.has(id) ? undefined : states.find(id)
      if (entry === undefined || isEnd(entry.state)) continue
      // Nothing tells how the descendants of a succeeded child have ended, and it needs them again.
      if (isInSucceeded(id)) {
        isInDoubt = true
        continue
      }
      states.cancel(entry)
      count += 1
    }
    await rows.settled()
  } finally {
    await rows.close()
  }
  const cancelled = `Jobs that the original has cancelled or lacks are cancelled (${count}); "myelin job retry" runs one again.`
  return [goneBack].concat(count > 0 ? cancelled : [], isInDoubt ? cancelAgain : [])
}

function idsIn(database: Database): JobIds {
  const rows = database.rows('SELECT id, state != ? FROM job', [jobStates.indexOf('cancelled')])
  return {
    present: new Set(rows.map(([id]) => String(id))),
    live: new Set(rows.flatMap(([id, isLive]) => (isLive ? String(id) : []))),
    succeeded: new Set(succeededChildren(database)),
  }
}

function* succeededChildren(database: Database): Generator<string> {
  // A file of an earlier format has no journal.
  if (database.rows("SELECT 1 FROM sqlite_schema WHERE name = 'journal'", []).length === 0) return
  const sql = 'SELECT id, created, name, data FROM journal JOIN job USING (seq) WHERE kind = ?'
  for (const [id, created, name, data] of database.iterate(sql, [
    entryKinds.indexOf('child-end'),
  ])) {
    const end = decodeField(childEndField, data as Uint8Array)
    if (end !== undefined && end.fault === undefined)
      yield childJobId({ id: String(id), createdMs: Number(created) }, String(name))
  }
}
