// What a session leaves for the next one between the same two agents (spec/session-protocol.md §3.5). Both
// sides derive it, so it is never sent:
//
//   tickets             = HKDF-Expand(initiator's split key, "myelin tickets", 32) xor the same of the responder's
//   secret(32) ‖ id(16) = HKDF-Expand(tickets, "myelin resumption" ‖ transcript, 48)
//   confirmation(32)    = HKDF-Expand(exporter, "myelin confirm" ‖ transcript ‖ challenge, 32)
//
// `tickets` is independent of the exporter, which lives as long as the session, and is wiped at
// once. So a used ticket cannot be derived again.

import { concatBytes, utf8Encode } from '@myelin/base'
import {
  type CipherState,
  hkdfExpand,
  keepSecret,
  noisePskBytes,
  secretArray,
  wipe,
} from '@myelin/crypto'
import { mixExporter } from '../records/exporter.ts'

/** What is needed to resume a session. */
export interface Resumption {
  /** Identifies the secret on the wire. */
  readonly id: Uint8Array
  readonly secret: Uint8Array
  /** Whether the original handshake had the post-quantum part. */
  readonly isHybrid: boolean
  /** Whether both sides have agreed that the next session may begin with early data. */
  readonly takesEarlyData?: boolean
  /** This agent's own peer record and certificates, as the peer knows them. */
  readonly shown: Uint8Array
  /**
   * Monotonic time, taken from the full handshake at the beginning. Undefined for that handshake
   * itself.
   */
  readonly expiresMs: number | undefined
}

export const ticketIdBytes = 16
export const confirmationBytes = 32

const ticketsLabel = utf8Encode('myelin tickets')
const resumptionLabel = utf8Encode('myelin resumption')
const confirmLabel = utf8Encode('myelin confirm')

/**
 * Returns the secret from which tickets are derived. The caller wipes it. The split keys still
 * belong to their owner.
 */
export function ticketsSecret(split: {
  readonly send: CipherState
  readonly receive: CipherState
}): Uint8Array {
  const tickets = secretArray(noisePskBytes)
  for (const cipher of [split.send, split.receive]) {
    const key = cipher.exportKey()
    mixExporter(tickets, key, ticketsLabel)
    wipe(key)
  }
  return tickets
}

/** Derives the ticket and wipes `tickets`. */
export function resumptionOf(
  tickets: Uint8Array,
  transcript: Uint8Array,
  rest: Omit<Resumption, 'id' | 'secret'>,
): Resumption {
  const info = concatBytes(resumptionLabel, transcript)
  const bytes = hkdfExpand('sha256', tickets, info, noisePskBytes + ticketIdBytes)
  wipe(tickets)
  const secret = keepSecret(bytes.subarray(0, noisePskBytes))
  const id = bytes.slice(noisePskBytes)
  wipe(bytes)
  return { ...rest, id, secret }
}

/** The value with which the initiator proves that it has the keys of this handshake. */
export function confirmationOf(
  exporter: Uint8Array,
  transcript: Uint8Array,
  challenge: Uint8Array,
): Uint8Array {
  const info = concatBytes(confirmLabel, transcript, challenge)
  return hkdfExpand('sha256', exporter, info, confirmationBytes)
}
