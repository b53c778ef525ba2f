// `cluster.watch` in an attached program. Events have no cursors, so after a restart of the agent, the
// watcher is called once for each key that exists or has existed before.

import { exceptionFields } from '@myelin/base/exceptions'
import type { StoreEvent } from '@myelin/consensus'
import type { DoorMethods } from '@myelin/feature'
import type { DoorClient } from '@myelin/feature/attached'
import type { ClusterMethods } from '../protocol.ts'

/** With this many keys more than twice those that exist, the deleted ones are forgotten. */
const deletedKeysMax = 10_000

export function watchCluster(
  client: DoorClient<ClusterMethods>,
  watcher: (event: StoreEvent) => unknown,
): Disposable {
  const known = new Set<string>()
  let hasMissed = false
  let wasOpen = false
  return client.keep('the watcher of the cluster', async (methods, signal) => {
    const events = await methods.follow('cluster-events', {}, signal)
    hasMissed = wasOpen
    wasOpen = true
    const ended = new AbortController()
    const stop = AbortSignal.any([signal, ended.signal])
    let keysMax = Number.POSITIVE_INFINITY
    const report = async (event: StoreEvent) => {
      try {
        if (!signal.aborted) await watcher(event)
      } catch (error) {
        client.door.logger.log('warn', 'cluster-watcher-failed', exceptionFields(error))
      }
    }
    const compare = async () => {
      keysMax = Number.POSITIVE_INFINITY
      const before = [...known]
      known.clear()
      const keys = await keysAt(client, methods, stop)
      if (hasMissed && keys !== undefined)
        for (const key of new Set([...before, ...keys])) void report({ kind: 'value', key })
      for (const key of keys ?? before) known.add(key)
      if (keys !== undefined) hasMissed = false
      keysMax = 2 * known.size + deletedKeysMax
    }
    const serve = async () => {
      void compare()
      for await (const event of events) {
        if (event.kind === 'value' && known.add(event.key).size > keysMax) void compare()
        void report(event)
      }
    }
    return { ended: serve().finally(() => ended.abort()) }
  })
}

/** Tries until the cluster has a quorum. The result is undefined if the signal aborts first. */
async function keysAt(
  client: DoorClient<ClusterMethods>,
  methods: DoorMethods<ClusterMethods>,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  while (!signal.aborted)
    try {
      if (!(await methods.call('cluster-member', {}, signal)).isMember) return []
      return (await methods.call('cluster-list', {}, signal)).keys
    } catch {
      await client.pause(signal)
    }
  return undefined
}
