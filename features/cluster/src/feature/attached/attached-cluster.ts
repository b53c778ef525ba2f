// `agent.cluster` over the methods of the door. The agent is the member, and acts for all its programs.

import { checkOptions as checkBaseOptions } from '@myelin/base/options'
import type { ProgramDoor } from '@myelin/feature'
import { DoorClient, doorTimeMs, lockNumberOf, refuseMembers } from '@myelin/feature/attached'
import { checkOptions, clusterFault, foreignLock } from '../../call-errors.ts'
import type { ClusterWriteOptions } from '../../locks/cluster-lock.ts'
import type { ChangesOptions, ClusterChange } from '../../watch/change-feed.ts'
import type { Cluster } from '../agent-cluster.ts'
import {
  changesRules,
  checkedCondition,
  checkedText,
  lockRules,
  proposeRules,
} from '../cluster-input.ts'
import type { ClusterListeners } from '../listeners.ts'
import type { ClusterMethods } from '../protocol.ts'
import { takeLock } from './attached-lock.ts'
import { attachedVoting, type Voter } from './attached-voting.ts'
import { watchCluster } from './attached-watcher.ts'

type Values = 'get' | 'put' | 'delete' | 'list'
type Decisions = 'propose' | 'decisions' | 'vote'

/** The cluster of an agent, without the calls that need its owner. */
export interface DoorCluster
  extends Pick<Cluster, Values | Decisions | 'lock' | 'status'>,
    Pick<ClusterListeners, 'watch'> {
  /** Votes on the proposals of a topic with a callback. Only one program of an agent can do so for a topic. */
  judge(topic: string, callback: Voter): Disposable
  /** Reads each change of the values in order, or a reset (docs/reference/state.md#watching). */
  changes(options?: ChangesOptions): AsyncGenerator<ClusterChange>
}

const missing = {
  forOwner: {
    start: 'myelin cluster start',
    change: 'myelin cluster add',
    transfer: 'myelin cluster transfer',
    leave: 'myelin cluster leave',
    recover: 'myelin cluster recover',
    move: 'myelin cluster move',
    grants: 'myelin grants list',
    changeGrants: 'myelin grants add',
    resume: 'myelin up',
    close: 'myelin down',
  },
  replaced: {
    isMember: 'await cluster.status(), which rejects with NODE_CLUSTER at an agent in no cluster',
  },
}

export function attachedCluster(door: ProgramDoor<ClusterMethods>): DoorCluster {
  const client = new DoorClient(door, {
    refusal: (message) => clusterFault(message),
    classOf: async (code) =>
      code.startsWith('CONSENSUS_')
        ? (await import('@myelin/consensus')).ConsensusError
        : undefined,
  })
  const lockIn = ({ lock }: ClusterWriteOptions) => {
    if (lock !== undefined && lockNumberOf(door, lock) === undefined) throw foreignLock()
    return lock
  }
  const cluster: DoorCluster = {
    get: async (key, { isLocal = false } = {}) => {
      const params = { key: checkedText('key', key), isLocal: Boolean(isLocal) }
      const { value, revision } = await client.call('cluster-get', params)
      return value === undefined ? undefined : { value, revision }
    },
    put: async (key, value, options = {}) => {
      const condition = checkedCondition('cluster.put', key, options)
      return await client.callLocked('cluster-put', { ...condition, value }, lockIn(options))
    },
    delete: async (key, options = {}) => {
      const condition = checkedCondition('cluster.delete', key, options)
      return await client.callLocked('cluster-delete', condition, lockIn(options))
    },
    list: async (prefix = '') =>
      (await client.call('cluster-list', { prefix: checkedText('prefix', prefix) })).keys,
    changes: (options) => {
      checkBaseOptions('cluster.changes', options, changesRules)
      const { prefix, after, signal } = options ?? {}
      return client.changes({
        after,
        signal,
        now: async () => (await client.call('cluster-cursor', {})).cursor,
        async *read(after, signal) {
          for await (const change of client.follow('cluster-changes', { prefix, after }, signal))
            yield { ...change, value: change.value }
        },
      })
    },
    watch: (watcher) => watchCluster(client, watcher),
    lock: async (key, options = {}) => {
      checkOptions('cluster.lock', options, lockRules)
      const params = { key: checkedText('key', key), ttlMs: doorTimeMs(options.ttlMs) }
      const { catchUp } = options
      return await takeLock(client, { ...params, ...(catchUp && { catchUp }) }, options.signal)
    },
    propose: async (topic, value, options = {}) => {
      checkOptions('cluster.propose', options, proposeRules)
      const level = options.level === 'agreed' ? undefined : options.level
      const forMs = doorTimeMs(options.timeoutMs)
      return await client.call('cluster-propose', { topic, value, forMs, level })
    },
    judge: attachedVoting(client),
    decisions: async () => {
      const all = await client.collect('cluster-decisions', {})
      return new Map(all.map(({ id, ...decision }) => [id, decision]))
    },
    vote: async (id, isFor) => (await client.call('cluster-vote', { id, isFor })).isCounted,
    status: async () => {
      const status = await client.call('cluster-replica', {})
      return { ...status, leader: status.leader, matches: new Map(Object.entries(status.matches)) }
    },
  }
  return refuseMembers('cluster', cluster, missing)
}
