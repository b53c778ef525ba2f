// Access tickets of HTX 1.1 (§5.2): what a client shows a web site so that it opens the hidden service
// behind it. To everyone else, the site is just a site.
//
// payload = 01 · client key(32) · key id(8) · nonce(32) · ticket(32) · padding(24..64)
//
// The text binds the nonce to nothing. So a payload with another nonce is the same ticket, and the nonce has
// room for a proof of work (§6.3), which a key can ask for if its address is public.

import {
  ByteWriter,
  concatBytes,
  emptyBytes,
  hexEncode,
  type Random,
  RecentMap,
} from '@myelin/base'
import { equalConstantTime, hkdf, sha256, X25519KeyPair } from '@myelin/crypto'
import { findWork, isWorkDone, workBytes } from '@myelin/crypto/work'
import type { TicketKey } from '@myelin/transport/site-address'
import { ticketsSeenMax } from '../limits.ts'
import { drawWhole } from './chance.ts'

const version = 1
const [clientAt, idAt, nonceAt, ticketAt, paddingAt] = [1, 33, 41, 73, 105] as const
const saltContext = new TextEncoder().encode('betanet-ticket-v1')
const paddingBytes = [24, 64] as const
const hourMs = 3_600_000

/** What the service knows. */
export interface GateKey extends TicketKey {
  readonly pair: X25519KeyPair
}

/** Returns undefined if the key is none of X25519. */
export function createTicket(
  { id, publicKey }: TicketKey,
  { random, nowMs }: { readonly random: Random; readonly nowMs: number },
): Uint8Array | undefined {
  using client = X25519KeyPair.generate(random)
  const shared = client.agree(publicKey)
  if (shared === undefined) return undefined
  return new ByteWriter(192)
    .u8(version)
    .put(client.publicKey)
    .put(id)
    .put(random.fill(new Uint8Array(ticketAt - nonceAt)))
    .put(ticketOf(shared, id, hourOf(nowMs)))
    .put(random.fill(new Uint8Array(drawWhole(random, paddingBytes))))
    .finish()
}

/** Writes a proof of work into the payload. Calls `rest` every few milliseconds, which may throw to give up. */
export async function proveTicket(
  payload: Uint8Array,
  bits: number,
  rest: () => Promise<void>,
): Promise<void> {
  if (bits > 0) payload.set(await findWork(workedOf(payload), bits, rest), nonceAt)
}

/** The secret part of a ticket, for an hour since 1970. */
export function ticketOf(shared: Uint8Array, keyId: Uint8Array, hour: number): Uint8Array {
  const salt = sha256(concatBytes(saltContext, keyId, new ByteWriter(8).u64(BigInt(hour)).finish()))
  return hkdf('sha256', shared, salt, emptyBytes, 32)
}

/** Checks tickets for one service. A ticket is good for one connection. */
export class TicketGate {
  readonly #keys: () => readonly GateKey[]
  /** Each stands for a client key and an hour. */
  readonly #seen = new RecentMap<string, true>(ticketsSeenMax)

  /** `keys` returns those that are valid now. */
  constructor(keys: () => readonly GateKey[]) {
    this.#keys = keys
  }

  /**
   * Returns the key that the ticket names, if it has done the work for it. This costs no key exchange, and
   * strangers cannot pass it.
   */
  keyOf(payload: Uint8Array): GateKey | undefined {
    if (payload[0] !== version || payload.length < paddingAt) return undefined
    const id = payload.subarray(idAt, nonceAt)
    const key = this.#keys().find((one) => equalConstantTime(id, one.id))
    const work = payload.subarray(nonceAt, nonceAt + workBytes)
    return key && isWorkDone(workedOf(payload), work, key.workBits ?? 0) ? key : undefined
  }

  /** The clocks of both sides may be an hour apart. What follows the ticket in the payload is ignored. */
  accepts(payload: Uint8Array, nowMs: number): boolean {
    const key = this.keyOf(payload)
    const client = payload.subarray(clientAt, idAt)
    const shared = key?.pair.agree(client)
    if (key === undefined || shared === undefined) return false
    const ticket = payload.subarray(ticketAt, paddingAt)
    const hour = hourOf(nowMs)
    const [found] = [hour - 1, hour, hour + 1].filter((one) =>
      equalConstantTime(ticket, ticketOf(shared, key.id, one)),
    )
    if (found === undefined) return false
    // X25519 gives one secret for several encodings of a client key, so the ticket itself is remembered.
    const mark = hexEncode(ticket)
    if (this.#seen.peek(mark) !== undefined) return false
    this.#seen.take(mark, () => true)
    return true
  }
}

function workedOf(payload: Uint8Array): Uint8Array {
  return concatBytes(payload.subarray(0, nonceAt), payload.subarray(ticketAt, paddingAt))
}

function hourOf(nowMs: number): number {
  return Math.floor(nowMs / hourMs)
}
