// Agent ids: an Ed25519 public key in the text form of its libp2p peer id. As the libp2p peer id
// specification says, the key's protobuf (KeyType 1 = Ed25519, 32 bytes) is short enough for the
// identity multihash, which is written in base58btc.

import { type Brand, equalBytes, err, ok, type Result } from '@myelin/base'
import { base58 } from '@scure/base'
import { IdentityError } from './errors.ts'

/**
 * The text form of an agent's public key, `12D3KooW…`. Equal agents have equal texts, so it can be
 * a map key.
 */
export type AgentId = Brand<string, 'AgentId'>

/** Why a text is no agent id. */
export type AgentIdFault = 'agent_id_base58' | 'agent_id_key_type'

// Identity multihash (00), length 36 · protobuf field 1, varint 1 (Ed25519) · field 2, 32 bytes.
const prefix = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20)
const publicKeyBytes = 32
/** Base58 of 38 bytes has 52 characters. Longer text is refused before it is decoded. */
const agentIdTextMax = 64
const copiedTextMax = 256

/** Returns the id of a 32-byte Ed25519 public key. Throws for keys of another length. */
export function agentIdOf(publicKey: Uint8Array): AgentId {
  if (publicKey.length !== publicKeyBytes) {
    throw new IdentityError(
      'IDENTITY_AGENT_ID',
      'an agent id needs an Ed25519 public key of 32 bytes',
      { kind: 'usage' },
    )
  }
  const bytes = new Uint8Array(prefix.length + publicKeyBytes)
  bytes.set(prefix)
  bytes.set(publicKey, prefix.length)
  return base58.encode(bytes) as AgentId
}

/** Checks the text of an agent id. */
export function parseAgentId(text: string): Result<AgentId, AgentIdFault> {
  const publicKey = decode(text)
  if (typeof publicKey === 'string') return err(publicKey)
  return ok(text as AgentId)
}

/**
 * Finds the id in text that was copied with surrounding spaces, quotes, brackets or a full stop.
 * Returns undefined for any other text. A damaged id is a fault, because it cannot be a name
 * either.
 */
export function readAgentId(written: string): Result<AgentId, 'agent_id_broken'> | undefined {
  if (written.length > copiedTextMax || !written.includes('12D3KooW')) return undefined
  const word = written.replace(/^[\s\p{P}\p{S}\p{Cf}]+|[\s\p{P}\p{S}\p{Cf}]+$/gu, '')
  const parsed = parseAgentId(word)
  if (parsed.ok) return parsed
  return /^12D3KooW[0-9A-Za-z]{16,}$/.test(word) ? err('agent_id_broken') : undefined
}

/**
 * Returns the 32-byte Ed25519 public key of an id, as a new copy. Throws if the text is no agent
 * id.
 */
export function publicKeyOf(agent: AgentId): Uint8Array {
  const publicKey = decode(agent)
  if (typeof publicKey === 'string') {
    throw new IdentityError(
      'IDENTITY_AGENT_ID',
      `"${agent}" is not an agent id: expected 12D3KooW…`,
      { kind: 'usage' },
    )
  }
  return publicKey
}

/** Returns a short form for display, `12D3KooWAbC…xyz`. Never use it for comparison. */
export function shortAgentId(agent: AgentId): string {
  return `${agent.slice(8, 14)}…${agent.slice(-4)}`
}

function decode(text: string): Uint8Array | AgentIdFault {
  if (text.length > agentIdTextMax) return 'agent_id_base58'
  let bytes: Uint8Array
  try {
    bytes = base58.decode(text)
  } catch {
    return 'agent_id_base58'
  }
  if (bytes.length !== prefix.length + publicKeyBytes) return 'agent_id_key_type'
  if (!equalBytes(bytes.subarray(0, prefix.length), prefix)) return 'agent_id_key_type'
  return bytes.slice(prefix.length)
}
