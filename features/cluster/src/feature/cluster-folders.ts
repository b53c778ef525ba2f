// Moves the folder of a cluster. A crash leaves the old state or the new one, and never a part.

import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { renameFile, syncDirectory } from '@myelin/base/system'
import type { SavedReplica } from '@myelin/consensus'
import { type ClusterKind, keepKind, ReplicaFiles } from '@myelin/engines/replicas'
import { asideFolder, clusterFolder, nextFolder } from './names.ts'

/** Returns where the folder lies then. */
export async function setAside(home: string, why: string): Promise<string> {
  const aside = join(home, asideFolder)
  await mkdir(aside, { recursive: true, mode: 0o700 })
  const numbers = (await readdir(aside)).map((name) => Number.parseInt(name, 10) || 0)
  const path = join(aside, `${Math.max(0, ...numbers) + 1}-${why}`)
  await renameFile(join(home, clusterFolder), path)
  await syncDirectory(home)
  return path
}

export async function deleteCluster(home: string): Promise<void> {
  await rm(await setAside(home, 'deleted'), { recursive: true })
  const aside = join(home, asideFolder)
  if ((await readdir(aside)).length === 0) await rm(aside, { recursive: true })
}

/** Returns where the old folder lies. */
export async function replaceCluster(
  home: string,
  kind: ClusterKind,
  saved: SavedReplica,
): Promise<string> {
  const next = join(home, nextFolder)
  await keepKind(next, kind)
  const files = new ReplicaFiles(next)
  await files.save(saved).finally(() => files.close())
  const kept = await setAside(home, 'until-recovery')
  await finishReplacing(home)
  return kept
}

/** The new folder is complete once the old one is gone. */
export async function finishReplacing(home: string): Promise<void> {
  const [next, folder] = [join(home, nextFolder), join(home, clusterFolder)]
  if (!existsSync(next)) return
  if (existsSync(folder)) await rm(next, { recursive: true })
  else await renameFile(next, folder)
  await syncDirectory(home)
}
