// What the coordinators of one training need of the cluster that they share.

import { type Clock, sleep } from '@myelin/base'

/** A value of the cluster. Its revision rises with each change. */
export interface ClusterValue {
  readonly value: Uint8Array
  readonly revision: number
}

/** What the coordinators need of the cluster that they share. `agent.cluster` has it. */
export interface TrainingCluster {
  get(key: string): Promise<ClusterValue | undefined>
  /** With `if`, stores the value only if it still has that revision; 0 if there must be none. */
  put(
    key: string,
    value: Uint8Array,
    options?: { readonly if?: number },
  ): Promise<{ readonly isDone: boolean; readonly revision: number }>
  delete(key: string): Promise<unknown>
  lock(
    key: string,
    options: { readonly ttlMs: number; readonly signal: AbortSignal },
  ): Promise<AsyncDisposable & { readonly fence: number; readonly signal: AbortSignal }>
  watch(watcher: (event: { readonly kind: string; readonly key?: string }) => void): Disposable
  status(): Promise<{ readonly members: { readonly voters: readonly string[] } }>
}

/** The pause before a coordinator repeats what the others could not answer. */
export const clusterRetryMs = 500

/** Repeats a call for as long as the cluster has no majority. */
export async function whenDecided<Value>(
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  call: () => Promise<Value>,
): Promise<Value> {
  for (;;) {
    try {
      return await call()
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'CONSENSUS_NO_QUORUM') throw error
      await sleep(clock, clusterRetryMs, signal)
    }
  }
}
