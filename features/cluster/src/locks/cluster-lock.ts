// A lock of a cluster, as its owner sees it: it is renewed until it is released, and counts as lost
// as soon as the cluster may have given it to another agent.

import { type Clock, sleep } from '@myelin/base'
import { NodeError } from '@myelin/feature'

/** A lock that this agent holds until it is disposed, or until the agent is cut off for `ttlMs`. */
export interface ClusterLock extends AsyncDisposable {
  /**
   * Rises each time that the lock changes hands. Pass it on to what the lock protects, and let that
   * refuse lower numbers.
   */
  readonly fence: number
  /** Aborts when the lock may belong to another agent, and when this agent closes. */
  readonly signal: AbortSignal
}

export interface LockParts {
  readonly key: string
  readonly fence: number
  readonly ttlMs: number
  /** When the cluster was asked for the lock, by the monotonic clock. Its time began then or later. */
  readonly askedMs: number
  readonly clock: Clock
  /** Aborts when the agent closes. Nothing renews the lock from then on. */
  readonly closing: AbortSignal
  /** Resolves to whether the lock still belongs to this agent. Rejects if the cluster cannot tell. */
  renew(): Promise<boolean>
  release(): Promise<unknown>
}

/** When each lock ends unless it is renewed, by the monotonic clock. */
const leases = new WeakMap<ClusterLock, Lease>()

interface Lease {
  endMs: number
}

/** How long a lock is certain to last without a further renewal, in ms. */
export function remainingMs(lock: ClusterLock, clock: Clock): number {
  const endMs = lock.signal.aborted ? undefined : leases.get(lock)?.endMs
  return endMs === undefined ? 0 : Math.max(0, Math.floor(endMs - clock.monotonicMs()))
}

export function keepLock(parts: LockParts): ClusterLock {
  const lease = { endMs: parts.askedMs + parts.ttlMs }
  const lost = new AbortController()
  const released = new AbortController()
  void keep(parts, lease, AbortSignal.any([released.signal, parts.closing])).then((isLost) => {
    if (isLost || !released.signal.aborted)
      lost.abort(new NodeError('NODE_CLUSTER', `the lock "${parts.key}" is lost`))
  })
  const lock = {
    fence: parts.fence,
    signal: lost.signal,
    [Symbol.asyncDispose]: async () => {
      released.abort()
      await parts.release().catch(() => {})
    },
  }
  leases.set(lock, lease)
  return lock
}

/** Resolves to true when the lock is lost, and to false when it is no longer wanted. */
async function keep(
  { ttlMs, clock, renew }: LockParts,
  lease: Lease,
  released: AbortSignal,
): Promise<boolean> {
  while (!released.aborted) {
    const { endMs } = lease
    // Little is left if the cluster took long to answer.
    const leftMs = Math.max(0, endMs - clock.monotonicMs())
    await sleep(clock, Math.max(leftMs / 3, ttlMs / 30), released).catch(() => {})
    const triedMs = clock.monotonicMs()
    if (released.aborted) break
    if (triedMs >= endMs) return true
    // The answer may take longer than the lock lasts.
    const answered = new AbortController()
    const ended = sleep(clock, endMs - triedMs, AbortSignal.any([released, answered.signal]))
    const isKept = await Promise.race([
      renew().catch(() => undefined),
      ended.then(
        () => false,
        () => undefined,
      ),
    ])
    answered.abort()
    if (isKept === true) lease.endMs = triedMs + ttlMs
    else if (isKept === false) return !released.aborted
  }
  return false
}
