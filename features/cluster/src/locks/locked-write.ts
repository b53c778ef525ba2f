// A write that the store makes only while a lock has its fence.

import { type Clock, sleep } from '@myelin/base'
import type { StoreRequest, StoreResult } from '@myelin/consensus'
import { clusterFault, foreignLock } from '../call-errors.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { versionRetriesMax, versionRetryMs } from '../limits.ts'
import { type ClusterLock, partsOf } from './cluster-lock.ts'

export interface LockedWrite {
  readonly request: Extract<StoreRequest, { readonly op: 'put' | 'delete' }>
  readonly lock: ClusterLock
}

/** `closing` is the signal of the agent that writes. Throws `NODE_CLUSTER` if nothing was written for the lock's sake. */
export async function writeLocked(
  store: ClusterStore,
  { request, lock }: LockedWrite,
  { clock, closing }: { readonly clock: Clock; readonly closing: AbortSignal },
): Promise<StoreResult> {
  const parts = partsOf(lock)
  if (parts?.closing !== closing) throw foreignLock()
  const { key, fence, lease } = parts
  for (let round = 0; round < versionRetriesMax; round += 1) {
    lease.assertHeld()
    const { lockState, ...result } = await store.do({ ...request, lock: { key, fence } })
    if (result.isDone || lockState === 'held') return result
    if (lockState === 'lost') {
      lease.lose()
      lease.assertHeld()
    }
    await sleep(clock, versionRetryMs)
  }
  const fix =
    store.level === 'pbft'
      ? 'upgrade all members, and start each once while the cluster runs'
      : 'upgrade its leader, or let an upgraded member lead with "myelin cluster transfer"'
  throw clusterFault(`nothing was written, because the cluster cannot check a lock; ${fix}`)
}
