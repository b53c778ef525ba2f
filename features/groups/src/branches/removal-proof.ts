// Proves to an agent that it was removed, however many epochs it has missed: the signed amendment
// that lists it as removed, after those that have changed the admins before. Each has to be signed by
// an admin of the charter before it, beginning with the charter that the agent knows.

import { equalBytes } from '@myelin/base'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { charterOf } from '../epochs/charter.ts'
import type { PublicState } from '../epochs/commit-rules.ts'
import { lineageLengthMax } from '../limits.ts'
import { amendedCharter, decodeLink, isSignedBy, type Link } from './link.ts'

export interface RemovalProof {
  readonly links: readonly Uint8Array[]
  /** The number of the epoch that the last link has begun. */
  readonly epoch: number
}

/** `amendments` are encoded links, the oldest first. Returns undefined if none removes the agent. */
export function proveRemoval(
  agent: AgentId,
  amendments: readonly Uint8Array[],
): RemovalProof | undefined {
  const links: Uint8Array[] = []
  let proof: RemovalProof | undefined
  for (const bytes of amendments) {
    const link = decodeLink(bytes)
    const after = link && amendedCharter(link)
    if (link === undefined || after === undefined) continue
    const before = charterOf(link)
    const isRemoval = after.removed.includes(agent) && !before.removed.includes(agent)
    if (isRemoval || String(after.admins) !== String(before.admins)) links.push(bytes)
    if (isRemoval)
      proof = { links: links.slice(-lineageLengthMax), epoch: Number(link.groupContext.epoch) + 1 }
  }
  return proof
}

interface RemovalClaim {
  readonly agent: AgentId
  readonly links: readonly Link[]
  /** Amendments on epochs before this one are outdated. */
  readonly since: number
}

/** Returns the admin that has removed the agent, or undefined if the links do not prove it. */
export async function verifyRemoval(
  ours: PublicState,
  { agent, links, since }: RemovalClaim,
  suite: CiphersuiteImpl,
): Promise<AgentId | undefined> {
  let { admins } = charterOf(ours)
  let first = BigInt(since)
  for (const link of links) {
    const { groupId, epoch } = link.groupContext
    if (epoch < first) continue
    const after = amendedCharter(link)
    if (after === undefined || !equalBytes(groupId, ours.groupContext.groupId)) return undefined
    const by = await signerOf(link, admins, suite)
    if (by === undefined) return undefined
    if (after.removed.includes(agent)) return by
    admins = after.admins
    first = epoch + 1n
  }
  return undefined
}

async function signerOf(
  link: Link,
  agents: readonly AgentId[],
  suite: CiphersuiteImpl,
): Promise<AgentId | undefined> {
  for (const agent of agents) if (await isSignedBy(link, publicKeyOf(agent), suite)) return agent
  return undefined
}
