// Whose rights a waiting job needs at the worker that has picked it.

import { hasCode } from '../errors.ts'
import { submittedMs } from '../job-rules.ts'
import { type JobRecord, signerOf } from './job-record.ts'
import type { RecordStore } from './record-store.ts'
import type { Deed, SignerRights } from './signer-rights.ts'

interface CheckParts {
  readonly records: RecordStore
  readonly rights: SignerRights
}

/** Resolves with the first right that an agent lacks. */
export async function lackingRight(job: JobRecord, parts: CheckParts): Promise<Deed | undefined> {
  for (const deed of await deedsOf(job, parts.records))
    if (!(await parts.rights.allows(deed, job.entry.submitter))) return deed
  return undefined
}

async function deedsOf(job: JobRecord, records: RecordStore): Promise<readonly Deed[]> {
  const { id, queue, submitter: agent, createdMs, journal } = job.entry
  const own: Deed = { agent, right: 'give', queue, atMs: Math.max(createdMs, submittedMs(id)) }
  const parent = journal?.parent
  if (parent === undefined) return [own]
  if (parent.depth > 0) {
    // The worker that has started a child has also checked when its submitter had the right.
    const starter = signerOf(job)
    return starter === undefined
      ? [own]
      : [
          { ...own, atMs: 0 },
          { ...own, agent: starter },
        ]
  }
  const schedule = await records.get(records.nameOf(parent.id)).catch((error: unknown) => {
    if (!hasCode(error, 'JOB_PROTOCOL')) throw error
  })
  return [{ ...own, atMs: schedule?.record.entry.createdMs ?? createdMs }]
}
