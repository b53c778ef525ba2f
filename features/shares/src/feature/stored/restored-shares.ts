// A backup may hold rights that were withdrawn since, and commands for another machine. So the stored
// shares of a restored home are paused until its owner has looked at them.

import { shellWord } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import { readRecords, writeRecord } from './share-records.ts'

export async function pauseRestored({ folder }: Restoring): Promise<string[]> {
  const place = { store: fileStore(folder), path: undefined }
  const [paused, damaged] = [[] as string[], [] as string[]]
  for (const [title, one] of await readRecords(place)) {
    if ('problem' in one) damaged.push(title)
    if ('problem' in one || one.isPaused) continue
    await writeRecord(place, { ...one, isPaused: true })
    paused.push(title)
  }
  const home = `--home ${shellWord(folder)}`
  const removals = damaged.map(
    (title) =>
      `The stored share ${title} cannot be read; run: myelin share remove ${title} ${home}`,
  )
  const checks = paused.map(
    (title) =>
      `The stored share ${title} is paused. Check who may use it with "myelin share list", and then run: myelin share change ${title} --resume ${home}`,
  )
  return [...checks, ...removals]
}
