// Resumes an earlier connection with the ticket that its server gave (RFC 8446 §4.2.11). No data is sent
// before the server has answered, because anyone could repeat it.

import { ByteWriter, concatBytes } from '@myelin/base'
import { concealFields } from '@myelin/crypto'
import { padHello } from './hello/amend-hello.ts'
import { type ClientHello, encodeClientHello } from './hello/client-hello.ts'
import { digest, hashBytes, KeySchedule, type TlsHash } from './key-schedule.ts'
import { extensionTypes } from './messages/handshake-types.ts'
import type { NewTicket } from './messages/server-messages.ts'
import type { Transcript } from './transcript.ts'

/** Use it for one connection only, so that others cannot see that two belong together (§C.4). */
export interface SessionTicket {
  readonly hash: TlsHash
  readonly key: Uint8Array
  readonly ticket: Uint8Array
  readonly ageAdd: number
  readonly receivedMs: number
  readonly expiresMs: number
}

export function sessionTicket(
  { ticket, ageAdd, lifetimeMs }: Pick<NewTicket, 'ticket' | 'ageAdd' | 'lifetimeMs'>,
  { hash, key, nowMs }: { hash: TlsHash; key: Uint8Array; nowMs: number },
): SessionTicket {
  const expiresMs = nowMs + lifetimeMs
  // The record that it came in is not kept.
  const own = { hash, key, ticket: ticket.slice(), ageAdd, receivedMs: nowMs, expiresMs }
  return concealFields(own, 'key', 'ticket')
}

/** Returns the message with the ticket, and with the proof that this side knows its key. */
export function encodeWithTicket(
  hello: ClientHello,
  ticket: SessionTicket,
  { nowMs, transcript }: { readonly nowMs: number; readonly transcript: Transcript | undefined },
): Uint8Array {
  const binderBytes = hashBytes[ticket.hash]
  const age = (nowMs - ticket.receivedMs + ticket.ageAdd) % 2 ** 32
  const identity = new ByteWriter(256).bytes16(ticket.ticket).u32(age).finish()
  const body = new ByteWriter(512).bytes16(identity).u16(binderBytes + 1)
  body.u8(binderBytes).put(new Uint8Array(binderBytes))
  const extension = { type: extensionTypes.preSharedKey, body: body.finish() }
  const padded = transcript === undefined ? padHello(hello, extension.body.length + 4) : hello
  const message = encodeClientHello({
    ...padded,
    extensions: [...padded.extensions, extension],
  })
  // §4.2.11.2: all before the list of proofs, which has a length of two bytes.
  const proven = message.subarray(0, -(binderBytes + 3))
  using schedule = new KeySchedule(ticket.hash, ticket.key)
  const binder = schedule.binder(transcript?.hash(proven) ?? digest(ticket.hash, proven))
  return concatBytes(message.subarray(0, -binderBytes), binder)
}
