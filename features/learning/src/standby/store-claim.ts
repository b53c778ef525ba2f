// Keeps a training that has standby coordinators apart from one that has none. A coordinator's store has only copies
// of the former, which may be old, and the only original of the latter, which a copy would overwrite.

import { equalBytes, type Store, utf8Encode } from '@myelin/base'
import { demand } from '../errors.ts'
import { type ReplicaParts, replicasFolder } from './replicas.ts'
import { whenDecided } from './training-cluster.ts'

/** Both have the same value, which tells this cluster from others. */
const clusterKey = 'swarm.id'
const claimPath = `${replicasFolder}/cluster`

/** Throws `LEARNING_OPTION_INVALID` if the store has a value for one of these keys that is no copy from this cluster. */
export async function claimStore(parts: ReplicaParts, keys: readonly string[]): Promise<void> {
  const { agent, cluster, clock, store } = parts
  const proposed = utf8Encode(`${agent.id} ${clock.wallMs()}`)
  await whenDecided(parts, () => cluster.put(clusterKey, proposed, { if: 0 }))
  const id = (await whenDecided(parts, () => cluster.get(clusterKey)))?.value ?? proposed
  const claim = await store.get(claimPath)
  if (claim !== undefined && equalBytes(claim, id)) return
  demand(
    !(await hasAny(store, keys)),
    'LEARNING_OPTION_INVALID',
    'the folder or store has a training that these coordinators do not share; go on with it alone, or name an empty one',
  )
  await store.put(claimPath, id)
}

/** Lets a coordinator go on alone with its copies. Throws `LEARNING_OPTION_INVALID` if they include a privacy account. */
export async function releaseStore(
  store: Store,
  { keys, hasBudget }: { readonly keys: readonly string[]; readonly hasBudget: boolean },
): Promise<void> {
  if ((await store.get(claimPath)) === undefined) return
  demand(
    !hasBudget || !(await hasAny(store, keys)),
    'LEARNING_OPTION_INVALID',
    'this training has standby coordinators, which may have spent more of its privacy budget; start it with their cluster',
  )
  await store.delete(claimPath)
}

async function hasAny(store: Store, keys: readonly string[]): Promise<boolean> {
  return (await store.list('')).some((key) => keys.includes(key))
}
