// A lock of a cluster, as its owner sees it: it is renewed until it is released, and counts as lost
// as soon as the cluster may have given it to another agent.

import type { Handover } from './handover.ts'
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

export interface ClusterWriteOptions {
  /** The revision that the key must still have. 0 stands for a key that does not exist. */
  readonly if?: number | undefined
  /** A lock of this agent. If the cluster finds it lost, nothing changes, and the call rejects with `NODE_CLUSTER`. */
  readonly lock?: ClusterLock | undefined
}

export interface LockParts {
  readonly key: string
  readonly fence: number
  readonly ttlMs: number
  readonly lease: Lease
  readonly handover: Handover | undefined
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
  const { fence, ttlMs, lease, handover, closing } = parts
  const lose = () => lease.lose()
  const forget = () => closing.removeEventListener('abort', lose)
  closing.addEventListener('abort', lose)
  lease.signal.addEventListener('abort', () => {
    forget()
    handover?.[Symbol.dispose]()
  })
  if (closing.aborted) lose()
  lease.keep(ttlMs, async () => ((await parts.renew()) ? ttlMs : 0), ttlMs / 30)
  let released: Promise<void> | undefined
  const release = async () => {
    forget()
    lease.release()
    // Another agent may hold a lost lock by now, so its state is not this agent's to hand on.
    const changed = lease.signal.aborted ? [] : ((await handover?.release()) ?? [])
    await Promise.allSettled([parts.release(), ...changed.map((copy) => copy.spread())])
  }
  const lock: ClusterLock = {
    fence,
    signal: lease.signal,
    assertHeld: () => lease.assertHeld(),
    [Symbol.asyncDispose]: () => {
      released ??= release()
      return released
    },
  }
  partsByLock.set(lock, parts)
  return lock
}
