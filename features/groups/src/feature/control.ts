// The implementation of the control methods for groups.

import { base64urlDecode, base64urlEncode } from '@myelin/base'
import { timeoutSignal } from '@myelin/base/system'
import { type FeatureCall, type MethodCalls, withOpen } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import { GroupError } from '../errors.ts'
import { type Group, internals } from '../group.ts'
import type { Ballot } from '../votes/ballots.ts'
import type { RunningGroups } from './agent-groups.ts'
import { doorCalls, given } from './door-calls.ts'
import {
  type ControlBallot,
  type ControlGroup,
  type GroupMethods,
  groupMethods,
} from './protocol.ts'

type Call = FeatureCall<RunningGroups>

const calls: MethodCalls<GroupMethods, Call & { readonly running: RunningGroups }> = {
  ...doorCalls,
  'group-create': async ({ name, ...options }, call) =>
    describe(await call.running.create(name, given(options)), call),
  'group-list': async (_params, call) => ({
    groups: (await call.running.list()).map((group) => describe(group, call)),
    invitations: (await call.running.invitations()).map((invitation) => {
      const { group, name, from, members, expiresMs, text } = invitation
      return { group, name, from, members, expiresMs, text }
    }),
  }),
  'group-invite': async ({ group, agent: to, ...options }, call) => {
    const guest = await call.peers.find(to, { mayBeAway: true })
    await (await call.running.open(group)).invite(guest, options)
    return { agent: guest }
  },
  'group-withdraw': async ({ group, agent: named, isExact }, call) => {
    const agent = isExact ? (named as AgentId) : call.peers.target(named)
    await (await call.running.open(group)).withdraw(agent)
    return { agent }
  },
  'group-accept': async ({ group, timeoutMs, from }, call) => {
    const limit = timeoutSignal(timeoutMs ?? call.timeoutMs)
    const joined = await call.running.join(group, {
      from,
      signal: AbortSignal.any([call.signal, limit]),
    })
    return describe(joined, call)
  },
  'group-decline': async ({ group }, call) => {
    await call.running.decline(group)
    return {}
  },
  'group-send': async ({ group: name, type, payload }, call) => {
    const group = await call.running.open(name)
    const id = await group.send(type, base64urlDecode(payload) ?? new Uint8Array(0))
    return { id, members: group.members.length }
  },
  'group-next': async ({ group: name, timeoutMs }, call) => {
    const group = await call.running.open(name)
    const limit = AbortSignal.any([call.signal, timeoutSignal(timeoutMs)])
    using reader = group[internals].inbox.soleReader()
    const taken = await reader.next({ signal: limit }).catch((error: unknown) => {
      if (!limit.aborted) throw error
    })
    if (!taken) return {}
    // The store repeats a deletion that has failed.
    await taken.ack().catch(() => {})
    const { id, from, type, sentMs, payload } = taken
    return { message: { id, from, type, sentMs, payload: base64urlEncode(payload) } }
  },
  'group-remove': async ({ group, agent: named, isExact }, call) => {
    const opened = await call.running.open(group)
    const gone = isExact ? (named as AgentId) : memberNamed(named, opened, call)
    await opened.remove(gone)
    return { agent: gone }
  },
  'group-promote': async ({ group, agent: named }, call) => {
    const { id, successor } = call.running.get(group)
    const opened = call.running.get(successor ?? id)
    const agent = memberNamed(named, opened, call)
    if (!opened.members.some((member) => member.agent === agent))
      throw new GroupError('GROUP_UNKNOWN', `${agent} is not a member of this group`, {
        kind: 'usage',
      })
    await opened.amend({ admins: [...opened.charter.admins, agent] })
    return { agent }
  },
  'group-elect': async ({ group, agent: named, isExact }, call) => {
    const opened = await call.running.open(group)
    return await opened.elect(isExact ? (named as AgentId) : memberNamed(named, opened, call))
  },
  'group-leave': async ({ group, isExact }, call) => {
    const opened = await call.running.open(group)
    const { size } = opened[internals].generations.members
    if (isExact || (opened.isMember && size > 1)) await opened.leave()
    else await call.running.forget(group)
    return {}
  },
  'group-propose': async ({ group, question, choices, forMs }, call) =>
    describeBallot(
      await (await call.running.open(group)).ballots.propose(question, { choices, forMs }),
    ),
  'group-vote': async ({ group, proposal, choice }, call) => {
    const { ballots } = await call.running.open(group)
    await ballots.vote(proposal, choice)
    return describeBallot(ballots.get(proposal) as Ballot)
  },
  'group-votes': async ({ group }, call) => ({
    ballots: (await call.running.open(group)).ballots.list().map(describeBallot),
  }),
}

export const groupControl = controlOf<typeof groupMethods, Call>(
  groupMethods,
  withOpen<GroupMethods, RunningGroups, Call>(calls),
)

/** A member need not be in the trust store, and may be this agent. */
function memberNamed(named: string, group: Group, call: Call): AgentId {
  const { id, name } = call.host.fabric
  const member = [...group[internals].generations.members].find((agent) => agent === named)
  return member ?? (named === name ? id : call.peers.target(named))
}

function describe(group: Group, call: Call): ControlGroup {
  const { id, name, suite, epoch, isMember, isAdmin, unread, unconfirmed, gaps, charter } = group
  const members = group.members.map((member) => ({
    agent: member.agent,
    name: nameOf(member.agent, call),
    isAdmin: charter.admins.includes(member.agent),
  }))
  const messages = {
    unread,
    unconfirmed,
    gaps,
    ...(group.successor && { successor: group.successor }),
  }
  return { id, name, suite, epoch: Number(epoch), isMember, isAdmin, ...messages, members }
}

function nameOf(id: AgentId, call: Call): string {
  return id === call.host.fabric.id ? call.host.fabric.name : call.peers.nameOf(id)
}

function describeBallot({ proposal, outcome, isDecided }: Ballot): ControlBallot {
  const { id, by, question, choices, deadlineMs } = proposal
  return { id, by, question, choices, deadlineMs, isDecided, ...outcome }
}
