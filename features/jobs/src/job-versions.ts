// Which version of a workflow runs a job, in every backend. Pure.
//
// A job goes to the highest version among the workers of its queue, until one of them has stored
// something in its journal. From then on it needs that version.

import { firstVersion } from './limits.ts'

interface Versioned {
  readonly journal:
    | {
        readonly version?: number
        readonly length: number
        readonly steps: number
        readonly messages: number
        readonly children: readonly unknown[]
      }
    | undefined
}

/** Undefined for a job that any version may begin. */
export function versionOf({ journal }: Versioned): number | undefined {
  if (journal === undefined || journal.version !== undefined) return journal?.version
  // The first version is not stored, so that earlier agents can read its jobs. A message takes two entries,
  // or one if an earlier agent has stored it.
  const { steps, length, messages, children } = journal
  const hasBegun = steps > 0 || length > (children.length > 0 ? messages : 2 * messages)
  return hasBegun ? firstVersion : undefined
}

export function highestVersion(versions: Iterable<number>): number {
  return Math.max(firstVersion, ...versions)
}

/** How many of the workers of its queue can run a job. */
export function countFitting(
  job: Versioned,
  workers: readonly { readonly version: number }[],
): number {
  const version = versionOf(job)
  return workers.filter((one) => one.version === (version ?? one.version)).length
}

/** The status of a queue leaves out the first version, as earlier keepers do. */
export function shownVersion(version: number): number | undefined {
  return version > firstVersion ? version : undefined
}
