// What backups and restores do with the files of a cluster.

import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { systemClock } from '@myelin/base/system'
import { nodesOf, recoveredReplica, replayedStore } from '@myelin/consensus'
import {
  keepKind,
  ReplicaFiles,
  readBatchFile,
  readKind,
  restoreReplica,
} from '@myelin/engines/replicas'
import type { Restoring } from '@myelin/feature'
import { LeftClusters, leftClusterOf } from './left-clusters.ts'
import { clusterFolder } from './names.ts'

/** A running agent writes into the middle of its log, so a plain copy could have a gap. */
export async function saveLog(from: string, to: string): Promise<boolean> {
  if (!/^log-\d+$/.test(basename(from))) return false
  await writeFile(to, await readBatchFile(from), { mode: 0o600 })
  return true
}

/** The only member has given out fences that its backup lacks. Resolves to false for any other. */
async function restoreAlone(path: string): Promise<boolean> {
  const files = new ReplicaFiles(path)
  try {
    const saved = await files.load().catch(() => undefined)
    const [id, ...others] = saved === undefined ? [] : nodesOf(saved.snapshot.mark.members)
    if (saved === undefined || id === undefined || others.length > 0) return false
    if (saved.entries.some(({ content }) => content.kind === 'members')) return false
    const last = saved.entries.at(-1)?.index ?? saved.snapshot.mark.index
    const store = replayedStore(saved)
    await files.save(recoveredReplica({ id, store, last, wallMs: systemClock.wallMs() }))
    return true
  } finally {
    await files.close()
  }
}

/** A member has confirmed entries and given votes that its backup lacks. */
export async function restoreCluster({
  folder,
  isWholeCluster,
  setAside,
}: Restoring): Promise<readonly string[]> {
  const path = join(folder, clusterFolder)
  if (!existsSync(path)) return []
  const kind = await readKind(path)
  if (kind?.at !== undefined) return []
  const skipFences = async (): Promise<void> =>
    kind && (await keepKind(path, { ...kind, restoredMs: systemClock.wallMs() }))
  if (isWholeCluster) {
    await skipFences()
    return [
      'The agent counts in its cluster at once; restore all other members, too, and start the one with the latest backup first. What it decided after the backup is lost; fences leap ahead.',
    ]
  }
  if (kind?.tolerates === 'lies') {
    await new LeftClusters(folder).add(leftClusterOf(kind))
    const kept = await setAside(clusterFolder)
    return [
      `The agent is out of its cluster, because it could vote twice; the old log is in ${kept}.`,
      'The others still count it as a member. It cannot join again until they have removed it.',
      'To take it back: if the cluster has four members, first add a fifth. Run "myelin cluster remove" at more members than may lie (two, up to six members); then "myelin cluster join" with the founders here, and "myelin cluster add" at as many members.',
      'Without a fifth: let a new agent join, and run "myelin cluster add NEW --replace OLD" at as many members.',
    ]
  }
  if (await restoreAlone(path))
    return [
      'The agent was the only member of its cluster, so it counts at once. What it decided after the backup is lost; revisions and fences leap ahead. If the cluster has more members by now, remove the agent there and run "myelin cluster leave" here.',
    ]
  if (await restoreReplica(path))
    return [
      'The agent does not count in its cluster until it has caught up with a majority of the other members; start them, and check "myelin cluster status". If they are lost, too, restore all with --whole-cluster.',
    ]
  // The other voter may be restored, too.
  await skipFences()
  return [
    `The cluster had at most two voters, so the agent counts at once. If it has more by now, remove the agent there and run "myelin cluster leave --force" here before you start it.`,
  ]
}
