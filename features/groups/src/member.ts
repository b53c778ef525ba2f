// The identity of a member: its agent, proved by the agent's own key, and its certificate if it has
// one (RFC 9420 §5.3). The signing key in the group is the agent's identity key, so an agent cannot
// be in a group twice or under another identity.

import { equalBytes } from '@myelin/base'
import { ed25519PublicBytes } from '@myelin/crypto'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { agentOf, decodeCertificate } from '@myelin/identity/x509'
import type { Credential } from 'ts-mls/credential.js'
import type { RatchetTree } from 'ts-mls/ratchetTree.js'

/** A member of a group. */
export interface GroupMember {
  readonly agent: AgentId
  /** Its certificate and those of the authorities above it, in DER. They have not been verified. */
  readonly certificates: readonly Uint8Array[]
}

/** Signs as the agent. The key can stay in a key provider. */
export interface GroupIdentity {
  readonly agent: AgentId
  /** The Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
  /** The same as in `GroupMember`. Read when the agent joins a group. */
  readonly certificates?: readonly Uint8Array[] | undefined
}

export function credentialOf({ publicKey, certificates = [] }: GroupIdentity): Credential {
  return certificates.length === 0
    ? { credentialType: 'basic', identity: publicKey }
    : { credentialType: 'x509', certificates: [...certificates] }
}

/** Whether a credential belongs to the agent with this signing key. */
export function isCredentialOf(credential: Credential, publicKey: Uint8Array): boolean {
  if (publicKey.length !== ed25519PublicBytes) return false
  if (credential.credentialType === 'basic') return equalBytes(credential.identity, publicKey)
  if (credential.credentialType !== 'x509') return false
  const [first] = credential.certificates
  const certificate = first && decodeCertificate(first)
  if (!certificate?.ok) return false
  const agent = agentOf(certificate.value)
  return agent.ok && agent.value === agentIdOf(publicKey)
}

interface Leaf {
  readonly credential: Credential
  readonly signaturePublicKey: Uint8Array
}

export function memberOf({ credential, signaturePublicKey }: Leaf): GroupMember {
  const certificates = credential.credentialType === 'x509' ? credential.certificates : []
  return { agent: agentIdOf(signaturePublicKey), certificates }
}

/** Returns the members by the index of their leaves. Blank leaves are left out. */
export function membersOf(tree: RatchetTree): Map<number, GroupMember> {
  const members = new Map<number, GroupMember>()
  for (let node = 0; node < tree.length; node += 2) {
    const found = tree[node]
    if (found?.nodeType === 'leaf') members.set(node / 2, memberOf(found.leaf))
  }
  return members
}

export function agentsOf(tree: RatchetTree): Set<AgentId> {
  return new Set([...membersOf(tree).values()].map(({ agent }) => agent))
}

/** Returns the members whose leaves list this extension among their capabilities (RFC 9420 §7.2). */
export function agentsWith(
  state: { readonly ratchetTree: RatchetTree },
  capability: number,
): AgentId[] {
  return state.ratchetTree.flatMap((node) =>
    node?.nodeType === 'leaf' && node.leaf.capabilities.extensions.includes(capability)
      ? memberOf(node.leaf).agent
      : [],
  )
}
