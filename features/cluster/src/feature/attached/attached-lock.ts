// A lock that the agent holds for an attached program. The program counts it as lost when its channel
// ends, and also when its lease runs out, since an agent that hangs neither renews it nor says so.

import type { DoorMethods } from '@myelin/feature'
import { type DoorClient, noteLockNumber } from '@myelin/feature/attached'
import type { ClusterLock } from '../../locks/cluster-lock.ts'
import { Lease } from '../../locks/lease.ts'
import type { ClusterMethods } from '../protocol.ts'

/** The shortest pause between two questions about a lease. */
const pauseMsMin = 5

/** `signal` ends only the wait. */
export async function takeLock(
  client: DoorClient<ClusterMethods>,
  params: ClusterMethods['cluster-lock']['params'],
  signal: AbortSignal | undefined,
): Promise<ClusterLock> {
  signal?.throwIfAborted()
  const { clock, closeSignal } = client.door
  const channel = new AbortController()
  const giveUp = () => channel.abort(signal?.reason)
  signal?.addEventListener('abort', giveUp)
  const take = async (methods: DoorMethods<ClusterMethods>): Promise<ClusterLock> => {
    const opened = await methods.follow('cluster-lock', params, channel.signal)
    const values = opened[Symbol.asyncIterator]()
    const { lock, fence } = (await values.next()).value
    const lease = new Lease(params.key, clock)
    const lose = () => lease.lose()
    closeSignal.addEventListener('abort', lose, { signal: channel.signal })
    // Handlers that `close` waits for may still work under the lock. It ends with the connection.
    lease.signal.addEventListener('abort', () => void (closeSignal.aborted || channel.abort()))
    if (closeSignal.aborted) lose()
    values.next().then(lose, lose)
    const ask = async () =>
      (await methods.call('cluster-lease', { lock }, channel.signal)).remainingMs
    lease.keep(await ask(), () => ask().catch(() => 0), pauseMsMin)
    const release = async () => {
      lease.release()
      // The lock is released behind the writes that were made under it.
      if (!channel.signal.aborted)
        await client.send(() => methods.call('cluster-unlock', { lock })).catch(() => {})
      channel.abort()
    }
    const assertHeld = () => lease.assertHeld()
    const held = { fence, signal: lease.signal, assertHeld, [Symbol.asyncDispose]: release }
    noteLockNumber(client.door, held, lock)
    return held
  }
  try {
    return await client.send(take, signal)
  } catch (error) {
    channel.abort()
    throw error
  } finally {
    signal?.removeEventListener('abort', giveUp)
  }
}
