// The implementation of the control methods for clusters.

import type { StoredDecision } from '@myelin/consensus'
import { type FeatureCall, type MethodCalls, withOpen } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import { type AgentId, readAgentId } from '@myelin/identity'
import { clusterFault } from '../call-errors.ts'
import { allMembers } from '../cluster-members.ts'
import type { Cluster } from './agent-cluster.ts'
import { describeDecision } from './decision-summary.ts'
import { doorCalls } from './door-calls.ts'
import type { ClusterListeners } from './listeners.ts'
import {
  type ClusterMethods,
  type ControlCluster,
  type ControlDecision,
  clusterMethods,
} from './protocol.ts'

type Call = FeatureCall<
  Cluster,
  Record<never, never>,
  { readonly attached: { readonly listeners: ClusterListeners } }
>
type OpenCall = Call & { readonly running: Cluster }

const calls: MethodCalls<ClusterMethods, OpenCall> = {
  ...doorCalls,
  'cluster-start': async ({ members = [], isNew, from, ...options }, call) => {
    // A founder may have left, or be lost to a thief, so a joining agent need not trust it.
    const mayHaveLeft = isNew === false && options.tolerates === 'lies'
    const others = members.map((name) => {
      const id = mayHaveLeft ? readAgentId(name) : undefined
      return id?.ok ? id.value : call.peers.member(name)
    })
    const founders = isNew ? [...new Set([call.host.fabric.id, ...others])] : others
    await call.running.start(founders, {
      ...options,
      from: from?.map((name) => call.peers.member(name)),
    })
    return {}
  },
  'cluster-status': async (_params, call) => await describe(call),
  'cluster-add': async ({ agent: name, isLearner = false, replace }, call) => {
    const node = call.peers.member(name)
    const { voters, learners } = (await call.running.status()).members
    const leaving = replace === undefined ? [] : [await memberOf(call, replace)]
    if (leaving.includes(node))
      throw clusterFault('an agent cannot replace itself; one that has lost its log needs new keys')
    await call.running.change([
      { kind: isLearner ? 'learner' : 'voter', node },
      ...leaving.map((old) => ({ kind: 'remove', node: old }) as const),
    ])
    return {
      agent: node,
      wasMember: replace === undefined && (isLearner ? learners : voters).includes(node),
    }
  },
  'cluster-remove': async ({ agent: name }, call) => {
    const members = allMembers(await call.running.status())
    const node = await memberOf(call, name)
    const wasMember = members.includes(node)
    await call.running.change([{ kind: 'remove', node }])
    return { agent: node, wasMember }
  },
  'cluster-leave': async (options, { running, host }) => ({
    ...(await running.leave(options)),
    agent: host.fabric.id,
  }),
  'cluster-recover': async (options, { running, host }) => ({
    ...(await running.recover(options)),
    agent: host.fabric.id,
  }),
  'cluster-move': async ({ at }, { running }) => {
    await running.move(at)
    return { at: (await running.status()).at ?? '' }
  },
  'cluster-transfer': async ({ agent: name }, call) => {
    const node = call.peers.member(name)
    await call.running.transfer(node)
    return { agent: node }
  },
  'cluster-grants': async ({ name, agent }, { running }) => await running.grants(name, agent),
  'cluster-grant': async ({ name, action, agent: written = '', capabilities }, call) => {
    // An agent that is to get a certificate need not be known here.
    const id = readAgentId(written)
    const agent =
      action === 'create' ? call.host.fabric.id : id?.ok ? id.value : call.peers.member(written)
    await call.running.changeGrants(name, { action, agent, capabilities: capabilities ?? -1 })
    return { agent }
  },
  'cluster-vote': async ({ id, isFor }, call) => ({
    isCounted: await call.running.vote(id, isFor),
  }),
}

export const clusterControl = controlOf<typeof clusterMethods, Call>(
  clusterMethods,
  withOpen<ClusterMethods, Cluster, Call>(calls),
)

/** An agent that is to be removed need not be trusted, nor be a member still. */
async function memberOf(call: OpenCall, written: string): Promise<AgentId> {
  const members = allMembers(await call.running.status())
  const known = members.find((id) => id === written) ?? call.peers.any(written)
  return known ?? call.peers.member(written)
}

async function describe(call: OpenCall): Promise<ControlCluster> {
  const decisions = openDecisions(call, await call.running.decisions())
  if (!call.running.isMember && decisions.length > 0) return { ...outside, members: [], decisions }
  const status = await call.running.status()
  const { role, term, leader, members, committed, applied, matches, tolerates, at } = status
  const { isRecovering, checksAuthors, unreachable, liars = [], isRemoved, supersededBy } = status
  return {
    ...(status.id !== undefined && { id: status.id }),
    ...(at !== undefined && { at }),
    tolerates,
    role,
    term,
    committed,
    applied,
    isRecovering,
    ...(checksAuthors !== undefined && { checksAuthors }),
    ...(isRemoved === true && { isRemoved }),
    ...(supersededBy !== undefined && { supersededBy }),
    members: allMembers(status).map((id) => {
      const match = matches.get(id)
      return {
        agent: id,
        name: id === call.host.fabric.id ? call.host.fabric.name : call.peers.nameOf(id),
        isLeader: id === leader,
        isVoter: members.voters.includes(id),
        ...(unreachable !== undefined && { isReachable: !unreachable.includes(id) }),
        ...(status.foreign?.includes(id) === true && { isForeign: true }),
        ...(liars.includes(id) && { hasLied: true }),
        ...(match !== undefined && { lag: Math.max(0, committed - match) }),
      }
    }),
    decisions,
  }
}

/** An agent in no cluster can vote on proposals by gossip. */
const outside = {
  tolerates: 'crashes',
  role: 'none',
  term: 0,
  committed: 0,
  applied: 0,
  isRecovering: false,
} as const

function openDecisions(
  call: OpenCall,
  decisions: ReadonlyMap<string, StoredDecision>,
): ControlDecision[] {
  return [...decisions]
    .filter(([, { outcome, votes }]) => outcome === 'open' && !(call.host.fabric.id in votes))
    .map(([id, decision]) => describeDecision(id, decision))
}
