// `cluster.judge` in an attached program. Each topic has one channel, which comes back after a restart.

import { exceptionFields } from '@myelin/base/exceptions'
import type { DoorMethods } from '@myelin/feature'
import type { DoorClient } from '@myelin/feature/attached'
import type { AgentId } from '@myelin/identity'
import type { ClusterMethods, DoorProposal } from '../protocol.ts'

/** Says whether the agent votes for a proposal. */
export type Voter = (value: Uint8Array, from: AgentId) => boolean | Promise<boolean>

export function attachedVoting(
  client: DoorClient<ClusterMethods>,
): (topic: string, callback: Voter) => Disposable {
  const callbacks = new Map<string, Voter>()
  const channels = new Map<string, Disposable>()
  const answer = async (methods: DoorMethods<ClusterMethods>, topic: string, one: DoorProposal) => {
    let isFor: boolean | undefined
    try {
      const callback = callbacks.get(topic)
      if (callback !== undefined) isFor = (await callback(one.value, one.by)) === true
    } catch (error) {
      client.door.logger.log('error', 'cluster-judge-failed', exceptionFields(error))
    }
    // The agent logs a vote that is missing.
    await methods.call('cluster-verdict', { proposal: one.proposal, isFor }).catch(() => {})
  }
  const open = (topic: string) =>
    client.keep(`the voting on "${topic}"`, async (methods, signal) => {
      const proposals = await methods.follow('cluster-judge', { topic }, signal)
      const serve = async () => {
        for await (const proposal of proposals) void answer(methods, topic, proposal)
      }
      return { ended: serve() }
    })
  return (topic, callback) => {
    callbacks.set(topic, callback)
    if (!channels.has(topic)) {
      const channel = open(topic)
      channels.set(topic, channel)
      // If another program has the topic, the rejection stays unhandled, because this call has returned.
      void channel.ready.catch((error: unknown) => {
        if (channels.get(topic) === channel) channels.delete(topic)
        throw error
      })
    }
    const remove = () => {
      callbacks.delete(topic)
      channels.get(topic)?.[Symbol.dispose]()
      channels.delete(topic)
    }
    return { [Symbol.dispose]: remove }
  }
}
