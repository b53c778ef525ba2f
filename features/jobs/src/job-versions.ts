// Which version of a workflow runs a job, in every backend. Pure.
//
// A job goes to the highest version among the workers of its queue, until one of them has stored
// something in its journal. From then on it needs that version.

import type { JobEntry } from './keeper/job-entry.ts'
import { firstVersion } from './limits.ts'

/** Undefined for a job that any version may begin. */
export function versionOf({ journal }: Pick<JobEntry, 'journal'>): number | undefined {
  if (journal === undefined || journal.version !== undefined) return journal?.version
  // The first version is not stored, so that earlier agents can read its jobs. A message takes up to two entries.
  return journal.steps > 0 || journal.length > 2 * journal.messages ? firstVersion : undefined
}

export function highestVersion(versions: Iterable<number>): number {
  return Math.max(firstVersion, ...versions)
}

/** How many of the workers of its queue can run a job. */
export function countFitting(
  job: Pick<JobEntry, 'journal'>,
  workers: readonly { readonly version: number }[],
): number {
  const version = versionOf(job)
  return workers.filter((one) => one.version === (version ?? one.version)).length
}

/** The status of a queue leaves out the first version, as earlier keepers do. */
export function shownVersion(version: number): number | undefined {
  return version > firstVersion ? version : undefined
}
