// A vote of a group in a form that can be verified outside of it. The proposal lists the voters,
// each voter signs its choice with its agent key, and anyone who has the votes can count them.

import {
  concatBytes,
  err,
  hexDecode,
  hexEncode,
  ok,
  parseBoundedJson,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { custom, isRecord, listOf, whole } from '@myelin/base/check'
import { sha256, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, parseAgentId, publicKeyOf } from '@myelin/identity'
import { choiceBytesMax, choicesMax, membersMax, questionBytesMax, timeMsMax } from '../limits.ts'

/** A question with its choices and voters. */
export interface Proposal {
  /** 16 random bytes in hexadecimal. */
  readonly id: string
  /** The id of the group. */
  readonly group: string
  readonly by: AgentId
  readonly question: string
  readonly choices: readonly string[]
  /** Unix time in ms. */
  readonly deadlineMs: number
  /** The members at the time of the proposal. */
  readonly voters: readonly AgentId[]
}

/** The signed vote of one member. */
export interface Vote {
  readonly proposal: string
  readonly by: AgentId
  /** The index of the choice. */
  readonly choice: number
  /** The time of the vote, by the voter's clock. */
  readonly atMs: number
  /** Ed25519 over `voteText`, in hexadecimal. */
  readonly signature: string
}

/** A proposal with its votes. */
export interface Tally {
  readonly proposal: Proposal
  readonly votes: readonly Vote[]
}

/** The result of a vote. */
export interface Outcome {
  /** The number of votes for each choice, in the order of the choices. */
  readonly counts: readonly number[]
  /** The choice with the most votes; undefined for a tie or without votes. */
  readonly winner: string | undefined
  /** The number of members that have not voted for a choice. */
  readonly abstained: number
}

/** Why a vote or proposal is not valid. */
export type BallotFault =
  | 'group_ballot_malformed'
  | 'group_ballot_unknown'
  | 'group_ballot_closed'
  /** The voters of a proposal are not the members of the group. */
  | 'group_ballot_voters'
  | 'group_vote_repeated'
  | 'group_vote_stranger'
  | 'group_vote_signature'

const context = utf8Encode('myelin group vote 1')

/** Returns what a voter signs: the whole proposal, the choice and the time. */
export function voteText(proposal: Proposal, choice: number, atMs: number): Uint8Array {
  const { id, group, by, question, choices, deadlineMs, voters } = proposal
  // This is an array because its order is fixed, unlike that of an object's members.
  const document = [id, group, by, question, choices, deadlineMs, voters]
  const digest = sha256(utf8Encode(JSON.stringify(document)))
  return concatBytes(context, digest, utf8Encode(JSON.stringify([choice, atMs])))
}

export function checkVote(proposal: Proposal, vote: Vote): Result<true, BallotFault> {
  const { by, choice, atMs, signature } = vote
  if (vote.proposal !== proposal.id) return err('group_ballot_unknown')
  if (proposal.choices[choice] === undefined) return err('group_ballot_malformed')
  if (!proposal.voters.includes(by)) return err('group_vote_stranger')
  if (atMs > proposal.deadlineMs) return err('group_ballot_closed')
  const signed = hexDecode(signature) ?? new Uint8Array(0)
  const isSigned = verifyEd25519(publicKeyOf(by), voteText(proposal, choice, atMs), signed)
  return isSigned ? ok(true) : err('group_vote_signature')
}

/** Verifies and counts votes. The tally may come from anyone. */
export function countVotes({ proposal, votes }: Tally): Result<Outcome, BallotFault> {
  const counts = proposal.choices.map(() => 0)
  const voted = new Set<AgentId>()
  for (const vote of votes) {
    const checked = checkVote(proposal, vote)
    if (!checked.ok) return checked
    if (voted.has(vote.by)) return err('group_vote_repeated')
    voted.add(vote.by)
    counts[vote.choice] = (counts[vote.choice] ?? 0) + 1
  }
  const most = Math.max(0, ...counts)
  const first = counts.indexOf(most)
  const isClear = most > 0 && counts.lastIndexOf(most) === first
  const winner = isClear ? proposal.choices[first] : undefined
  return ok({ counts, winner, abstained: proposal.voters.length - voted.size })
}

/** Encodes a proposal, vote or tally. */
export function encodeBallot(value: Proposal | Vote | Tally): Uint8Array {
  return utf8Encode(JSON.stringify(value))
}

/** Decodes a proposal. */
export function decodeProposal(bytes: Uint8Array): Result<Proposal, BallotFault> {
  return proposalOf(parse(bytes))
}

export function decodeVote(bytes: Uint8Array): Result<Vote, BallotFault> {
  return voteOf(parse(bytes))
}

/** Decodes a tally. */
export function decodeTally(bytes: Uint8Array): Result<Tally, BallotFault> {
  return tallyOf(parse(bytes))
}

export function tallyOf({ proposal, votes }: Fields): Result<Tally, BallotFault> {
  const about = proposalOf(isRecord(proposal) ? proposal : {})
  if (!about.ok) return about
  if (!Array.isArray(votes) || votes.length > membersMax) return err('group_ballot_malformed')
  const checked: Vote[] = []
  for (const value of votes) {
    const vote = voteOf(isRecord(value) ? value : {})
    if (!vote.ok) return vote
    checked.push(vote.value)
  }
  return ok({ proposal: about.value, votes: checked })
}

type Fields = Readonly<Record<string, unknown>>

function proposalOf(fields: Fields): Result<Proposal, BallotFault> {
  const { id, group, by, question, choices, deadlineMs, voters } = fields
  const isSound =
    isId(id) &&
    isId(group) &&
    isAgent(by) &&
    isText(question, questionBytesMax) &&
    listOf(
      custom<string>('a choice', (one) => isText(one, choiceBytesMax)),
      choicesMax,
    ).accepts(choices) &&
    choices.length >= 2 &&
    new Set(choices).size === choices.length &&
    whole(0, timeMsMax).accepts(deadlineMs) &&
    listOf(custom<AgentId>('an agent id', isAgent), membersMax).accepts(voters) &&
    new Set(voters).size === voters.length
  return isSound
    ? ok({ id, group, by, question, choices, deadlineMs, voters })
    : err('group_ballot_malformed')
}

function voteOf({ proposal, by, choice, atMs, signature }: Fields): Result<Vote, BallotFault> {
  const isSound =
    isId(proposal) &&
    isAgent(by) &&
    whole(0, timeMsMax).accepts(choice) &&
    whole(0, timeMsMax).accepts(atMs) &&
    typeof signature === 'string' &&
    signature.length === 128
  return isSound ? ok({ proposal, by, choice, atMs, signature }) : err('group_ballot_malformed')
}

function parse(bytes: Uint8Array): Fields {
  const parsed = parseBoundedJson(utf8Decode(bytes) ?? '')
  return parsed.ok && isRecord(parsed.value) ? parsed.value : {}
}

function isId(value: unknown): value is string {
  return typeof value === 'string' && value.length === 32 && hexDecode(value) !== undefined
}

function isAgent(value: unknown): value is AgentId {
  return typeof value === 'string' && parseAgentId(value).ok
}

function isText(value: unknown, bytesMax: number): value is string {
  return typeof value === 'string' && value !== '' && utf8Encode(value).length <= bytesMax
}

export function signatureText(signature: Uint8Array): string {
  return hexEncode(signature)
}
