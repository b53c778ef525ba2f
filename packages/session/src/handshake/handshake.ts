// The handshake as a pure state machine: Noise XKhfs if the responder's peer record is known, and
// XXhfs if only its agent id is. Bytes and time go in; bytes, agreement and peer come out.
//
//   initiator                                         responder
//   pattern(1) · noise(hello)            ->           time, nonce, offer checked before any key is derived
//              <-              noise(accept)          record binds the static key to the agent
//   noise(finish)                        ->           the challenge answered, the initiator's record
//
// A caller that has a ticket of an earlier session uses the shorter handshake in
// resumed-handshake.ts. With an agent in FIPS mode, both run on another curve (curves.ts).
//
// Each state has only the steps that are possible in it, so a step out of turn does not compile. A
// state is used once. Other parts decide whether the peer is trusted, based on `Established`.

import { concatBytes } from '@myelin/base'
import { equalConstantTime, HandshakeState } from '@myelin/crypto'
import { type AgentId, decodePeerRecord, type PeerRecord } from '@myelin/identity'
import type { SessionErrorCode } from '../errors.ts'
import {
  type Agreement,
  type HandshakePattern,
  handshakePatterns,
  offerOf,
  patternOfNumber,
} from '../negotiation.ts'
import { decodeCredentials } from './credentials.ts'
import {
  askedForP256,
  decodeRecordField,
  encodeRecordField,
  firstByte,
  hasP256,
  hasP256Only,
  isKeyOfRecord,
  isP256Handshake,
  needsP256,
  ownStaticKey,
  peerStaticKey,
  protocolOf,
  readFirstByte,
} from './curves.ts'
import type { EarlyData } from './early-data.ts'
import {
  decodeAccept,
  decodeFinish,
  encodeAccept,
  encodeFinish,
  encodeHello,
  type Hello,
  noCertificates,
  nonceBytes,
} from './handshake-payload.ts'
import {
  acceptOf,
  certificatesFor,
  failed,
  type HandshakeContext,
  type HandshakeStep,
  isRecordValid,
  openMessage,
  outcomeOf,
  prologue,
  type VerifiedHello,
  verifyAccept,
  verifyHello,
} from './handshake-steps.ts'
import { type OwnBinding, proofOffer, unprovedOf } from './proof-parts.ts'
import {
  type AwaitingConfirmation,
  type AwaitingResumption,
  answerResumption,
  asksToResume,
  beginResumption,
} from './resumed-handshake.ts'
import type { Ticket } from './resumptions.ts'

/** What the initiator needs. */
export interface InitiatorContext extends HandshakeContext {
  /** The agent that has to answer. Without it any agent may answer, and the caller decides. */
  readonly expected?: AgentId | undefined
  /** The responder's static key, if its record is known. The handshake is then XK instead of XX. */
  readonly staticKey?: Uint8Array | undefined
  readonly token?: Uint8Array | undefined
  /** False runs the handshake without the post-quantum part, for peers that do not support it. */
  readonly hybrid?: boolean
}

/**
 * Starts a handshake as the initiator. Returns the first message and the state that waits for the
 * answer.
 */
export function beginHandshake(
  context: InitiatorContext,
  nowMs: number,
  isP256: boolean = hasP256(context) && needsP256(context, context.staticKey),
): { send: Uint8Array; next: AwaitingAccept } {
  const rs = peerStaticKey(context.staticKey, isP256)
  const pattern = choosePattern(rs !== undefined, isP256 || context.hybrid !== false)
  const noise = new HandshakeState({
    protocolName: protocolOf(pattern, isP256),
    initiator: true,
    prologue: prologue(pattern, context.channelBinding ?? noCertificates),
    s: ownStaticKey(context, isP256),
    rs,
    random: context.random,
  })
  const nonce = context.random.fill(new Uint8Array(nonceBytes))
  context.nonces.accept(nonce)
  const offer = offerOf(context.abilities)
  const compressions = [...(context.proofs ? [proofOffer] : []), ...offer.compressions]
  const hello: Hello = { timestampMs: Math.floor(nowMs), nonce, ...offer, compressions }
  const message = noise.writeMessage(encodeHello(hello))
  const send = concatBytes(firstByte(handshakePatterns[pattern].number, isP256), message)
  return { send, next: new AwaitingAccept(context, noise, pattern, hello) }
}

/** Works like `beginHandshake`, with a ticket of an earlier session, which is used up. */
export function resumeHandshake(
  context: InitiatorContext,
  ticket: Ticket,
  nowMs: number,
  early?: EarlyData,
): { send: Uint8Array; next: AwaitingResumption<AwaitingAccept> } {
  const full = (laterMs: number) => beginHandshake(context, laterMs)
  return beginResumption(context, ticket, full, { nowMs, early })
}

/** Starts a handshake as the responder. */
export function awaitHandshake(context: HandshakeContext): AwaitingHello {
  return new AwaitingHello(context)
}

/** The initiator's state between its hello and the responder's accept. */
export class AwaitingAccept {
  readonly #context: InitiatorContext
  readonly #noise: HandshakeState
  readonly #pattern: HandshakePattern
  readonly #hello: Hello

  constructor(
    context: InitiatorContext,
    noise: HandshakeState,
    pattern: HandshakePattern,
    hello: Hello,
  ) {
    this.#context = context
    this.#noise = noise
    this.#pattern = pattern
    this.#hello = hello
  }

  receive(bytes: Uint8Array, nowMs: number): HandshakeStep<AwaitingAccept> {
    const context = this.#context
    if (equalConstantTime(bytes, askedForP256) && !isP256Handshake(this.#noise)) {
      this.dispose()
      if (!hasP256(context)) return failed('SESSION_SUITE', 'the peer runs in FIPS mode')
      return { kind: 'continue', ...beginHandshake(context, nowMs, true) }
    }
    const opened = openMessage(this.#noise, bytes)
    if (!(opened instanceof Uint8Array)) return opened
    const decoded = decodeAccept(opened)
    if (!decoded.ok) return failed('SESSION_HANDSHAKE_MALFORMED', decoded.fault)
    const accept = decoded.value
    const agreement = verifyAccept(context, accept, nowMs)
    if ('kind' in agreement) return agreement
    const peer = checkPeer(context, accept.record, this.#noise, nowMs)
    if (typeof peer === 'string') return failed(peer)
    const credentials = decodeCredentials(accept.certificates)
    if (!credentials.ok) return failed('SESSION_HANDSHAKE_MALFORMED', credentials.fault)
    if (context.expected !== undefined && peer.agent !== context.expected)
      return failed('SESSION_WRONG_AGENT', `dialled ${context.expected}, reached ${peer.agent}`)
    const { binding: shown } = accept
    if (shown && !context.proofs) return failed('SESSION_HANDSHAKE_MALFORMED', 'payload_malformed')
    const own = shown && context.proofs?.own
    const unproved =
      shown && unprovedOf({ shown, own, acceptHash: this.#noise.handshakeHash.slice() })
    const send = this.#noise.writeMessage(
      encodeFinish({
        answer: accept.challenge,
        binding: own?.encoded,
        record: encodeRecordField(context, this.#noise),
        token: context.token ?? noCertificates,
        certificates: certificatesFor(context, agreement),
      }),
    )
    const epochMs = this.#hello.timestampMs
    const outcome = {
      pattern: this.#pattern,
      agreement,
      peer,
      credentials: credentials.value,
      token: undefined,
      unproved,
      epochMs,
    }
    return { kind: 'established', send, established: outcomeOf(this.#noise, context, outcome) }
  }

  dispose(): void {
    this.#noise[Symbol.dispose]()
  }
}

/**
 * The responder's state before the hello. It has no keys yet, so an idle connection needs almost no
 * memory.
 */
export class AwaitingHello {
  readonly #context: HandshakeContext
  readonly #hasDeclined: boolean
  readonly #hasAsked: boolean

  /**
   * `hasDeclined` is true if the caller wanted to resume a session and was told to begin a full
   * handshake, and `hasAsked` if it was told to use P-256.
   */
  constructor(context: HandshakeContext, hasDeclined = false, hasAsked = false) {
    this.#context = context
    this.#hasDeclined = hasDeclined
    this.#hasAsked = hasAsked
  }

  receive(
    bytes: Uint8Array,
    nowMs: number,
  ): HandshakeStep<AwaitingFinish | AwaitingConfirmation | AwaitingHello> {
    const context = this.#context
    if (asksToResume(bytes) && !this.#hasDeclined)
      return answerResumption(context, bytes, () => new AwaitingHello(context, true), nowMs)
    const { number, isP256 } = readFirstByte(bytes)
    const pattern = patternOfNumber(number)
    if (pattern === undefined || asksToResume(bytes))
      return failed('SESSION_HANDSHAKE_MALFORMED', 'unknown handshake pattern')
    if (!isP256 && hasP256Only(context))
      return this.#hasAsked
        ? failed('SESSION_SUITE', 'an agent in FIPS mode has no X25519')
        : { kind: 'continue', send: askedForP256, next: new AwaitingHello(context, true, true) }
    if (isP256 && !(hasP256(context) && handshakePatterns[pattern].isHybrid))
      return failed('SESSION_SUITE', 'this handshake of P-256 is not supported')
    if (context.requireHybrid && !handshakePatterns[pattern].isHybrid)
      return failed('SESSION_HYBRID_REQUIRED')
    const noise = new HandshakeState({
      protocolName: protocolOf(pattern, isP256),
      initiator: false,
      prologue: prologue(pattern, context.channelBinding ?? noCertificates),
      s: ownStaticKey(context, isP256),
      random: context.random,
    })
    const judged = this.#judge(noise, bytes.subarray(1), nowMs)
    if ('kind' in judged) {
      // No later state will wipe the keys that this one has derived.
      noise[Symbol.dispose]()
      return judged
    }
    const { hello, agreement } = judged
    const challenge = context.random.fill(new Uint8Array(nonceBytes))
    const accept = acceptOf(agreement, {
      challenge,
      timestampMs: Math.floor(nowMs),
      record: encodeRecordField(context, noise),
      certificates: certificatesFor(context, agreement),
    })
    const proofs = hello.compressions.includes(proofOffer) ? context.proofs : undefined
    const binding = proofs && (proofs.own?.encoded ?? noCertificates)
    const send = noise.writeMessage(encodeAccept({ ...accept, binding }))
    const next = new AwaitingFinish(context, noise, {
      pattern,
      agreement,
      challenge,
      epochMs: hello.timestampMs,
      proofs,
    })
    return { kind: 'continue', send, next }
  }

  dispose(): void {}

  #judge(
    noise: HandshakeState,
    bytes: Uint8Array,
    nowMs: number,
  ): VerifiedHello | HandshakeStep<never> {
    const opened = openMessage(noise, bytes)
    return opened instanceof Uint8Array ? verifyHello(this.#context, opened, nowMs) : opened
  }
}

interface ResponderProgress {
  /** Set if both sides take part in post-quantum authentication. */
  readonly proofs?: { readonly own: OwnBinding | undefined } | undefined
  readonly pattern: HandshakePattern
  readonly agreement: Agreement
  readonly challenge: Uint8Array
  readonly epochMs: number
}

/** The responder's state between its accept and the initiator's finish. */
export class AwaitingFinish {
  readonly #context: HandshakeContext
  readonly #noise: HandshakeState
  readonly #progress: ResponderProgress

  constructor(context: HandshakeContext, noise: HandshakeState, progress: ResponderProgress) {
    this.#context = context
    this.#noise = noise
    this.#progress = progress
  }

  receive(bytes: Uint8Array, nowMs: number): HandshakeStep<never> {
    const { proofs } = this.#progress
    const acceptHash = this.#noise.handshakeHash.slice()
    const sealed = proofs?.own?.openFinish(bytes, acceptHash)
    if (proofs?.own && !sealed) return failed('SESSION_POST_QUANTUM_PROOF', 'finish_not_sealed')
    const opened = openMessage(this.#noise, sealed?.bytes ?? bytes)
    if (!(opened instanceof Uint8Array)) return opened
    const decoded = decodeFinish(opened)
    if (!decoded.ok) return failed('SESSION_HANDSHAKE_MALFORMED', decoded.fault)
    const { answer, record, token, certificates, binding } = decoded.value
    if (binding && !proofs) return failed('SESSION_HANDSHAKE_MALFORMED', 'payload_malformed')
    const shown = binding ?? noCertificates
    if (!equalConstantTime(answer, this.#progress.challenge)) return failed('SESSION_CHALLENGE')
    const peer = checkPeer(this.#context, record, this.#noise, nowMs)
    if (typeof peer === 'string') return failed(peer)
    const credentials = decodeCredentials(certificates)
    if (!credentials.ok) return failed('SESSION_HANDSHAKE_MALFORMED', credentials.fault)
    const { pattern, agreement, epochMs } = this.#progress
    const presented = token.length > 0 ? token.slice() : undefined
    const outcome = {
      pattern,
      agreement,
      peer,
      credentials: credentials.value,
      token: presented,
      unproved: unprovedOf({ shown, own: proofs?.own, acceptHash, secret: sealed?.secret }),
      epochMs,
    }
    return { kind: 'established', established: outcomeOf(this.#noise, this.#context, outcome) }
  }

  dispose(): void {
    this.#noise[Symbol.dispose]()
  }
}

function choosePattern(isKeyKnown: boolean, isHybrid: boolean): HandshakePattern {
  if (isKeyKnown) return isHybrid ? 'XKhfs' : 'XK'
  return isHybrid ? 'XXhfs' : 'XX'
}

/**
 * The record must be genuine, valid now, from another agent, and for the static key that the
 * handshake proved.
 */
function checkPeer(
  context: HandshakeContext,
  field: Uint8Array,
  noise: HandshakeState,
  nowMs: number,
): PeerRecord | SessionErrorCode {
  const { encoded, proof } = decodeRecordField(field, noise)
  const decoded = decodePeerRecord(encoded)
  if (!decoded.ok) return 'SESSION_PEER_RECORD'
  const record = decoded.value
  if (record.agent === context.keys.agent && !context.isLoopback) return 'SESSION_REFLECTED'
  if (!isKeyOfRecord(context, noise, record, proof)) return 'SESSION_STATIC_KEY'
  return isRecordValid(record, context, nowMs) ? record : 'SESSION_PEER_RECORD_EXPIRED'
}
