// Clusters as a feature of an agent. Every agent votes on decisions by gossip, so a proposal opens it.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isBytes, stoppable } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { claims } from '@myelin/claims/feature'
import { type Feature, type FeatureHost, forwardTo } from '@myelin/feature'
import type { ChangesOptions, ClusterChange } from '../watch/change-feed.ts'
import type { Cluster, ClusterNeeds } from './agent-cluster.ts'
import type { DoorCluster } from './attached/attached-cluster.ts'
import { ClusterListeners } from './listeners.ts'
import { asideFolder, clusterFolder, leftFile, nextFolder, restoredFolder } from './names.ts'
import type { ClusterMethods } from './protocol.ts'

const methods = [
  'change',
  'changeGrants',
  'close',
  'decisions',
  'delete',
  'get',
  'grants',
  'leave',
  'list',
  'lock',
  'move',
  'propose',
  'put',
  'recover',
  'resume',
  'start',
  'status',
  'transfer',
  'vote',
] as const

export interface AgentCluster
  extends Pick<Cluster, (typeof methods)[number] | 'isMember'>,
    Pick<ClusterListeners, 'judge' | 'watch'> {
  /** Reads each change of the values in order, or a reset (docs/reference/state.md#watching). */
  changes(options?: ChangesOptions): AsyncGenerator<ClusterChange>
}

export interface ClusterMembers {
  /** Values, locks and decisions that several agents agree on (docs/guides/state/consensus-clusters.md). */
  readonly cluster: AgentCluster
}

interface Shape {
  readonly attached: { readonly members: ClusterMembers; readonly listeners: ClusterListeners }
  readonly common: { readonly cluster: DoorCluster }
  readonly methods: ClusterMethods
  readonly core: ClusterNeeds
}

const types = () => import('../message-types.ts')
const backup = () => import('./backup.ts')
const beside = {
  opensFeature: false,
  writers: 'own lock',
  save: 'copy',
  restore: 'goes on',
} as const

export const clusters: Feature<Cluster, Record<never, never>, Shape> = {
  name: 'cluster',
  needs: [claims],
  messageTypes: [
    { name: 'cluster-proposal', load: async () => (await types()).proposalType },
    { name: 'cluster-vote', load: async () => (await types()).voteType },
  ],
  reservedTypes: ['cluster-frame'],
  stores: [
    {
      path: clusterFolder,
      writers: 'own lock',
      restore: 'catches up',
      save: async (from, to) => (await backup()).saveLog(from, to),
      findDamage: async (path) =>
        (await import('@myelin/engines/replicas')).findReplicaDamage(path),
    },
    { path: nextFolder, writers: 'own lock', save: 'never', restore: 'starts anew' },
    { path: asideFolder, ...beside },
    { path: restoredFolder, ...beside },
    { path: leftFile, ...beside, outlivesEnd: true },
  ],
  restore: async (restoring) => (await backup()).restoreCluster(restoring),
  attach: (host, slot) => {
    const listeners = new ClusterListeners()
    const calls = forwardTo(slot, methods)
    const { follow } = forwardTo(slot, ['follow'])
    let isStarting = false
    const cluster: AgentCluster = {
      ...calls,
      get isMember() {
        return slot.running?.isMember ?? (isStarting || hasFolder(host))
      },
      start: (...given) => {
        isStarting = true
        return calls.start(...given).finally(() => {
          isStarting = false
        })
      },
      // The caller may change its bytes while the feature is still loading.
      put: (key, value, options) => calls.put(key, copied(value), options),
      propose: (topic, value, options) => calls.propose(topic, copied(value), options),
      changes: (options) => {
        checkOptions('cluster.changes', options, {
          prefix: is.text,
          after: is.text,
          signal: is.signal,
        })
        return stoppable((signal) => whenOpen(follow({ ...options, signal })), options?.signal)
      },
      judge: (topic, judge) => listeners.judge(topic, judge),
      watch: (watcher) => listeners.watch(watcher),
    }
    return { members: { cluster }, listeners }
  },
  open: async (host, { listeners }) => {
    const { decide: decideByClaim } = host.use(claims).attached.members.claims
    return (await import('./agent-cluster.ts')).openCluster({ ...host, listeners, decideByClaim })
  },
  control: async () => (await import('./control.ts')).clusterControl,
  commandGroups: { cluster: 'Consensus by Raft, or Byzantine fault tolerant by PBFT' },
  commands: {
    'cluster start': async () => (await import('./commands/start.ts')).clusterStart,
    'cluster join': async () => (await import('./commands/join.ts')).clusterJoin,
    'cluster status': async () => (await import('./commands/status.ts')).clusterStatus,
    'cluster add': async () => (await import('./commands/add.ts')).clusterAdd,
    'cluster remove': async () => (await import('./commands/remove.ts')).clusterRemove,
    'cluster leave': async () => (await import('./commands/leave.ts')).clusterLeave,
    'cluster recover': async () => (await import('./commands/recover.ts')).clusterRecover,
    'cluster move': async () => (await import('./commands/move.ts')).clusterMove,
    'cluster transfer': async () => (await import('./commands/transfer.ts')).clusterTransfer,
    'cluster put': async () => (await import('./commands/put.ts')).clusterPut,
    'cluster get': async () => (await import('./commands/get.ts')).clusterGet,
    'cluster watch': async () => (await import('./commands/watch.ts')).clusterWatch,
    'cluster list': async () => (await import('./commands/list.ts')).clusterList,
    'cluster delete': async () => (await import('./commands/delete.ts')).clusterDelete,
    'cluster propose': async () => (await import('./commands/propose.ts')).clusterPropose,
    'cluster vote': async () => (await import('./commands/vote.ts')).clusterVote,
  },
}

function copied(value: Uint8Array): Uint8Array {
  return isBytes(value) ? new Uint8Array(value) : value
}

/** The reader has its place already, and gets a failure with its first read. */
function whenOpen<Item>(opening: Promise<AsyncGenerator<Item>>): AsyncGenerator<Item> {
  opening.catch(() => {})
  return (async function* () {
    yield* await opening
  })()
}

function hasFolder({ home: { path } }: Pick<FeatureHost, 'home'>): boolean {
  return path !== undefined && existsSync(join(path, clusterFolder))
}
