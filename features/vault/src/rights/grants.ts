// How a checkpoint shows that its signer is an owner. A copy may need the checkpoint before it can take the
// permits that say so, so these travel with it.

import { equalBytes } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { type Batch, signedBytes } from '../batches/batch.ts'
import { isPermits } from '../batches/content.ts'
import { decodePermits, type SignedPermit, signedPermit } from './permits.ts'
import { isOwning } from './rules.ts'

/** The permits of these batches whose signers have been owners. The oldest batch is the first. */
export function carriedPermits(
  grants: readonly Batch[],
  vault: Uint8Array,
  founder: AgentId,
): readonly SignedPermit[] {
  const granted = new Set([founder])
  const carried: SignedPermit[] = []
  for (const { id, head, signature, content } of grants) {
    const author = agentIdOf(head.writer)
    const permits = isPermits(content) ? decodePermits(content) : undefined
    if (!permits?.ok || !granted.has(author)) continue
    if (!equalBytes(head.vault, vault) || !verifyEd25519(head.writer, signedBytes(id), signature))
      return []
    for (const permit of permits.value) {
      if (isOwning(permit)) granted.add(permit.agent)
      carried.push(signedPermit(permit, author))
    }
  }
  return carried
}
