// Opens the store of a cluster: the one that its folder names, or else a new one. The protocols are
// loaded only now.

import type { SavedReplica } from '@myelin/consensus'
import { type ClusterKind, keepKind, readKind } from '@myelin/engines/replicas'
import type { ClusterStore } from '../cluster-store.ts'
import type { ReplicatedStoreParts } from './replicated-store.ts'

/** `saved` is what a cluster in memory begins with. */
export async function openStore(
  parts: ReplicatedStoreParts,
  wanted: ClusterKind,
  saved?: SavedReplica,
): Promise<ClusterStore> {
  const { folder } = parts
  const kept = folder === undefined ? undefined : await readKind(folder)
  const kind = kept ?? wanted
  const isToKeep = folder !== undefined && kept === undefined
  if (kind.at === undefined) {
    if (isToKeep) await keepKind(folder, kind)
    return await (await import('./replicated-store.ts')).openReplicatedStore(parts, kind, saved)
  }
  const { openExternalStore } = await import('./external-store.ts')
  await using undo = new AsyncDisposableStack()
  const store = undo.use(await openExternalStore(parts, kind, kept === undefined))
  if (isToKeep) await keepKind(folder, store.outside?.kind ?? kind)
  undo.move()
  return store
}
