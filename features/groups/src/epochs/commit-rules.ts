// Who may change what in a group. All members check each commit against the charter of the epoch on
// which it builds. They reach the same decision, so a commit is refused by all or by none.

import { ByteReader, ByteWriter, concatBytes, err, ok, type Result, utf8Encode } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import type { Proposal } from 'ts-mls/proposal.js'
import type { RatchetTree } from 'ts-mls/ratchetTree.js'
import { membersMax } from '../limits.ts'
import { memberOf, membersOf } from '../member.ts'
import { decodeCharter } from './charter.ts'

export type CommitFault =
  /** A kind of change that groups do not support, or kinds that must not be combined. */
  | 'group_commit_proposal'
  | 'group_commit_forbidden'
  /** An agent that an admin has removed tries to join by itself, or through a plain member. */
  | 'group_commit_removed'
  | 'group_commit_full'
  | 'group_commit_charter'

/** What a commit does to which agents. */
export interface CommitFacts {
  readonly by: AgentId
  readonly added: readonly AgentId[]
  readonly removed: readonly AgentId[]
  /** Whether the committer joins with it, from outside or from a lost branch. */
  readonly isJoin: boolean
}

/** What an agent can know of an epoch without its keys. */
export type PublicState = Pick<ClientState, 'groupContext' | 'ratchetTree'>

export interface CommitView {
  /** The state on which it builds. */
  readonly state: PublicState
  /** The committer's leaf; undefined for an agent that joins with it. */
  readonly leaf: number | undefined
  /** The agent that joins. */
  readonly joiner: AgentId | undefined
  readonly proposals: readonly Proposal[]
  /** Signatures of members that have asked to leave, encoded by `encodeDepartures`. */
  readonly departures: Uint8Array
}

export function judgeCommit(view: CommitView): Result<CommitFacts, CommitFault> {
  const { state, leaf, joiner, proposals } = view
  const members = membersOf(state.ratchetTree)
  const charter = decodeCharter(state.groupContext.extensions)
  const by = leaf === undefined ? joiner : members.get(leaf)?.agent
  if (!charter.ok) return err('group_commit_charter')
  if (by === undefined) return err('group_commit_forbidden')
  const isAdmin = charter.value.admins.includes(by)
  const added: AgentId[] = []
  const removed: AgentId[] = []
  for (const proposal of proposals) {
    if (proposal.proposalType === 'add')
      added.push(memberOf(proposal.add.keyPackage.leafNode).agent)
    else if (proposal.proposalType === 'remove') {
      const agent = members.get(proposal.remove.removed)?.agent
      if (agent === undefined) return err('group_commit_proposal')
      removed.push(agent)
    } else if (proposal.proposalType === 'group_context_extensions') {
      const next = decodeCharter(proposal.groupContextExtensions.extensions)
      if (!next.ok || next.value.admins.length === 0) return err('group_commit_charter')
      if (!isAdmin) return err('group_commit_forbidden')
    } else if (proposal.proposalType !== 'external_init') return err('group_commit_proposal')
  }
  // The library treats a commit by its proposals, whoever has sent it.
  const inits = proposals.filter(({ proposalType }) => proposalType === 'external_init').length
  const isWellFormed =
    leaf === undefined ? inits === 1 && proposals.length === 1 + removed.length : inits === 0
  if (!isWellFormed) return err('group_commit_proposal')
  // If a new member took the leaf of a removed one, the removed one would not notice its removal.
  if (added.length > 0 && removed.length > 0) return err('group_commit_proposal')
  const entering = leaf === undefined ? 1 - removed.length : added.length
  if (members.size + entering > membersMax) return err('group_commit_full')
  if (leaf === undefined) {
    const isReturn = removed.length === 1 && removed[0] === by
    if (!isReturn && charter.value.removed.includes(by)) return err('group_commit_removed')
    const isMember = [...members.values()].some(({ agent }) => agent === by)
    const isNew = removed.length === 0 && charter.value.isOpen && !isMember
    return isReturn || isNew
      ? ok({ by, added: isReturn ? [] : [by], removed: [], isJoin: true })
      : err('group_commit_forbidden')
  }
  if (added.length > 0 && charter.value.invites === 'admins' && !isAdmin)
    return err('group_commit_forbidden')
  if (!isAdmin && added.some((agent) => charter.value.removed.includes(agent)))
    return err('group_commit_removed')
  const departed = isAdmin ? undefined : departuresIn(view)
  if (!isAdmin && !removed.every((agent) => departed?.has(agent)))
    return err('group_commit_forbidden')
  return ok({ by, added, removed, isJoin: false })
}

const departureContext = utf8Encode('myelin group departure 1')

/**
 * Returns what a member signs to leave. It names the leaf by its key, so it is not valid for a
 * later membership.
 */
export function departureText(groupId: Uint8Array, tree: RatchetTree, leaf: number): Uint8Array {
  const node = tree[2 * leaf]
  const key = node?.nodeType === 'leaf' ? node.leaf.hpkePublicKey : new Uint8Array(0)
  return concatBytes(departureContext, groupId, key)
}

export interface Departure {
  readonly leaf: number
  readonly signature: Uint8Array
}

export function encodeDepartures(departures: readonly Departure[]): Uint8Array {
  const writer = new ByteWriter()
  for (const { leaf, signature } of departures) writer.u32(leaf).put(signature)
  return writer.finish()
}

function departuresIn({ state, departures }: CommitView): Set<AgentId> {
  const { ratchetTree, groupContext } = state
  const members = membersOf(ratchetTree)
  const departed = new Set<AgentId>()
  const reader = new ByteReader(departures)
  for (let count = 0; count < members.size && reader.isValid && reader.remaining > 0; count += 1) {
    const [leaf, signature] = [reader.u32(), reader.take(64)]
    const agent = members.get(leaf)?.agent
    if (agent === undefined) continue
    const text = departureText(groupContext.groupId, ratchetTree, leaf)
    if (verifyEd25519(publicKeyOf(agent), text, signature)) departed.add(agent)
  }
  return departed
}

/** Returns the request of a member to leave, if it is genuine. */
export function departureOf(
  body: Uint8Array,
  { ratchetTree, groupContext }: ClientState,
  from: AgentId,
): Departure | undefined {
  const reader = new ByteReader(body)
  const [leaf, signature] = [reader.u32(), reader.take(64).slice()]
  if (!reader.isComplete || membersOf(ratchetTree).get(leaf)?.agent !== from) return undefined
  const text = departureText(groupContext.groupId, ratchetTree, leaf)
  return verifyEd25519(publicKeyOf(from), text, signature) ? { leaf, signature } : undefined
}
