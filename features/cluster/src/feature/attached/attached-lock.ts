// A lock that the agent holds for an attached program. The program counts it as lost when its channel
// ends, and also when its lease runs out, since an agent that hangs neither renews it nor says so.

import { sleep, withDeadline } from '@myelin/base'
import { type DoorMethods, NodeError } from '@myelin/feature'
import type { DoorClient } from '@myelin/feature/attached'
import type { ClusterLock } from '../../locks/cluster-lock.ts'
import type { ClusterMethods } from '../protocol.ts'

/** The shortest pause between two questions about a lease. */
const pauseMsMin = 5

/** `signal` ends only the wait. */
export async function takeLock(
  client: DoorClient<ClusterMethods>,
  params: ClusterMethods['door/cluster-lock']['params'],
  signal: AbortSignal | undefined,
): Promise<ClusterLock> {
  signal?.throwIfAborted()
  const { clock, closeSignal } = client.door
  const [channel, lost] = [new AbortController(), new AbortController()]
  let isReleased = false
  const lose = () => {
    if (!isReleased) lost.abort(new NodeError('NODE_CLUSTER', `the lock "${params.key}" is lost`))
    // Handlers that `close` waits for may still work under the lock. It ends with the connection.
    if (!closeSignal.aborted) channel.abort()
  }
  const giveUp = () => channel.abort(signal?.reason)
  signal?.addEventListener('abort', giveUp)
  const take = async (methods: DoorMethods<ClusterMethods>): Promise<ClusterLock> => {
    const opened = await methods.follow('door/cluster-lock', params, channel.signal)
    const values = opened[Symbol.asyncIterator]()
    const { lock, fence } = (await values.next()).value
    values.next().then(lose, lose)
    const askEnd = async () => {
      const askedMs = clock.monotonicMs()
      return (
        askedMs + (await methods.call('door/cluster-lease', { lock }, channel.signal)).remainingMs
      )
    }
    const watch = async (firstEndMs: number) => {
      const stop = AbortSignal.any([channel.signal, closeSignal])
      for (let endMs = firstEndMs; endMs > clock.monotonicMs(); ) {
        const timeoutMs = endMs - clock.monotonicMs()
        const next = sleep(clock, Math.max(pauseMsMin, timeoutMs / 3), stop).then(askEnd)
        endMs = await withDeadline(next, { clock, timeoutMs, what: 'the lease' })
      }
    }
    watch(await askEnd()).then(lose, lose)
    const release = async () => {
      isReleased = true
      // The lock is released behind the writes that were made under it.
      if (!channel.signal.aborted)
        await client.send(() => methods.call('door/cluster-unlock', { lock })).catch(() => {})
      channel.abort()
    }
    return { fence, signal: lost.signal, [Symbol.asyncDispose]: release }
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
