// Follows signed commits without the keys of their epochs. Each one has to be signed by a member
// and to pass the charter of the epoch before it. The transcript hash (RFC 9420 §8.2) ties each
// context to the commit before it, so that commits of different branches cannot be spliced.
//
// Only the leaves of the tree are followed. They say who the members are.

import { equalBytes } from '@myelin/base'
import { publicKeyOf } from '@myelin/identity'
import { nextEpochContext } from 'ts-mls/clientState.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { encodeGroupContext, type GroupContext } from 'ts-mls/groupContext.js'
import type { LeafNode } from 'ts-mls/leafNode.js'
import type { RatchetTree } from 'ts-mls/ratchetTree.js'
import { decodeCharter } from '../epochs/charter.ts'
import type { PublicState } from '../epochs/commit-rules.ts'
import { judgeSigned, proposalsIn, type SignedCommit } from '../epochs/signed-commit.ts'
import type { Move } from './branch.ts'
import { isSignedBy, type Link } from './link.ts'
import { differingLeaves, leafAt, type Step, setLeaf, stepOf } from './step.ts'

/** A commit that was checked. */
export interface ProvedMove extends Move {
  readonly link: Link
  readonly step: Step
}

export interface Path {
  /** The epoch at the fork, as this agent knows it. */
  readonly from: PublicState
  readonly links: readonly Link[]
  readonly to: PublicState
}

/** Returns undefined unless the links lead from the one state to the other. */
export async function replay(
  { from, links, to }: Path,
  suite: CiphersuiteImpl,
): Promise<ProvedMove[] | undefined> {
  const moves: ProvedMove[] = []
  let state = from
  for (const [i, link] of links.entries()) {
    const groupContext = links[i + 1]?.groupContext ?? to.groupContext
    const facts = judgeSigned(state, link.commit)
    if (!facts.ok || !isSameContext(link.groupContext, state.groupContext)) return undefined
    if (!(await isSignedBy(link, publicKeyOf(facts.value.by), suite))) return undefined
    if (!isSameContext(await contextAfter(link, groupContext, suite), groupContext))
      return undefined
    const before = decodeCharter(state.groupContext.extensions)
    const after = decodeCharter(groupContext.extensions)
    if (!before.ok || !after.ok) return undefined
    const ratchetTree = leavesAfter(state.ratchetTree, link.commit)
    const step = stepOf(link, state.ratchetTree, ratchetTree)
    moves.push({ facts: facts.value, before: before.value, after: after.value, link, step })
    state = { groupContext, ratchetTree }
  }
  return differingLeaves(state.ratchetTree, to.ratchetTree).length === 0 ? moves : undefined
}

/** The context that a commit leads to. Only the hash of the tree is taken from `claimed`. */
async function contextAfter(
  { groupContext, confirmationTag, commit }: Link,
  claimed: GroupContext,
  { hash }: CiphersuiteImpl,
): Promise<GroupContext> {
  let { extensions } = groupContext
  for (const proposal of proposalsIn(commit))
    if (proposal.proposalType === 'group_context_extensions')
      ({ extensions } = proposal.groupContextExtensions)
  return await nextEpochContext(
    { ...groupContext, extensions },
    commit.wireformat,
    commit.content,
    commit.auth.signature,
    claimed.treeHash,
    confirmationTag,
    hash,
  )
}

/** RFC 9420 §12.3 and §7.7: removals come first, and a new member gets the leftmost blank leaf. */
function leavesAfter(before: RatchetTree, commit: SignedCommit): RatchetTree {
  const tree = [...before]
  let blank = 0
  const add = (leaf: LeafNode): void => {
    while (leafAt(tree, blank) !== undefined) blank += 1
    setLeaf(tree, blank, leaf)
  }
  const proposals = proposalsIn(commit)
  for (const proposal of proposals)
    if (proposal.proposalType === 'remove') setLeaf(tree, proposal.remove.removed, undefined)
  for (const proposal of proposals)
    if (proposal.proposalType === 'add') add(proposal.add.keyPackage.leafNode)
  const { sender } = commit.content
  const own = commit.content.commit.path?.leafNode
  if (own === undefined) return tree
  if (sender.senderType === 'member') setLeaf(tree, sender.leafIndex, own)
  else add(own)
  return tree
}

function isSameContext(one: GroupContext, other: GroupContext): boolean {
  return equalBytes(encodeGroupContext(one), encodeGroupContext(other))
}
