// Decides which of several commits on one epoch is valid. There is no moderator and no server that
// sorts them. Each member ranks the commits that it sees by the same rule, and the lowest rank
// wins, whenever it arrives. So all members that have seen the same commits are in the same epoch.
//
// - Removals come first. Otherwise a removed member could stay in with a commit of its own.
// - Then come commits of admins, and then those of members.
// - Then a hash of epoch and committer decides, so it is useless to create many commits until one
//   wins.

import { concatBytes, hexDecode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { Charter } from './charter.ts'
import type { CommitFacts } from './commit-rules.ts'

/** What determines the rank of a commit. */
export interface CommitClaim {
  /** The epoch on which it builds, 16 bytes. */
  readonly epoch: Uint8Array
  readonly by: AgentId
  readonly isByAdmin: boolean
  /** Whether it removes another member. */
  readonly isRemoval: boolean
  /**
   * SHA-256 of the commit as it was sent. Members that compare branches after a separation have no
   * keys for that, and use the hash of its signature.
   */
  readonly hash: Uint8Array
}

/**
 * Returns the rank of a commit. The lowest by `compareBytes` wins. You can include the result of a
 * consensus about the epoch, but it has to be the same for all members.
 */
export type CommitOrder = (claim: CommitClaim) => Uint8Array

/** The default order. */
export const deterministicOrder: CommitOrder = ({ epoch, by, isByAdmin, isRemoval, hash }) =>
  concatBytes(
    Uint8Array.of(isRemoval ? 0 : 1, isByAdmin ? 0 : 1),
    sha256(concatBytes(epoch, publicKeyOf(by))),
    hash,
  )

interface RankedCommit {
  /** The epoch on which it builds, and its charter. */
  readonly parent: string
  readonly charter: Charter
  readonly facts: CommitFacts
  readonly hash: Uint8Array
}

export function rankOf(
  order: CommitOrder,
  { parent, charter, facts, hash }: RankedCommit,
): Uint8Array {
  return order({
    epoch: hexDecode(parent) as Uint8Array,
    by: facts.by,
    isByAdmin: charter.admins.includes(facts.by),
    isRemoval: facts.removed.length > 0,
    hash,
  })
}
