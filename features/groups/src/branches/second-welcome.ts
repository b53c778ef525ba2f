// If the commit that has added an agent is undone, the inviting member adds it again and sends a
// second Welcome. The new member knows no epoch before the fork, so it cannot follow the commits.
// It takes the state from a plain member only if no rule differs without an admin's signature, no
// admin is missing, and no agent is in it that this member could not have added.

import { equalBytes } from '@myelin/base'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import type { Extension } from 'ts-mls/extension.js'
import { type Charter, charterOf, decodeCharter, isSameCharter } from '../epochs/charter.ts'
import type { PublicState } from '../epochs/commit-rules.ts'
import { proposalsIn } from '../epochs/signed-commit.ts'
import { epochsKeptMax } from '../limits.ts'
import { agentsOf } from '../member.ts'
import { decodeProof, isSignedBy } from './link.ts'

/** Who has sent a Welcome, and the extensions of its GroupInfo. */
export interface WelcomeOrigin {
  readonly from: AgentId
  readonly extensions: readonly Extension[]
}

interface SecondWelcome extends WelcomeOrigin {
  readonly state: PublicState
}

export async function isWelcomeSound(
  ours: PublicState,
  welcome: SecondWelcome,
  suite: CiphersuiteImpl,
): Promise<boolean> {
  const charter = charterOf(ours)
  const [before, after] = [agentsOf(ours.ratchetTree), agentsOf(welcome.state.ratchetTree)]
  if (!before.has(welcome.from)) return false
  if (charter.admins.includes(welcome.from)) return true
  const next = charterOf(welcome.state)
  const isAmended = !isSameCharter(charter, next)
  if (isAmended && !(await isAmendmentSigned(ours, welcome, suite))) return false
  const mayAdd = next.invites === 'members'
  const removed = new Set(next.removed)
  return (
    next.admins.every((admin) => after.has(admin) || !before.has(admin)) &&
    [...after].every((agent) => before.has(agent) || (mayAdd && !removed.has(agent)))
  )
}

async function isAmendmentSigned(
  ours: PublicState,
  { state, extensions }: SecondWelcome,
  suite: CiphersuiteImpl,
): Promise<boolean> {
  const [link] = decodeProof(extensions)
  if (link === undefined) return false
  const [charter, next] = [charterOf(ours), charterOf(state)]
  const { groupId, epoch } = link.groupContext
  const isRecent = epoch + BigInt(epochsKeptMax) >= ours.groupContext.epoch
  if (!isRecent || !equalBytes(groupId, ours.groupContext.groupId)) return false
  const isCharter = (list: readonly Extension[], expected: Charter): boolean => {
    const found = decodeCharter(list)
    return found.ok && isSameCharter(found.value, expected)
  }
  const isProposed = proposalsIn(link.commit).some(
    (proposal) =>
      proposal.proposalType === 'group_context_extensions' &&
      isCharter(proposal.groupContextExtensions.extensions, next),
  )
  // An amendment that builds on another charter may be an old one, so it must not give any right.
  const isNext = isCharter(link.groupContext.extensions, charter) || isNoLooser(next, charter)
  if (!isProposed || !isNext) return false
  for (const admin of charter.admins)
    if (await isSignedBy(link, publicKeyOf(admin), suite)) return true
  return false
}

function isNoLooser(next: Charter, charter: Charter): boolean {
  const removed = new Set(next.removed)
  return (
    next.name === charter.name &&
    (charter.isOpen || !next.isOpen) &&
    (charter.invites === 'members' || next.invites === 'admins') &&
    next.admins.every((admin) => charter.admins.includes(admin)) &&
    charter.removed.every((agent) => removed.has(agent))
  )
}
