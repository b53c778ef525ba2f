// Encrypted mail names its sender. A relay that keeps mail from mixes gets it in a second envelope, whose key everyone
// knows. So the relay learns for whom it is and not from whom, and all such mail counts as that of one sender.

import { type Clock, equalBytes, type Random, utf8Encode } from '@myelin/base'
import { Ed25519KeyPair, sha256 } from '@myelin/crypto'
import {
  type AgentId,
  agentIdOf,
  inspectSealedMail,
  openSealedMail,
  type PeerRecord,
  sealMail,
} from '@myelin/identity'
import { decodeEnvelope } from '@myelin/wire'
import type { Parcel } from './parcel.ts'

const wrappedType = 'mixed-mail'
const idBytes = 16
const hourMs = 3_600_000

export interface WrapOptions {
  readonly clock: Clock
  readonly random: Random
  /** That of the recipient. */
  readonly record: PeerRecord
}

let signer: Ed25519KeyPair | undefined

/** The sender of all wrapped mail. */
export function anonymousSender(): AgentId {
  return agentIdOf(anonymousSigner().publicKey)
}

/**
 * The parcel has nothing of the mail but its length and the hour in which it expires. Returns undefined if the mail
 * has expired, or the record has no key.
 */
export async function wrapMail(
  payload: Uint8Array,
  { clock, random, record }: WrapOptions,
): Promise<Parcel | undefined> {
  const inner = inspectSealedMail(payload, clock.wallMs())
  if (!inner.ok) return undefined
  // Exact times would show the clock of the sender.
  const createdMs = Math.floor(clock.wallMs() / hourMs) * hourMs
  const expiresMs = Math.ceil(inner.value.expiresMs / hourMs) * hourMs
  const id = random.fill(new Uint8Array(idBytes))
  const mail = { id, type: wrappedType, payload, createdMs, expiresMs }
  const sealed = await sealMail(mail, { signer: anonymousSigner(), record, random })
  const priority = 'normal'
  return sealed && { priority, entries: [{ priority, sequence: 1, id }], sealed }
}

/** Returns the encrypted mail inside; undefined for any other envelope. */
export function unwrapMail(
  sealed: Uint8Array,
  options: Parameters<typeof openSealedMail>[1],
): Uint8Array | undefined {
  const envelope = decodeEnvelope(sealed)
  if (!envelope.ok || !equalBytes(envelope.value.from, anonymousSigner().publicKey))
    return undefined
  const opened = openSealedMail(sealed, options)
  return opened.ok && opened.value.type === wrappedType ? opened.value.payload : undefined
}

function anonymousSigner(): Ed25519KeyPair {
  signer ??= Ed25519KeyPair.fromSeed(sha256(utf8Encode('myelin 2026 anonymous sender')))
  return signer
}
