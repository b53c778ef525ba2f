// The jobs of a restored keeper. With its original, each job is as far as it has come there.
//
// The original may have been compromised. So its ends are taken at once, but jobs wait for the owner if
// it has given them anything from which they would go on.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock, systemRandom } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import { damagedEnding, findDamage, readDatabaseCopy, restoreHold } from '@myelin/storage'
import { isEnd } from '../backend.ts'
import type { JobEntry } from '../keeper/job-entry.ts'
import { followUp } from '../keeper/job-family.ts'
import { JobRows } from '../keeper/job-rows.ts'
import { changingOf } from '../keeper/job-schema.ts'
import { JobStates } from '../keeper/job-states.ts'
import { sweptMax } from '../limits.ts'
import { jobsFile } from './names.ts'

const goneBack =
  'Jobs that have ended after the backup run again, and later ones are missing. See "myelin job list".'
const cancelAgain =
  'Before you confirm the restore, cancel each job that has ended since the backup with "myelin job cancel".'
const damagedOriginal = 'The jobs of the original are damaged, so none is taken from it.'
const carried = 'Jobs are as far as the original has them. See "myelin job list".'
const unchecked =
  'No job starts until you confirm the restore, because some are known only from the original, or go on from its steps, checkpoints or retries; if you doubt it, check them with "myelin job show".'

interface Carried {
  /** The number of jobs that the original lacks, and that had not ended. */
  readonly cancelled: number
  readonly needsConfirmation: boolean
}

/** Returns what the owner has to do. */
export async function restoreJobs(restoring: Restoring): Promise<readonly string[]> {
  const { folder, original } = restoring
  if (original === undefined) return [goneBack, cancelAgain]
  // A job that a damaged file lacks has not been deleted.
  const from = join(original, jobsFile)
  if (existsSync(from + damagedEnding) || findDamage(from) !== undefined) {
    restoring.holdJobs()
    return [damagedOriginal, goneBack, cancelAgain]
  }
  const { cancelled, needsConfirmation } = await withRows(join(folder, jobsFile), (rows) => {
    const carry = (path: string | undefined) => withRows(path, (later) => carryOver(rows, later))
    if (!existsSync(from)) return carry(undefined)
    return readDatabaseCopy(from, folder, ({ sqlite }) => carry(sqlite.location() as string))
  })
  const isHeld = needsConfirmation || restoreHold(original, 'jobs')()
  if (isHeld) restoring.holdJobs()
  const lacking = `Jobs that the original lacks are cancelled (${cancelled}); "myelin job retry" runs one again.`
  return [carried].concat(cancelled > 0 ? lacking : [], isHeld ? unchecked : [])
}

async function withRows<Value>(
  path: string | undefined,
  use: (rows: JobRows) => Promise<Value>,
): Promise<Value> {
  const rows = JobRows.open(path, () => {})
  try {
    return await use(rows)
  } finally {
    await rows.close()
  }
}

async function carryOver(rows: JobRows, original: JobRows): Promise<Carried> {
  const lacking: string[] = []
  for (const saved of rows.all())
    if (!isEnd(saved.state) && original.find(saved.id)?.createdMs !== saved.createdMs)
      lacking.push(saved.id)
  const ordered: string[] = []
  let [count, needsConfirmation] = [0, false]
  // A parent comes before its children.
  for (const later of original.all()) {
    const saved = rows.find(later.id)
    if (original.values.hasLost(later.seq) || !isTaken(rows, saved, later)) continue
    needsConfirmation ||= !isEnd(later.state) && goesOnDifferently(saved, later)
    rows.takeOver(requeued(rows, saved, later), { saved, from: original })
    if (later.journal?.ordering !== undefined) ordered.push(later.id)
    if (++count % sweptMax === 0) await rows.settled()
  }
  const states: JobStates = new JobStates({
    rows,
    clock: systemClock,
    random: systemRandom,
    changed: (entry) => followUp(states, entry),
  })
  for (const id of ordered) restoreOrder(states, states.find(id) as JobEntry)
  // A job that the original has deleted may have been done or cancelled.
  for (const id of lacking) states.cancel(states.find(id) as JobEntry)
  await rows.settled()
  return { cancelled: lacking.length, needsConfirmation }
}

function isTaken(rows: JobRows, saved: JobEntry | undefined, later: JobEntry): boolean {
  const parent = later.journal?.parent
  if (saved === undefined) return parent === undefined || rows.find(parent.id) !== undefined
  const [before, after] = [saved, later].map((one) => JSON.stringify(changingOf(one)))
  return saved.createdMs === later.createdMs && before !== after
}

function goesOnDifferently(saved: JobEntry | undefined, later: JobEntry): boolean {
  if (saved === undefined || isEnd(saved.state)) return true
  const hasSaved = later.checkpointAt !== undefined && later.fence !== saved.fence
  return hasSaved || (later.journal?.length ?? 0) !== (saved.journal?.length ?? 0)
}

/** The lists of ordering keys are those of the backup. A job that is not at its position there joins again. */
function requeued(rows: JobRows, saved: JobEntry | undefined, later: JobEntry): JobEntry {
  const { journal } = later
  const [before, ordering] = [saved?.journal?.ordering, journal?.ordering]
  if (journal === undefined || ordering === undefined) return later
  if (!isEnd(later.state) && before?.round === ordering.round) return later
  rows.limits.leave(ordering.key, later.id)
  if (isEnd(later.state)) return later
  const joining = { ...journal, ordering: { ...ordering, phase: 'joining' as const } }
  return { ...later, state: 'delayed', dueMs: undefined, journal: joining }
}

function restoreOrder(states: JobStates, job: JobEntry): void {
  followUp(states, job)
  const firstId = states.rows.limits.first(job.journal?.ordering?.key ?? '')
  const first = firstId === undefined ? undefined : states.find(firstId)
  if (first !== undefined) states.journals.place(first, 'first')
}
