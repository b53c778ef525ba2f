// A backup may hold rights that were withdrawn since, and commands for another machine. So the stored
// shares of a restored home are paused until its owner has looked at them.

import { fileStore } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import {
  deleteRecord,
  type Found,
  readRecords,
  type ShareRecord,
  writeRecord,
} from './share-records.ts'

export async function pauseRestored({ folder, original }: Restoring): Promise<string[]> {
  const placeOf = (path: string) => ({ store: fileStore(path), path: undefined })
  const place = placeOf(folder)
  const later = original === undefined ? undefined : await readRecords(placeOf(original))
  const steps: string[] = []
  for (const [title, one] of await readRecords(place)) {
    if (later?.has(title) === false) await deleteRecord(place, title)
    else if ('problem' in one)
      steps.push(
        `Remove the stored share ${title}, which cannot be read: myelin share remove ${title}`,
      )
    else {
      await writeRecord(place, { ...narrowed(one, later?.get(title)), isPaused: true })
      if (!one.isPaused)
        steps.push(
          `Check with "myelin share list" who may use the paused share ${title}, and resume it: myelin share change ${title} --resume`,
        )
    }
  }
  return steps
}

/** Without the peers and roles that the original home has dropped since. */
function narrowed(saved: ShareRecord, later: Found | undefined): ShareRecord {
  if (later === undefined || 'problem' in later || saved.method === 'share-forward') return saved
  const kept = (list: 'peers' | 'roles') =>
    (saved.terms[list] ?? []).filter((one) => later.terms[list]?.includes(one))
  return { ...saved, terms: { ...saved.terms, peers: kept('peers'), roles: kept('roles') } }
}
