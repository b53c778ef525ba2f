// The votes with which members replace their admins, and the rule by which each member counts them.
// Pure.

import { concatBytes, hexDecode, utf8Encode } from '@myelin/base'
import { isRecord } from '@myelin/base/check'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, parseAgentId, publicKeyOf } from '@myelin/identity'

/** A member's signed vote for a new admin. */
export interface AdminVote {
  readonly by: AgentId
  /** The id of the newest generation of the group that the voter is in. */
  readonly group: string
  readonly candidate: AgentId
  /** Unix time in ms, by the voter's clock. */
  readonly atMs: number
  /** Ed25519 over `adminVoteText`, in hexadecimal. */
  readonly signature: string
}

/** The state of the votes for one candidate, as one member knows it. */
export interface Election {
  readonly candidate: AgentId
  /** The members that have voted for it. */
  readonly voters: readonly AgentId[]
  /** Whether they suffice. The candidate then renews the group as soon as it has them. */
  readonly hasQuorum: boolean
}

/** A group as one member knows it. */
export interface Electorate {
  /** The ids of its generations. */
  readonly groups: readonly string[]
  readonly members: ReadonlySet<AgentId>
  readonly admins: readonly AgentId[]
  /** Members that came in without an admin. One member can bring any number of them. */
  readonly unvetted: ReadonlySet<AgentId>
}

const context = utf8Encode('myelin group admin vote 1')

/** It names the admins, so a vote ends when they change. */
export function adminVoteText(
  { admins }: Electorate,
  { group, candidate, atMs }: Pick<AdminVote, 'group' | 'candidate' | 'atMs'>,
): Uint8Array {
  const terms = [group, admins.toSorted(), candidate, atMs]
  return concatBytes(context, utf8Encode(JSON.stringify(terms)))
}

export function adminVoteOf(value: unknown): AdminVote | undefined {
  const { by, group, candidate, atMs, signature } = isRecord(value) ? value : {}
  const areAgents = [by, candidate].every((one) => typeof one === 'string' && parseAgentId(one).ok)
  const isSigned = typeof signature === 'string' && hexDecode(signature)?.length === 64
  const isSound =
    areAgents &&
    isSigned &&
    typeof group === 'string' &&
    group.length === 32 &&
    Number.isSafeInteger(atMs)
  return isSound ? ({ by, group, candidate, atMs, signature } as AdminVote) : undefined
}

export function verifyAdminVote(electorate: Electorate, vote: AdminVote): boolean {
  const signature = hexDecode(vote.signature) as Uint8Array
  const text = adminVoteText(electorate, vote)
  const isEligible = electorate.members.has(vote.by) && electorate.groups.includes(vote.group)
  return isEligible && verifyEd25519(publicKeyOf(vote.by), text, signature)
}

/** Counts the genuine votes for `candidate` that were cast after `sinceMs`. */
export function countAdminVotes(
  electorate: Electorate,
  votes: readonly AdminVote[],
  { candidate, sinceMs }: { readonly candidate: AgentId; readonly sinceMs: number },
): Election {
  const voters = new Set<AgentId>()
  for (const vote of votes) {
    const isCurrent = vote.candidate === candidate && vote.atMs > sinceMs
    if (isCurrent && !voters.has(vote.by) && verifyAdminVote(electorate, vote)) voters.add(vote.by)
  }
  const { members, admins, unvetted } = electorate
  const shareOf = (agents: readonly AgentId[]): number =>
    agents.filter((agent) => voters.has(agent)).length / agents.length
  const isCarried = (agents: readonly AgentId[]): boolean => {
    const plain = agents.filter((agent) => !admins.includes(agent))
    return plain.length > 0 && shareOf(agents) >= 1 / 2 && shareOf(plain) > 1 / 2
  }
  const vetted = [...members].filter((agent) => !unvetted.has(agent))
  const hasQuorum =
    voters.has(candidate) && !admins.includes(candidate) && [[...members], vetted].every(isCarried)
  return { candidate, voters: [...voters], hasQuorum }
}
