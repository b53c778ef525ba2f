// The members of a Raft cluster, and how they change (Ongaro 2014, §4.3). A change of more than one
// voter passes through a joint membership, in which a decision needs a majority of the voters before
// and a majority of those after the change. Pure.

import { err, ok, type Result } from '@myelin/base'

/** The name of a node, such as an agent id. */
export type NodeId = string

export interface Membership {
  readonly voters: readonly NodeId[]
  /** The voters before the change. Empty unless a change is in progress. */
  readonly outgoing: readonly NodeId[]
  /** Nodes that get the log and do not vote. */
  readonly learners: readonly NodeId[]
  /** Voters of `outgoing` that become learners when the change is over. */
  readonly learnersNext: readonly NodeId[]
  /** The leader ends the change by itself when it is committed. */
  readonly isAutomatic: boolean
}

export type MemberChange =
  | { readonly kind: 'voter' | 'learner' | 'remove'; readonly node: NodeId }
  /** Something about a member has changed that Raft need not know. */
  | { readonly kind: 'update'; readonly node: NodeId }

export interface MembersChange {
  /** Empty to leave a joint membership. */
  readonly changes: readonly MemberChange[]
  /**
   * `auto` uses a joint membership if more than one voter changes, and leaves it by itself. `joint`
   * always uses one, which `explicit` leaves until it is told to go on.
   */
  readonly transition: 'auto' | 'joint' | 'explicit'
}

export type ChangeFault =
  | 'members_joint_already'
  | 'members_not_joint'
  | 'members_joint'
  | 'members_no_voter'
  | 'members_too_many'

export const noMembers: Membership = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  isAutomatic: false,
}

export function membershipOf(
  voters: readonly NodeId[],
  learners: readonly NodeId[] = [],
): Membership {
  return { ...noMembers, voters: sorted(voters), learners: sorted(learners) }
}

export const isJoint = ({ outgoing }: Membership): boolean => outgoing.length > 0

export function isVoter({ voters, outgoing }: Membership, node: NodeId): boolean {
  return voters.includes(node) || outgoing.includes(node)
}

/** All nodes that get the log, in order. */
export function nodesOf({ voters, outgoing, learners }: Membership): readonly NodeId[] {
  return sorted([...new Set([...voters, ...outgoing, ...learners])])
}

/** The members after a change that stands in the log. All nodes come to the same result. */
export function changeMembership(
  before: Membership,
  { changes, transition }: MembersChange,
): Result<Membership, ChangeFault> {
  if (changes.length === 0) return leaveJoint(before)
  if (transition === 'auto' && changes.length === 1) return changeSimply(before, changes)
  return enterJoint(before, changes, { isAutomatic: transition !== 'explicit' })
}

/** Changes at most one voter, which needs no joint membership. */
export function changeSimply(
  before: Membership,
  changes: readonly MemberChange[],
): Result<Membership, ChangeFault> {
  if (isJoint(before)) return err('members_joint')
  const after = apply(before, changes)
  if (after.voters.length === 0) return err('members_no_voter')
  const isIn = (list: readonly NodeId[]) => (node: NodeId) => list.includes(node)
  const added = after.voters.filter((node) => !isIn(before.voters)(node))
  const removed = before.voters.filter((node) => !isIn(after.voters)(node))
  return added.length + removed.length > 1 ? err('members_too_many') : ok(after)
}

/** Begins a change of any size. */
export function enterJoint(
  before: Membership,
  changes: readonly MemberChange[],
  { isAutomatic = false }: { readonly isAutomatic?: boolean } = {},
): Result<Membership, ChangeFault> {
  if (isJoint(before)) return err('members_joint_already')
  if (before.voters.length === 0) return err('members_no_voter')
  const after = apply({ ...before, outgoing: before.voters }, changes)
  return after.voters.length === 0 ? err('members_no_voter') : ok({ ...after, isAutomatic })
}

/** Ends the change: the voters before it decide no longer. */
export function leaveJoint(before: Membership): Result<Membership, ChangeFault> {
  if (!isJoint(before)) return err('members_not_joint')
  const { voters, learners, learnersNext } = before
  return ok({ ...noMembers, voters, learners: sorted([...learners, ...learnersNext]) })
}

function apply(before: Membership, changes: readonly MemberChange[]): Membership {
  const voters = new Set(before.voters)
  const learners = new Set(before.learners)
  const learnersNext = new Set(before.learnersNext)
  const forget = (node: NodeId) => {
    voters.delete(node)
    learners.delete(node)
    learnersNext.delete(node)
  }
  for (const { kind, node } of changes) {
    if (kind === 'update') continue
    forget(node)
    if (kind === 'voter') voters.add(node)
    // A voter of the outgoing majority cannot be a learner at the same time.
    else if (kind === 'learner')
      (before.outgoing.includes(node) ? learnersNext : learners).add(node)
  }
  return {
    ...before,
    voters: sorted(voters),
    learners: sorted(learners),
    learnersNext: sorted(learnersNext),
  }
}

function sorted(nodes: Iterable<NodeId>): readonly NodeId[] {
  return [...nodes].sort()
}
