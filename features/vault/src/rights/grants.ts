// How a checkpoint shows that its signer is an owner. A copy may need the checkpoint before it can take the
// permits that say so, so these travel with it.

import { equalBytes } from '@myelin/base'
import { verifyEd25519 } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { type Batch, signedBytes } from '../batches/batch.ts'
import { isPermits } from '../batches/content.ts'
import { decodePermits, isOwning } from './permits.ts'

export interface Granting {
  readonly vault: Uint8Array
  /** Batches with permits, the oldest first. */
  readonly grants: readonly Batch[]
  /** What the copy knows by itself. */
  readonly owners: {
    isOwner(agent: AgentId): boolean
    /** Whether the agent has stopped being an owner after the permit with this version. */
    wasRemoved(agent: AgentId, version: number): boolean
  }
}

export function leadsToOwner(signer: AgentId, { vault, grants, owners }: Granting): boolean {
  if (owners.isOwner(signer)) return true
  const granted = new Set<AgentId>()
  for (const { id, head, signature, content } of grants) {
    const author = agentIdOf(head.writer)
    const permits = isPermits(content) ? decodePermits(content) : undefined
    if (!permits?.ok || !(granted.has(author) || owners.isOwner(author))) continue
    if (!equalBytes(head.vault, vault) || !verifyEd25519(head.writer, signedBytes(id), signature))
      return false
    for (const permit of permits.value)
      if (isOwning(permit) && !owners.wasRemoved(permit.agent, permit.version))
        granted.add(permit.agent)
  }
  return granted.has(signer)
}
