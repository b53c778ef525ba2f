// Decides whether this member leaves its branch for the state that another has sent. The lineage
// and its ranks are claims, and decide nothing by themselves. There are two grounds:
//
// - A proof: the signed commits since the last common epoch. Both sides compare the two branches
//   by the same rule, so at most one of them moves.
// - The signature of an admin of this member's own charter, if there is no proof, because the
//   commits are forgotten, or an earlier release has not stored them.

import { compareBytes, emptyBytes, equalBytes, err, ok, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { type GroupInfo, ratchetTreeFromExtension } from 'ts-mls/groupInfo.js'
import {
  type Branch,
  debtsOf,
  isContained,
  isEntry,
  isOverruled,
  type Move,
  repairsOf,
  weightOf,
  weights,
} from '../branches/branch.ts'
import type { History, Passage } from '../branches/history.ts'
import { decodeLink, decodeProof, type Link } from '../branches/link.ts'
import { type ProvedMove, replay } from '../branches/replay.ts'
import { rewind } from '../branches/step.ts'
import type { Change } from '../epochs/change.ts'
import { decodeCharter } from '../epochs/charter.ts'
import { rankOf } from '../epochs/commit-order.ts'
import type { PublicState } from '../epochs/commit-rules.ts'
import { contextId, type EpochId } from '../epochs/epoch.ts'
import { type Ancestor, compareLineages } from '../epochs/lineage.ts'
import { lineageLengthMax, membersMax } from '../limits.ts'
import { agentsOf, membersOf } from '../member.ts'
import type { EpochParts, Epochs } from './epochs.ts'

export type StateFault =
  | 'group_state_unasked'
  | 'group_state_malformed'
  /** This member's own branch has precedence. */
  | 'group_state_lesser'
  /** Neither signed commits nor an admin vouch for it. */
  | 'group_state_unproved'
  /** It lacks a decision of an admin. The member follows when an admin has made it there, too. */
  | 'group_state_held'
  /** Plain members have changed the members on both branches. The next commit of an admin decides. */
  | 'group_state_tied'

/** The body of a `state` frame. */
export interface OfferedState {
  readonly lineage: readonly Ancestor[]
  readonly info: GroupInfo
}

export interface Standpoint {
  readonly self: AgentId
  readonly parts: EpochParts
  readonly epochs: Epochs
  readonly history: History
}

/** How to get to the other branch. */
export interface Crossing {
  readonly target: PublicState
  /** The last common epoch; undefined if `passages` replace the whole history. */
  readonly fork: EpochId | undefined
  readonly passages: readonly Passage[]
  /** The commits that this agent skips, if they are proved. */
  readonly moves: readonly Move[]
  /** What this agent has to change there before it sends anything. */
  readonly repairs: readonly Change[]
}

interface ProvedBranch extends Branch {
  readonly moves: readonly ProvedMove[]
}

/** The caller checks the signature and the tree of the GroupInfo before it acts on the result. */
export async function judgeState(
  own: Standpoint,
  from: AgentId,
  offered: OfferedState,
): Promise<Result<Crossing, StateFault>> {
  try {
    const { groupContext } = offered.info
    const ratchetTree = ratchetTreeFromExtension(offered.info)
    const charter = decodeCharter(groupContext.extensions)
    const { groupId } = own.epochs.current.state.groupContext
    const isSound =
      ratchetTree !== undefined &&
      ratchetTree.length <= 2 * membersMax &&
      charter.ok &&
      equalBytes(groupContext.groupId, groupId) &&
      membersOf(ratchetTree).get(offered.info.signer)?.agent === from
    if (!isSound) return err('group_state_malformed')
    const members = agentsOf(ratchetTree)
    const { isOpen, removed } = charter.value
    const hasPlace = members.has(own.self) || (isOpen && !removed.includes(own.self))
    if (!hasPlace || own.history.has(contextId(groupContext))) return err('group_state_lesser')
    const target = { groupContext, ratchetTree }
    const tip = { moves: [], charter: charter.value, members }
    const proved = await judgeProof(own, {
      target,
      tip,
      links: decodeProof(offered.info.extensions),
    })
    if (proved !== undefined) return proved
    const isVouched = own.epochs.charter.admins.includes(from)
    return isVouched ? judgeWord(own, target, offered.lineage) : err('group_state_unproved')
  } catch {
    // The library throws for trees and keys that it cannot read.
    return err('group_state_malformed')
  }
}

/** Returns undefined if the two branches cannot be followed from a common epoch. */
async function judgeProof(
  { self, parts, epochs, history }: Standpoint,
  { target, tip, links }: { target: PublicState; tip: Branch; links: readonly Link[] },
): Promise<Result<Crossing, StateFault> | undefined> {
  const ids = [...links, target].map(({ groupContext }) => contextId(groupContext))
  const at = ids.findLastIndex((id) => history.has(id))
  const fork = ids[at]
  const steps = fork === undefined ? undefined : history.stepsAfter(fork)
  const { state } = epochs.current
  const ratchetTree = steps && rewind(state.ratchetTree, steps)
  if (steps === undefined || ratchetTree === undefined) return undefined
  const ourLinks = steps.flatMap(({ link }) => decodeLink(link) ?? [])
  const from = { groupContext: (ourLinks[0] ?? state).groupContext, ratchetTree }
  const theirMoves = await replay({ from, links: links.slice(at), to: target }, parts.suite)
  const ourMoves = theirMoves && (await replay({ from, links: ourLinks, to: state }, parts.suite))
  if (theirMoves === undefined || ourMoves === undefined) return undefined
  // The hash of a tree is a claim, so one commit can appear to lead to two epochs.
  const shared = isSameCommit(ourMoves[0], theirMoves[0]) ? 1 : 0
  const members = agentsOf(state.ratchetTree)
  const ours = { moves: ourMoves.slice(shared), charter: epochs.charter, members }
  const theirs = { ...tip, moves: theirMoves.slice(shared) }
  const isBetter = precedes(theirs, ours, parts)
  // By its rank alone, a plain member could take others out, with a commit on an old epoch.
  const isPlain = [ours, theirs].every((branch) => weightOf(branch) === weights.members)
  if (isPlain && !(isBetter ? isContained(ours, theirs) : isContained(theirs, ours)))
    return err('group_state_tied')
  if (!isBetter) return err('group_state_lesser')
  const debts = debtsOf(ours, theirs).filter((debt) => !isEntry(debt))
  if (debts.length > 0 && !tip.charter.admins.includes(self)) return err('group_state_held')
  const passages = theirMoves.map((move, i) => {
    return { id: ids[at + i + 1] as string, rank: provedRank(move, parts), step: move.step }
  })
  return ok({ target, fork, passages, moves: theirs.moves, repairs: repairsOf(debts, tip.charter) })
}

/** False in both directions if each branch overrules the other. */
function precedes(one: ProvedBranch, other: ProvedBranch, parts: EpochParts): boolean {
  const [first, rival] = [one.moves[0], other.moves[0]]
  if (first === undefined || rival === undefined) return first !== undefined
  if (isOverruled(one, other)) return false
  if (isOverruled(other, one)) return true
  const lead = weightOf(one) - weightOf(other)
  if (lead !== 0) return lead > 0
  return compareBytes(provedRank(first, parts), provedRank(rival, parts)) < 0
}

/** Without the keys of an epoch, the commit as it was sent cannot be checked, but its signature can. */
function provedRank({ facts, before, link }: ProvedMove, { order }: EpochParts): Uint8Array {
  const [parent, hash] = [contextId(link.groupContext), sha256(link.commit.auth.signature)]
  return rankOf(order, { parent, charter: before, facts, hash })
}

function isSameCommit(one: ProvedMove | undefined, other: ProvedMove | undefined): boolean {
  if (one === undefined || other === undefined) return false
  return equalBytes(one.link.commit.auth.signature, other.link.commit.auth.signature)
}

function judgeWord(
  { self, epochs, history }: Standpoint,
  target: PublicState,
  lineage: readonly Ancestor[],
): Result<Crossing, StateFault> {
  const { groupContext, ratchetTree } = epochs.current.state
  const found = compareLineages(history.lineage, lineage)
  // A new member whose first epoch was undone has no epoch in common with the others.
  // It may have counted further than they have. An admin waits then, or two could change places.
  const before = groupContext.epoch - BigInt(history.lineage.length)
  const { epoch } = target.groupContext
  const isElder = epoch >= before && epoch - BigInt(lineage.length) < before
  const isLost =
    found === 'apart' &&
    history.lineage.length < lineageLengthMax &&
    (epoch > groupContext.epoch || (isElder && !epochs.charter.admins.includes(self)))
  if (found !== 'theirs' && !isLost) return err('group_state_lesser')
  // An admin may itself have been led to a false state while it had an earlier release.
  const [ours, theirs] = [agentsOf(ratchetTree), agentsOf(target.ratchetTree)]
  if (epochs.charter.removed.some((agent) => theirs.has(agent) && !ours.has(agent)))
    return err('group_state_held')
  const id = contextId(target.groupContext)
  const passages = lineage.at(-1)?.id === id ? lineage : [{ id, rank: emptyBytes }]
  return ok({ target, fork: undefined, passages, moves: [], repairs: [] })
}
