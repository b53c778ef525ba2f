// All shares and forwards of an agent in one form, whether they are stored or belong to a running command.
// Of a plan, only its target is taken, because arguments, environment, headers and output may hold secrets.

import type { AgentId } from '@myelin/identity'
import type { OpenShares } from '../open-shares.ts'
import type { ShareRule } from '../share-rule.ts'
import type { StoredShare } from '../stored/stored-report.ts'

interface Use {
  /** The number of open connections, and the peer of each one to a share. */
  readonly connections: number
  readonly users?: readonly AgentId[]
  readonly usedMs?: number | undefined
  readonly failure?: string | undefined
}

export interface ShareEntry
  extends ShareRule,
    Use,
    Pick<StoredShare, 'state' | 'problem' | 'description' | 'connectionsMax'> {
  /** `KIND/NAME`, or `forward/PORT`. For a forward, `peers` is its owner. */
  readonly title: string
  readonly target?: string | undefined
  readonly isStored: boolean
}

export async function shareEntries({ shares, stored }: OpenShares): Promise<ShareEntry[]> {
  const records = await stored.list()
  // A stored share whose folder is gone still takes connections, only to refuse them.
  const waiting = records.filter(({ state }) => state === 'waiting').map(({ share }) => share)
  const serving = runningShares(shares).filter(
    ({ title, isStored }) => !isStored || !waiting.includes(title),
  )
  const running = [...serving, ...runningForwards(shares), ...startedStages(shares)]
  const resting = records
    .filter(({ share }) => !running.some(({ title, isStored }) => isStored && title === share))
    .map(
      ({ share, peers, events: _, ...terms }): ShareEntry => ({
        ...terms,
        title: share,
        peers: peers.map(({ agent }) => agent),
        isStored: true,
        isStage: share.startsWith('stage/'),
        connections: 0,
      }),
    )
  return [...running, ...resting].sort((one, other) => one.title.localeCompare(other.title, 'en'))
}

export function isForward({ title }: ShareEntry): boolean {
  return title.startsWith('forward/')
}

function runningShares(shares: OpenShares['shares']): ShareEntry[] {
  return shares.running().map((share) => {
    const { kind, name, target, description, connectionsMax, peers, roles, failure, usedMs } = share
    const users = [...share.connections.values()].map(({ peer }) => peer)
    return {
      title: `${kind}/${name}`,
      state: 'running',
      isStored: share.isStored === true,
      target,
      description,
      connectionsMax,
      peers,
      roles,
      connections: users.length,
      users,
      failure,
      usedMs,
    }
  })
}

function startedStages({ stages }: OpenShares['shares']): ShareEntry[] {
  return stages.list().map(({ title, target, peers, roles, isStored, run }) => {
    const { state, problem } = run
    return { title, target, peers, roles, isStored, state, problem, isStage: true, connections: 0 }
  })
}

function runningForwards({ forwards }: OpenShares['shares']): ShareEntry[] {
  return forwards.list().map(({ owner, name, links, ...rest }) => ({
    ...rest,
    state: 'running',
    target: name,
    peers: [owner],
    roles: [],
    connections: links.size,
  }))
}
