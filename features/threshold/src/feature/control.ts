// The control methods of a member: those for the authority in its founder's folder, and those for operators.

import type { Charter, MemberChange, MemberMethods, MemberRefusal } from '@myelin/authority/members'
import {
  type FeatureCall,
  type FeatureControl,
  type MethodCalls,
  peerFault,
  withOpen,
} from '@myelin/feature'
import { checks } from '@myelin/wire'
import { groundsChecks } from '../calls.ts'
import type { WantedMembers } from '../change-leader.ts'
import { agentId, base64, hash, label, within } from '../forms.ts'
import { newsOf } from '../judge.ts'
import type { Approval } from '../ledger.ts'
import { membersMax, requestBytesMax } from '../limits.ts'
import type { Member } from '../member.ts'
import { insist, Refusal } from '../refusal.ts'
import { describe, hasExpired, readRequest } from '../requests.ts'
import type { Membership } from './open.ts'

export interface ShownRequest {
  readonly id: string
  readonly kind: string
  /** Pairs of a title and a text. */
  readonly says: readonly (readonly string[])[]
}

export interface MemberStatus {
  /** Missing if the agent is no member. */
  readonly authority?: {
    readonly id: string
    readonly threshold: number
    /** `isOutdated`: it answers, but has no shares, or those from before a change of the members. */
    readonly members: readonly {
      agent: string
      name: string
      answers: boolean
      isOutdated: boolean
    }[]
    readonly keys: readonly string[]
    readonly revocations: number
    readonly isRestored: boolean
    readonly isChanging: boolean
  }
  readonly waiting: readonly ShownRequest[]
  /** The approvals that can still be used. */
  readonly approved: readonly ShownRequest[]
}

export type ThresholdMethods = MemberMethods & {
  /** Returns the ids of this agent and of those with these names. */
  readonly 'threshold-agents': {
    params: { readonly names: readonly string[] }
    result: { readonly agents: readonly string[] }
  }
  readonly 'threshold-status': { params: { readonly resume?: boolean }; result: MemberStatus }
  readonly 'threshold-approve': {
    params: { readonly id: string; readonly agent?: string | undefined }
    result: ShownRequest
  }
  /** Returns the request for a change of the members, for `threshold-propose` and `threshold-reshare`. */
  readonly 'threshold-plan': {
    params: WantedMembers
    result: { readonly change: MemberChange; readonly isDone: boolean } | MemberRefusal
  }
  readonly 'threshold-reshare': {
    params: { readonly request: string }
    result: { readonly left: readonly string[] } | MemberRefusal
  }
  readonly 'threshold-withdraw': { params: { readonly id: string }; result: object }
}

type Call = FeatureCall<Membership>

const calls: MethodCalls<ThresholdMethods, Call & { readonly running: Membership }> = {
  'threshold-propose': ({ authority, request }, { running }) =>
    orRefusal(() => running.founder.propose(authority, request)),
  'threshold-generate': ({ authority, label, request }, { running: { founder, member } }) =>
    orRefusal(async () => ({
      publicKey: await founder.generate(await currentCharter(member, authority), label, request),
    })),
  'threshold-sign': ({ authority, ...wanted }, { running: { founder, member } }) =>
    orRefusal(async () => ({
      signature: await founder.sign(await currentCharter(member, authority), wanted),
    })),
  'threshold-end-recovery': ({ authority }, { running: { founder, member } }) =>
    orRefusal(async () => ({
      unconfirmed: await founder.endRecovery(await currentCharter(member, authority)),
    })),
  'threshold-news': ({ authority, isFresh }, { running: { member } }) =>
    orRefusal(async () => {
      member.charterOf(authority)
      if (isFresh) await member.catchUp({ believesAll: true })
      return newsOf(member.parts.ledger, member.parts.clock.wallMs())
    }),
  'threshold-plan': (wanted, { running }) => orRefusal(() => running.founder.changes.plan(wanted)),
  'threshold-reshare': ({ request }, { running: { founder, member } }) =>
    orRefusal(async () => {
      const change = readRequest(request, member.parts.clock.wallMs())
      insist(change.kind === 'members', 'request_malformed')
      await founder.changes.run(change)
      const left = change.before.charter.members.filter((agent) => !change.members.includes(agent))
      return { left: left.map(member.parts.nameOf) }
    }),
  'threshold-agents': ({ names }, { peers, host }) => ({
    agents: [...new Set([host.fabric.id, ...names.map((name) => peers.member(name))])],
  }),
  'threshold-status': async ({ resume }, { running: { member } }) => {
    if (resume) member.resume()
    return await statusOf(member)
  },
  'threshold-approve': ({ id, agent }, { running: { member } }) =>
    orError(async () => {
      const request = member.approvals.waiting.find((one) => one.id === id)?.request
      insist(request !== undefined, 'request_unknown')
      await member.approvals.approve(id, request, agent)
      return shown(member, id, { request, agent })
    }),
  'threshold-withdraw': ({ id }, { running: { member } }) =>
    orError(async () => {
      await member.approvals.withdraw(id)
      return {}
    }),
}

export const thresholdControl: FeatureControl<ThresholdMethods, Call> = {
  schemas: {
    'threshold-propose': { authority: hash, request: checks.text(requestBytesMax) },
    'threshold-generate': {
      authority: hash,
      label,
      request: checks.optional(checks.text(requestBytesMax)),
    },
    'threshold-sign': { authority: hash, key: hash, message: base64, ...groundsChecks },
    'threshold-end-recovery': { authority: hash },
    'threshold-news': { authority: hash, isFresh: checks.flag },
    'threshold-plan': {
      members: checks.listOf(agentId, membersMax),
      threshold: checks.optional(within(2, membersMax)),
      founder: checks.optional(agentId),
    },
    'threshold-reshare': { request: checks.text(requestBytesMax) },
    'threshold-agents': { names: checks.listOf(checks.text(256), 256) },
    'threshold-status': { resume: checks.optional(checks.flag) },
    'threshold-approve': { id: checks.text(64), agent: checks.optional(agentId) },
    'threshold-withdraw': { id: checks.text(64) },
  },
  calls: withOpen<ThresholdMethods, Membership, Call>(calls),
}

/** Another member may have led a change whose end this one has missed. */
async function currentCharter(member: Member, authority: string): Promise<Charter> {
  await member.resharing.settle()
  return member.charterOf(authority)
}

async function statusOf(member: Member): Promise<MemberStatus> {
  const { ledger, clock, nameOf, self } = member.parts
  const { state } = ledger
  await member.resharing.settle()
  const known = state.authority
  const [heard = [], standings] = await Promise.all([
    known && member.catchUp(),
    known && member.resharing.standings(known.id, known.charter.members),
  ])
  const changesAt = (agent: string) => standings?.get(agent)?.sharing?.number ?? 0
  const changes = Math.max(0, ...(known?.charter.members ?? []).map(changesAt))
  member.isOutdated = changesAt(self) < changes
  const requests = {
    waiting: member.approvals.waiting.map(({ id, request }) => shown(member, id, { request })),
    approved: Object.entries(state.approvals)
      .filter(([, { request, usedBy }]) => !usedBy && !hasExpired(request, clock.wallMs()))
      .map(([id, approval]) => shown(member, id, approval)),
  }
  if (state.authority === undefined) return requests
  const { id, charter } = state.authority
  const authority = {
    id,
    threshold: charter.threshold,
    isRestored: state.isRestored === true,
    isChanging: state.pending !== undefined || state.isUnconfirmed === true,
    members: charter.members.map((agent) => {
      const isInStep = agent === self ? !member.isOutdated : heard.includes(agent)
      const answers = isInStep || standings?.has(agent) === true
      const isAhead = changesAt(agent) > changesAt(self)
      return { agent, name: nameOf(agent), answers, isOutdated: answers && !isInStep && !isAhead }
    }),
    keys: Object.values(state.keys).map((key) => key.label),
    revocations: state.revocations.length,
  }
  return { authority, ...requests }
}

function shown(member: Member, id: string, { request, agent }: Approval): ShownRequest {
  const says = describe(request, member.parts.nameOf)
  if (request.kind === 'token' || agent !== undefined)
    says.push(['agent', agent ?? 'any, also one of the founder; approve with --agent to name it'])
  return { id, kind: request.kind, says }
}

async function orRefusal<Value>(work: () => Promise<Value>): Promise<Value | MemberRefusal> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof Refusal) return { fault: error.fault, says: error.message }
    throw error
  }
}

async function orError<Value>(work: () => Promise<Value>): Promise<Value> {
  try {
    return await work()
  } catch (error) {
    throw error instanceof Refusal ? peerFault(`${error.fault}: ${error.message}`) : error
  }
}
