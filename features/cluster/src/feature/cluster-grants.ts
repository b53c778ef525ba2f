// Lists of grants in a cluster that tolerates lies. The rules are those of the store; this checks the
// input, and says why a change was refused.

import { type Clock, sleep } from '@myelin/base'
import { type GrantChange, isGrantName } from '@myelin/consensus'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { clusterFault, refusal } from '../call-errors.ts'
import type { AgreedGrants } from '../cluster-options.ts'
import type { ClusterStore } from '../cluster-store.ts'
import { versionRetriesMax, versionRetryMs } from '../limits.ts'

export async function readGrants(
  store: ClusterStore,
  name: string,
  only?: string,
): Promise<AgreedGrants> {
  const list = await listsOf(store, name)(name)
  if (list === undefined) throw noList(name)
  const rows = [...list.masks].filter(([agent]) => only === undefined || agent === only)
  const grants = rows.map(([agent, capabilities]) => ({ agent, capabilities }))
  const { owner } = list
  const { id } = await store.status()
  if (id === undefined) throw clusterFault('this member does not know its cluster yet; try again')
  return { cluster: id, owner, grants }
}

export async function changeGrants(
  { store, clock, id }: { store: ClusterStore; clock: Clock; id: AgentId },
  name: string,
  given: GrantChange,
): Promise<void> {
  listsOf(store, name)
  const change = checkedChange(given)
  if (change.action === 'hand-over' && !(await store.voters()).includes(change.agent))
    throw clusterFault('only a member can change grants; hand them over to one')
  for (let round = 0; round < versionRetriesMax; round += 1) {
    const { isDone, owner } = await store.do({ op: 'grants', name, ...change })
    // Until enough members have shown that they know grants, the command only tells the time.
    if (owner === undefined) await sleep(clock, versionRetryMs)
    else if (isDone) return
    else if (owner === '') throw noList(name)
    else if (change.action !== 'create')
      throw clusterFault(`not_owner: only ${owner} may change the grants ${name}`)
    else {
      const whose = owner === id ? 'this agent' : owner
      throw clusterFault(`the grants ${name} exist, and ${whose} owns them; choose another name`)
    }
  }
  throw clusterFault('too few members have a version that knows grants; upgrade and start them')
}

function listsOf({ grants, level }: ClusterStore, name: string) {
  if (!isGrantName(name)) throw refusal('name', 'use up to 64 letters, digits, "_", "." and "-"')
  if (level === 'pbft' && grants !== undefined) return grants
  throw clusterFault(
    'grants need to know who sends a command; found a cluster with --tolerates byzantine',
  )
}

function checkedChange(change: GrantChange): GrantChange {
  const actions = ['create', 'grant', 'withdraw', 'hand-over']
  if (!actions.includes(change.action)) throw refusal('action', `pass one of ${actions.join(', ')}`)
  if (change.action === 'create') return { action: 'create' }
  const { action, agent } = change
  if (typeof agent !== 'string' || !parseAgentId(agent).ok) throw refusal('agent', 'pass its id')
  if (action === 'hand-over') return { action, agent }
  const { capabilities } = change
  if (capabilities >>> 0 !== capabilities) throw refusal('capabilities', 'pass a mask of 32 bits')
  return { action, agent, capabilities }
}

function noList(name: string) {
  return clusterFault(`the cluster has no grants called ${name}; run: myelin grants create ${name}`)
}
