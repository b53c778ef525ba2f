// A mesh pass: the mesh key certifies that an agent belongs to its mesh, with which roles and until
// when. It is a part of the agent's peer record, so both sides of a handshake see it:
//
//   version(1) · expiresMs(u64) · roleCount(u8) · {length(u8) · role} · signature(64)
//     by the mesh key, over "myelin mesh pass 1" ‖ agent(32) ‖ all before
//
// A pass does not name its mesh, and an Ed25519 signature does not reveal the key that made it (RFC
// 8032 §5.1.6 hashes the key). So a stranger who sees many passes does not learn which agents
// belong together.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  err,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { type Ed25519KeyPair, ed25519SignatureBytes, verifyEd25519 } from '@myelin/crypto'
import { type AgentId, publicKeyOf } from '../agent-id.ts'
import { IdentityError } from '../errors.ts'
import { passBytesMax, rolesPerAgentMax, verifiedPassesMax } from '../limits.ts'
import { VerifiedRecords } from '../verified-records.ts'

/** What a mesh pass certifies. */
export interface MeshMembership {
  readonly roles: readonly string[]
  /** When the membership ends, as Unix time in ms. */
  readonly expiresMs: number
}

/** Why a mesh pass is not valid. */
export type MeshPassFault = 'pass_malformed' | 'pass_expired' | 'pass_signature'

const version = 1
const domain = utf8Encode('myelin mesh pass 1')
/** All open sessions are judged again whenever another agent is trusted. */
const verified = new VerifiedRecords(verifiedPassesMax)

/** Throws `IDENTITY_MESH` if the roles are too long. */
export function signMeshPass(
  key: Pick<Ed25519KeyPair, 'sign'>,
  agent: AgentId,
  { roles, expiresMs }: MeshMembership,
): Uint8Array {
  const writer = new ByteWriter(128).u8(version).u53(Math.floor(expiresMs)).u8(roles.length)
  for (const role of roles) {
    const name = utf8Encode(role)
    writer.u8(name.length).put(name)
  }
  const body = writer.finish()
  if (roles.length > rolesPerAgentMax || body.length + ed25519SignatureBytes > passBytesMax) {
    const message = 'the roles are too long for a mesh pass; use fewer or shorter roles'
    throw new IdentityError('IDENTITY_MESH', message, { kind: 'usage' })
  }
  return concatBytes(body, key.sign(signedBytes(agent, body)))
}

/**
 * The signature is checked last, because that takes the longest. A pass of another mesh has no
 * valid one here.
 */
export function checkMeshPass(
  publicKey: Uint8Array,
  agent: AgentId,
  pass: Uint8Array,
  nowMs: number,
): Result<MeshMembership, MeshPassFault> {
  if (pass.length <= ed25519SignatureBytes || pass.length > passBytesMax)
    return err('pass_malformed')
  const body = pass.subarray(0, pass.length - ed25519SignatureBytes)
  const reader = new ByteReader(body)
  const isKnown = reader.u8() === version
  const expiresMs = reader.u53()
  const roleCount = reader.u8()
  if (!isKnown || roleCount > rolesPerAgentMax) return err('pass_malformed')
  const roles: string[] = []
  for (let i = 0; i < roleCount; i += 1) roles.push(utf8Decode(reader.take(reader.u8())) ?? '')
  if (!reader.isComplete || roles.includes('')) return err('pass_malformed')
  if (nowMs >= expiresMs) return err('pass_expired')
  const [signed, signature] = [signedBytes(agent, body), pass.subarray(body.length)]
  const isGenuine = verified.check(concatBytes(publicKey, signed, signature), () =>
    verifyEd25519(publicKey, signed, signature),
  )
  // An array that has grown has room for 17 items, and the roles are kept as long as the pass lasts.
  return isGenuine ? ok({ roles: roles.slice(), expiresMs }) : err('pass_signature')
}

function signedBytes(agent: AgentId, body: Uint8Array): Uint8Array {
  return concatBytes(domain, publicKeyOf(agent), body)
}
