// The control methods of a member: those for the authority in its founder's folder, and those for operators.

import type { Charter, MemberChange, MemberMethods, MemberRefusal } from '@myelin/authority/members'
import { flag, listOf, optional, text, whole } from '@myelin/base/check'
import { type FeatureCall, type MethodCalls, peerFault, withOpen } from '@myelin/feature'
import {
  controlOf,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  option,
} from '@myelin/feature/methods'
import { groundsChecks } from '../calls.ts'
import { agentId, base64, hash, label } from '../forms.ts'
import { newsOf } from '../judge.ts'
import type { Approval } from '../ledger.ts'
import { membersMax, requestBytesMax } from '../limits.ts'
import type { Member } from '../member.ts'
import { insist, Refusal } from '../refusal.ts'
import { describe, hasExpired, readRequest } from '../requests.ts'
import { logMethods } from './log-methods.ts'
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

type Call = FeatureCall<Membership>

const calls: MethodCalls<ThresholdMethods, Call & { readonly running: Membership }> = {
  'threshold-propose': ({ authority, request }, { running }) =>
    orRefusal(() => running.founder.propose(authority, request)),
  'threshold-generate': ({ authority, label, request }, { running: { founder, member } }) =>
    orRefusal(async () => ({
      publicKey: await founder.generate(await currentCharter(member, authority), label, request),
    })),
  'threshold-sign': (
    { authority, isReplica, ...wanted },
    { running: { founder, member, register } },
  ) =>
    orRefusal(async () => {
      const charter = await currentCharter(member, authority)
      if (!isReplica) await register.requireUnreplicated(authority)
      return { signature: await founder.sign(charter, wanted) }
    }),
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
  'threshold-log-status': ({ authority }, { running }) =>
    orRefusal(() => running.register.status(authority)),
  'threshold-log-read': ({ authority, ...wanted }, { running }) =>
    orRefusal(() => running.register.read(authority, wanted)),
  'threshold-log-append': ({ authority, ...wanted }, { running }) =>
    orRefusal(async () => ({ name: await running.register.append(authority, wanted) })),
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

export const thresholdMethods = {
  'threshold-propose': {
    describes:
      'Approves a request here and shows it to the other members. Repeat it to learn their answers.',
    params: { authority: hash, request: text(requestBytesMax) },
    result: objectOf<MemberMethods['threshold-propose']['result']>(),
  },
  'threshold-generate': {
    describes: 'Generates a key for the root or for an approved request.',
    params: {
      authority: hash,
      label,
      request: optional(text(requestBytesMax)),
    },
    result: objectOf<MemberMethods['threshold-generate']['result']>(),
  },
  'threshold-sign': {
    describes: 'Has the members sign a message together.',
    params: { authority: hash, key: hash, message: base64, isReplica: option, ...groundsChecks },
    result: objectOf<MemberMethods['threshold-sign']['result']>(),
  },
  'threshold-end-recovery': {
    describes: 'Withdraws all approvals of recoveries.',
    params: { authority: hash },
    result: objectOf<MemberMethods['threshold-end-recovery']['result']>(),
  },
  'threshold-news': {
    describes:
      'Returns the revocations that the members know. With `isFresh`, it asks the others first.',
    params: { authority: hash, isFresh: flag },
    result: objectOf<MemberMethods['threshold-news']['result']>(),
  },
  ...logMethods,
  'threshold-plan': {
    describes: 'Returns the request for a change of the members.',
    params: {
      members: listOf(agentId, membersMax),
      threshold: optional(whole(2, membersMax)),
      founder: optional(agentId),
    },
    result: objectOf<{ readonly change: MemberChange; readonly isDone: boolean } | MemberRefusal>(),
  },
  'threshold-reshare': {
    describes: 'Carries out an approved change of the members.',
    params: { request: text(requestBytesMax) },
    result: objectOf<{ readonly left: readonly string[] } | MemberRefusal>(),
  },
  'threshold-agents': {
    describes: 'Returns the ids of this agent and of those with these names.',
    params: { names: listOf(text(256), 256) },
    result: objectOf<{ readonly agents: readonly string[] }>(),
  },
  'threshold-status': {
    describes: 'Describes the authority of this member, and its open requests.',
    params: { resume: option },
    result: objectOf<MemberStatus>(),
  },
  'threshold-approve': {
    describes: 'Approves a request that is waiting.',
    params: { id: text(64), agent: optional(agentId) },
    result: objectOf<ShownRequest>(),
  },
  'threshold-withdraw': {
    describes: 'Withdraws the approval of a request.',
    params: { id: text(64) },
  },
} as const satisfies MethodDeclarations

export type ThresholdMethods = MethodsOf<typeof thresholdMethods>

export const thresholdControl = controlOf<typeof thresholdMethods, Call>(
  thresholdMethods,
  withOpen<ThresholdMethods, Membership, Call>(calls),
)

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
