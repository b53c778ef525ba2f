// A commit as its author has signed it, without the encryption around it (RFC 9420 §6.1). The
// signature covers the context of the epoch on which it builds, so an agent without the keys of
// that epoch can check it, too.

import { err, type Result } from '@myelin/base'
import type { AuthenticatedContentCommit } from 'ts-mls/authenticatedContent.js'
import type { ClientState } from 'ts-mls/clientState.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { MLSMessage } from 'ts-mls/message.js'
import { unprotectPrivateMessage } from 'ts-mls/messageProtection.js'
import type { Proposal } from 'ts-mls/proposal.js'
import { memberOf } from '../member.ts'
import {
  type CommitFacts,
  type CommitFault,
  judgeCommit,
  type PublicState,
} from './commit-rules.ts'

export type SignedCommit = AuthenticatedContentCommit

/** Returns the commit in a message, or undefined if it holds none. Throws if it cannot be decrypted. */
export async function openCommit(
  message: MLSMessage,
  state: ClientState,
  suite: CiphersuiteImpl,
): Promise<SignedCommit | undefined> {
  if (message.wireformat !== 'mls_private_message') return publicCommitOf(message)
  if (message.privateMessage.contentType !== 'commit') return undefined
  const { keySchedule, secretTree, ratchetTree, groupContext, clientConfig } = state
  const { content } = await unprotectPrivateMessage(
    keySchedule.senderDataSecret,
    message.privateMessage,
    secretTree,
    ratchetTree,
    groupContext,
    clientConfig.keyRetentionConfig,
    suite,
  )
  return content as SignedCommit
}

/** Returns the commit in a message that is not encrypted. Its signature has not been checked. */
export function publicCommitOf(message: MLSMessage): SignedCommit | undefined {
  if (message.wireformat !== 'mls_public_message') return undefined
  const { content, auth } = message.publicMessage
  if (content.contentType !== 'commit' || auth.contentType !== 'commit') return undefined
  return { wireformat: message.wireformat, content, auth }
}

/** Judges a commit by the charter. The caller checks the signature. */
export function judgeSigned(
  state: PublicState,
  signed: SignedCommit,
): Result<CommitFacts, CommitFault> {
  const { sender, commit, authenticatedData: departures } = signed.content
  const proposals = proposalsIn(signed)
  if (proposals.length !== commit.proposals.length) return err('group_commit_proposal')
  const leaf = sender.senderType === 'member' ? sender.leafIndex : undefined
  if (leaf === undefined && sender.senderType !== 'new_member_commit')
    return err('group_commit_forbidden')
  const owner = commit.path && memberOf(commit.path.leafNode).agent
  const facts = judgeCommit({ state, leaf, joiner: owner, proposals, departures })
  // The library would let a member hand its leaf to another agent.
  const isHandedOver = facts.ok && owner !== undefined && owner !== facts.value.by
  return isHandedOver ? err('group_commit_forbidden') : facts
}

/** The proposals that a commit contains. Groups have none that it could only refer to. */
export function proposalsIn({ content }: SignedCommit): Proposal[] {
  return content.commit.proposals.flatMap((one) =>
    one.proposalOrRefType === 'proposal' ? [one.proposal] : [],
  )
}
