// A lock of a cluster, as its owner sees it: it is renewed until it is released, and counts as lost
// as soon as the cluster may have given it to another agent.

import type { Lease } from './lease.ts'

/** A lock that this agent holds until it is disposed, or until the agent is cut off for `ttlMs`. */
export interface ClusterLock extends AsyncDisposable {
  /**
   * Rises each time that the lock changes hands. Pass it on to what the lock protects, and let that
   * refuse lower numbers. Writes to the cluster and to vaults take the lock itself, as `{ lock }`.
   */
  readonly fence: number
  /**
   * Aborts when the lock may belong to another agent, and when this agent closes. After a suspend,
   * that takes up to a second.
   */
  readonly signal: AbortSignal
  /** Checks the clocks at this moment. Throws `NODE_CLUSTER` if the lock may be lost, or was released. */
  assertHeld(): void
}

export interface LockParts {
  readonly key: string
  readonly fence: number
  readonly ttlMs: number
  readonly lease: Lease
  /** Aborts when the agent closes. Nothing renews the lock from then on. */
  readonly closing: AbortSignal
  /** Resolves to whether the lock still belongs to this agent. Rejects if the cluster cannot tell. */
  renew(): Promise<boolean>
  release(): Promise<unknown>
}

const partsByLock = new WeakMap<ClusterLock, LockParts>()

/** Undefined for anything but a lock of an agent in this process. */
export function partsOf(lock: ClusterLock): LockParts | undefined {
  return partsByLock.get(lock)
}

export function keepLock(parts: LockParts): ClusterLock {
  const { fence, ttlMs, lease, closing } = parts
  const lose = () => lease.lose()
  const forget = () => closing.removeEventListener('abort', lose)
  closing.addEventListener('abort', lose)
  lease.signal.addEventListener('abort', forget)
  if (closing.aborted) lose()
  lease.keep(ttlMs, async () => ((await parts.renew()) ? ttlMs : 0), ttlMs / 30)
  const lock: ClusterLock = {
    fence,
    signal: lease.signal,
    assertHeld: () => lease.assertHeld(),
    [Symbol.asyncDispose]: async () => {
      forget()
      lease.release()
      await parts.release().catch(() => {})
    },
  }
  partsByLock.set(lock, parts)
  return lock
}
