// Compares the post-quantum key that a peer has proved with its pin, its certificate and the
// setting `session.postQuantumPeers`. Only a later certificate of post-quantum authorities replaces
// a pin, and only one that came from such a certificate.

import { certifiedPin, type PostQuantumPin, type PostQuantumPins } from '@myelin/home'
import type { AgentId } from '@myelin/identity'
import type { CertifiedKey } from '@myelin/identity/x509'

export interface PostQuantumRule {
  readonly pins: PostQuantumPins
  readonly peers: 'pin' | 'require' | 'require-known'
}

export interface DatedKey extends CertifiedKey {
  /** The start of its certificate, as Unix time in ms. */
  readonly certifiedMs?: number
}

export interface ProvedKey {
  readonly agent: AgentId
  readonly key: string | undefined
  /** What its valid certificate names. */
  readonly certified?: DatedKey | undefined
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
  const pin = replacementPin(pins, agent, certified) ?? pins.get(agent)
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

/** The pin to store for an admitted peer, if it has none, a weaker one or an outdated one. */
export function newPin({ pins }: PostQuantumRule, proved: ProvedKey): PostQuantumPin | undefined {
  const { agent, key, certified } = proved
  if (key === undefined) return undefined
  const offered = pinOf(agent, certified ?? { key, isPostQuantum: false })
  const before = pins.get(agent)
  if (before !== undefined) return certifiedPin(before, offered)
  return pins.isFull ? undefined : offered
}

/** Undefined unless a certificate replaces the pinned key by another. */
export function replacementPin(
  pins: PostQuantumPins,
  agent: AgentId,
  certified: DatedKey | undefined,
): PostQuantumPin | undefined {
  const before = pins.get(agent)
  if (before === undefined || certified === undefined || before.key === certified.key)
    return undefined
  return certifiedPin(before, pinOf(agent, certified))
}

function pinOf(agent: AgentId, { key, isPostQuantum, certifiedMs = 0 }: DatedKey): PostQuantumPin {
  return isPostQuantum
    ? { agent, key, source: 'certificate', certifiedMs }
    : { agent, key, source: 'met' }
}
