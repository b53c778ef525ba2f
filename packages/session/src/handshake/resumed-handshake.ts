// The handshake of two agents that have a ticket from their last session: Noise NNpsk0 with the
// ticket's secret as the psk. It needs no signatures, static keys or KEM. The ephemeral keys
// provide forward secrecy. The secret proves the peer's identity and brings the post-quantum
// protection of the original handshake (spec/session-protocol.md §3.5, design/decisions/0011).
//
//   initiator                                         responder
//   5 · ticket id · noise(hello)         ->           the ticket is spent once the hello has opened under it
//              <-              noise(accept)          or `declined`: go on with a full handshake
//   confirmation                         ->           the caller holds the keys, here and now
//
// With early data (early-data.ts) the first byte is 6, and there is no confirmation: the initiator's
// first record takes its place.
//
// A ticket replaces only the proof of identity. Time, nonce, negotiation and the validity of the
// peer's record are checked as usual, and `Established` goes to the same decision about the peer.

import { concatBytes, ok } from '@myelin/base'
import { equalConstantTime, HandshakeState, wipe } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { handshakePatterns, offerOf } from '../negotiation.ts'
import { firstByte, needsP256, protocolOf, readFirstByte } from './curves.ts'
import { decodeEarlyHello, type EarlyData, encodeEarlyHello } from './early-data.ts'
import {
  decodeAccept,
  encodeAccept,
  encodeHello,
  type Hello,
  noCertificates,
  nonceBytes,
} from './handshake-payload.ts'
import {
  acceptOf,
  type Established,
  failed,
  forget,
  type HandshakeContext,
  type HandshakeStep,
  isRecordValid,
  openMessage,
  outcomeOf,
  prologue,
  shownBy,
  verifyAccept,
  verifyHello,
} from './handshake-steps.ts'
import { confirmationOf, ticketIdBytes } from './resumption-secret.ts'
import type { Ticket } from './resumptions.ts'

const pattern = 'NNpsk0'
const { number } = handshakePatterns[pattern]
/** Takes the place of that number if the hello comes with early data. */
const earlyNumber = 6

/**
 * The answer if the ticket is unknown or has been used, or if the hello cannot be decrypted with
 * it.
 */
export const declined: Uint8Array = Uint8Array.of(0)

/** Whether a first message asks for this handshake. */
export function asksToResume(bytes: Uint8Array): boolean {
  return [number, earlyNumber].includes(readFirstByte(bytes).number)
}

/**
 * Takes out the ticket for a call. A ticket belongs to one agent, so the callee must be known. Join
 * tokens are only shown in full handshakes.
 */
export function ticketFor(context: Call, nowMs: number): Ticket | undefined {
  const { resumptions, expected, token, staticKey } = context
  if (resumptions === undefined || expected === undefined || token !== undefined) return undefined
  const ticket = resumptions.take(expected, shownBy(context))
  if (ticket === undefined) return undefined
  const isSameKey = staticKey === undefined || equalConstantTime(staticKey, ticket.peer.staticKey)
  if (isSameKey && isUsable(ticket, context, nowMs)) return ticket
  wipe(ticket.secret)
  return undefined
}

interface Call extends HandshakeContext {
  readonly expected?: AgentId | undefined
  readonly token?: Uint8Array | undefined
  readonly staticKey?: Uint8Array | undefined
}

/**
 * Starts as the initiator and uses up the ticket. `full` begins a full handshake if the responder
 * declines.
 */
export function beginResumption<Next>(
  context: HandshakeContext,
  ticket: Ticket,
  full: (nowMs: number) => { readonly send: Uint8Array; readonly next: Next },
  { nowMs, early }: { readonly nowMs: number; readonly early: EarlyData | undefined },
): { send: Uint8Array; next: AwaitingResumption<Next> } {
  const isEarly = early !== undefined
  const noise = noiseFor(context, ticket, { initiator: true, isEarly })
  const nonce = context.random.fill(new Uint8Array(nonceBytes))
  context.nonces.accept(nonce)
  const hello: Hello = { timestampMs: Math.floor(nowMs), nonce, ...offerOf(context.abilities) }
  const encoded = encodeHello(hello)
  const message = noise.writeMessage(isEarly ? encodeEarlyHello(encoded, early) : encoded)
  // Noise has mixed in the secret, and no later token needs it.
  wipe(ticket.secret)
  const first = firstByte(isEarly ? earlyNumber : number, needsP256(context, ticket.peer.staticKey))
  const send = concatBytes(first, ticket.id, message)
  return { send, next: new AwaitingResumption(context, noise, ticket, { hello, early }, full) }
}

/** The content of the first packet. */
interface Sent {
  readonly hello: Hello
  readonly early: EarlyData | undefined
}

/** The initiator's state between its hello and the responder's accept. */
export class AwaitingResumption<Next> {
  readonly #context: HandshakeContext
  readonly #noise: HandshakeState
  readonly #ticket: Ticket
  readonly #sent: Sent
  readonly #full: (nowMs: number) => { readonly send: Uint8Array; readonly next: Next }

  constructor(
    context: HandshakeContext,
    noise: HandshakeState,
    ticket: Ticket,
    sent: Sent,
    full: (nowMs: number) => { readonly send: Uint8Array; readonly next: Next },
  ) {
    this.#context = context
    this.#noise = noise
    this.#ticket = ticket
    this.#sent = sent
    this.#full = full
  }

  receive(bytes: Uint8Array, nowMs: number): HandshakeStep<Next> {
    // Any machine on the way could have sent this. What follows is the handshake that would have
    // taken place without a ticket.
    if (bytes.length === declined.length && bytes[0] === declined[0]) {
      this.dispose()
      return { kind: 'continue', ...this.#full(nowMs) }
    }
    const context = this.#context
    const { peer, credentials, postQuantumKey } = this.#ticket
    const opened = openMessage(this.#noise, bytes)
    if (!(opened instanceof Uint8Array)) return opened
    const decoded = decodeAccept(opened)
    if (!decoded.ok) return failed('SESSION_HANDSHAKE_MALFORMED', decoded.fault)
    const accept = decoded.value
    if (accept.record.length > 0 || accept.certificates.length > 0 || accept.binding)
      return failed('SESSION_HANDSHAKE_MALFORMED', 'a record, which the ticket stands for')
    const agreement = verifyAccept(context, accept, nowMs)
    if ('kind' in agreement) return agreement
    if (!isRecordValid(peer, context, nowMs)) return failed('SESSION_PEER_RECORD_EXPIRED')
    const { hello, early } = this.#sent
    const epochMs = hello.timestampMs
    const outcome = { pattern, agreement, peer, credentials, token: undefined, epochMs } as const
    const established = outcomeOf(
      this.#noise,
      context,
      { ...outcome, early, postQuantumKey },
      this.#ticket,
    )
    if (early !== undefined) return { kind: 'established', established }
    const { secrets, transcript } = established
    const send = confirmationOf(secrets.exporter, transcript, accept.challenge)
    return { kind: 'established', send, established }
  }

  dispose(): void {
    this.#noise[Symbol.dispose]()
  }
}

/**
 * Starts as the responder, with a first message that asks to resume. `full` waits for a full
 * handshake if this side declines.
 */
export function answerResumption<Next>(
  context: HandshakeContext,
  bytes: Uint8Array,
  full: () => Next,
  nowMs: number,
): HandshakeStep<AwaitingConfirmation | Next> {
  const decline = () => ({ kind: 'continue', send: declined, next: full() }) as const
  const { resumptions } = context
  const messageAt = 1 + ticketIdBytes
  if (bytes.length < messageAt) return failed('SESSION_HANDSHAKE_MALFORMED', 'no ticket')
  const ticket = resumptions?.find(bytes.subarray(1, messageAt), shownBy(context))
  if (resumptions === undefined || ticket === undefined || !isUsable(ticket, context, nowMs))
    return decline()
  const first = readFirstByte(bytes)
  if (first.isP256 !== needsP256(context, ticket.peer.staticKey)) return decline()
  const isEarly = first.number === earlyNumber
  if (isEarly && ticket.takesEarlyData !== true) return decline()
  const noise = noiseFor(context, ticket, { initiator: false, isEarly })
  const opened = openMessage(noise, bytes.subarray(messageAt))
  // Anyone who has seen the id can send it, so the owner must not lose the ticket because of that.
  if (!(opened instanceof Uint8Array)) return decline()
  resumptions.spend(ticket)
  const parts = isEarly ? decodeEarlyHello(opened) : ok({ hello: opened, early: undefined })
  if (!parts.ok) {
    noise[Symbol.dispose]()
    return failed('SESSION_HANDSHAKE_MALFORMED', parts.fault)
  }
  const judged = verifyHello(context, parts.value.hello, nowMs)
  if ('kind' in judged) {
    noise[Symbol.dispose]()
    return judged
  }
  const { hello, agreement } = judged
  const challenge = context.random.fill(new Uint8Array(nonceBytes))
  const timestampMs = Math.floor(nowMs)
  const accept = acceptOf(agreement, {
    challenge,
    timestampMs,
    record: noCertificates,
    certificates: noCertificates,
  })
  const send = noise.writeMessage(encodeAccept(accept))
  const { peer, credentials } = ticket
  const outcome = {
    pattern,
    agreement,
    peer,
    credentials,
    token: undefined,
    epochMs: hello.timestampMs,
    early: parts.value.early,
    postQuantumKey: ticket.postQuantumKey,
  } as const
  const established = outcomeOf(noise, context, outcome, ticket)
  if (isEarly) return { kind: 'established', send, established }
  return { kind: 'continue', send, next: new AwaitingConfirmation(context, established, challenge) }
}

/**
 * The responder's state between its accept and the confirmation, which only a holder of the keys
 * can send.
 */
export class AwaitingConfirmation {
  readonly #context: HandshakeContext
  readonly #established: Established
  readonly #expected: Uint8Array

  constructor(context: HandshakeContext, established: Established, challenge: Uint8Array) {
    const { secrets, transcript } = established
    this.#context = context
    this.#established = established
    this.#expected = confirmationOf(secrets.exporter, transcript, challenge)
  }

  receive(bytes: Uint8Array, nowMs: number): HandshakeStep<never> {
    const established = this.#established
    if (!equalConstantTime(bytes, this.#expected)) {
      this.dispose()
      return failed('SESSION_CHALLENGE')
    }
    if (!isRecordValid(established.peer, this.#context, nowMs)) {
      this.dispose()
      return failed('SESSION_PEER_RECORD_EXPIRED')
    }
    return { kind: 'established', established }
  }

  dispose(): void {
    forget(this.#established)
  }
}

function noiseFor(
  context: HandshakeContext,
  ticket: Ticket,
  { initiator, isEarly }: { readonly initiator: boolean; readonly isEarly: boolean },
): HandshakeState {
  const { channelBinding = noCertificates, random } = context
  return new HandshakeState({
    protocolName: protocolOf(pattern, needsP256(context, ticket.peer.staticKey)),
    initiator,
    prologue: prologue(
      pattern,
      ticket.id,
      channelBinding,
      Uint8Array.from(isEarly ? [earlyNumber] : []),
    ),
    psks: [ticket.secret],
    random,
  })
}

/** Whether the peer's record is valid and the setting for hybrid handshakes is respected. */
function isUsable(ticket: Ticket, context: HandshakeContext, nowMs: number): boolean {
  if (context.requireHybrid && !ticket.isHybrid) return false
  return isRecordValid(ticket.peer, context, nowMs)
}
