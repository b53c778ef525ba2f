// Compares the post-quantum key that a peer has proved with its pin, its certificate and the
// setting `session.postQuantumPeers`. Neither a certificate nor a token replaces a pin.

import type { AgentId } from '@myelin/identity'
import type { CertifiedKey } from '@myelin/identity/x509'
import type { PostQuantumPin, PostQuantumPins } from './post-quantum-pins.ts'

export interface PostQuantumRule {
  readonly pins: PostQuantumPins
  readonly peers: 'pin' | 'require' | 'require-known'
}

export interface ProvedKey {
  readonly agent: AgentId
  readonly key: string | undefined
  /** What its valid certificate names. */
  readonly certified?: CertifiedKey | undefined
}

export type PostQuantumFault =
  | 'post_quantum_key_missing'
  | 'post_quantum_key_changed'
  | 'post_quantum_key_unknown'

export function postQuantumFault(
  { pins, peers }: PostQuantumRule,
  proved: ProvedKey,
): PostQuantumFault | undefined {
  const { agent, key, certified } = proved
  const pin = pins.get(agent)
  const expected = [pin, certified].filter((one) => one !== undefined)
  if (key === undefined)
    return expected.length > 0 || peers !== 'pin' ? 'post_quantum_key_missing' : undefined
  if (expected.some((one) => one.key !== key)) return 'post_quantum_key_changed'
  const isKnown = certified?.isPostQuantum === true || (pin !== undefined && pin.source !== 'met')
  if (isKnown) return undefined
  // Without room for its pin, the next key of this agent would be accepted, too.
  const isUnpinnable = peers === 'require' && pin === undefined && pins.isFull
  return peers === 'require-known' || isUnpinnable ? 'post_quantum_key_unknown' : undefined
}

/** The pin to store for an admitted peer, if it has none or a weaker one. */
export function newPin({ pins }: PostQuantumRule, proved: ProvedKey): PostQuantumPin | undefined {
  const { agent, key, certified } = proved
  const source = certified?.isPostQuantum === true ? 'certificate' : 'met'
  const before = pins.get(agent)
  const isNew = before === undefined ? !pins.isFull : before.source === 'met' && source !== 'met'
  return key !== undefined && isNew ? { agent, key, source } : undefined
}
