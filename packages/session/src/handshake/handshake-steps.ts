// The common parts of the full handshake (handshake.ts) and the resumed one (resumed-handshake.ts):
// context, outcome, and the checks of time, nonce and negotiation.

import { concatBytes, type Random, utf8Encode } from '@myelin/base'
import { concealFields, type HandshakeState, wipe } from '@myelin/crypto'
import {
  type AgentIdentity,
  checkPeerRecordTime,
  type P256Companion,
  type PeerRecord,
} from '@myelin/identity'
import { outdatedPeer, refusal, type SessionError, type SessionErrorCode } from '../errors.ts'
import { handshakeBytesMax } from '../limits.ts'
import {
  type Abilities,
  type Agreement,
  choiceOfNumber,
  chooseFrom,
  compressionNumbers,
  compressionOfNumber,
  type HandshakePattern,
  handshakePatterns,
  isOffered,
  requestsNumber,
  schemeOf,
  suiteNumberOf,
} from '../negotiation.ts'
import { type TrafficSecrets, trafficSecrets } from '../records/traffic-secrets.ts'
import type { Credentials } from './credentials.ts'
import type { EarlyData } from './early-data.ts'
import { type Accept, decodeHello, type Hello, noCertificates } from './handshake-payload.ts'
import type { NewestRecords } from './newest-records.ts'
import type { NonceCache } from './nonce-cache.ts'
import type { OwnBinding, Unproved } from './proof-parts.ts'
import { type Resumption, resumptionOf, ticketsSecret } from './resumption-secret.ts'
import type { Resumptions } from './resumptions.ts'

/** What both roles need. */
export interface HandshakeContext {
  readonly keys: AgentIdentity
  /** This agent's peer record, as it is sent. */
  readonly record: PeerRecord
  /** Its key for peers in FIPS mode. Without it, an ordinary agent cannot talk to them. */
  readonly companion?: (() => P256Companion) | undefined
  /** This agent's certificates, as they are sent. By default there are none. */
  readonly certificates?: Uint8Array | undefined
  /** Sent in their place, from version 2 on. */
  readonly delegation?: Uint8Array | undefined
  readonly abilities: Abilities
  /** Whether to refuse handshakes without the post-quantum part. */
  readonly requireHybrid: boolean
  /** How much the peers' clocks may differ, in ms. */
  readonly timestampWindowMs: number
  /** The nonces of handshakes that this agent has received or sent. */
  readonly nonces: NonceCache
  /** Knows which records were replaced. Without it a record is valid until it expires. */
  readonly newest?: Pick<NewestRecords, 'isReplaced'> | undefined
  readonly random: Random
  /** Bytes that only the two ends of an outer secure channel know. */
  readonly channelBinding?: Uint8Array | undefined
  /** Tickets of earlier sessions. Without them every handshake is a full one. */
  readonly resumptions?: Resumptions | undefined
  /** Set if this side takes part in post-quantum authentication. */
  readonly proofs?: { readonly own: OwnBinding | undefined } | undefined
  /** Whether the peer may be this agent. @internal */
  readonly isLoopback?: boolean | undefined
}

/** The outcome of a handshake: the peer, what was agreed, and the secrets of both directions. */
export interface Established {
  readonly pattern: HandshakePattern
  readonly agreement: Agreement
  readonly peer: PeerRecord
  /** The certificates that the peer has shown. */
  readonly credentials: Credentials | undefined
  /** The join token's secret, if the initiator has sent one. */
  readonly token: Uint8Array | undefined
  /**
   * The Noise handshake hash, 32 bytes. It is the same on both sides and different for each
   * session.
   */
  readonly transcript: Uint8Array
  /** The initiator's timestamp. Timestamps of messages count from it. */
  readonly epochMs: number
  readonly secrets: TrafficSecrets
  /**
   * What the next session between the two agents can begin with, if this agent resumes sessions.
   */
  readonly resumption?: Resumption | undefined
  /** What has travelled in the first packet, if the responder has taken it. */
  readonly early?: EarlyData | undefined
  /** The fingerprint of the ML-DSA key that the peer has proved, if any. */
  readonly postQuantumKey?: string | undefined
  /** Set until the bindings of this handshake are proved. */
  readonly unproved?: Unproved | undefined
}

/** The outcome of a step. `error` is for this side; the peer may be told the number of its code. */
export type HandshakeStep<Next> =
  | { readonly kind: 'continue'; readonly send: Uint8Array; readonly next: Next }
  | { readonly kind: 'established'; readonly send?: Uint8Array; readonly established: Established }
  | { readonly kind: 'failed'; readonly error: SessionError }

export type FailedStep = HandshakeStep<never> & { readonly kind: 'failed' }

const prologueLabel = utf8Encode('myelin session')

/** `rest` is the channel binding; in a resumed handshake it follows the ticket's id. */
export function prologue(pattern: HandshakePattern, ...rest: readonly Uint8Array[]): Uint8Array {
  return concatBytes(prologueLabel, Uint8Array.of(handshakePatterns[pattern].number), ...rest)
}

export function openMessage(noise: HandshakeState, bytes: Uint8Array): Uint8Array | FailedStep {
  if (bytes.length > handshakeBytesMax) return failed('SESSION_HANDSHAKE_MALFORMED', 'too long')
  const opened = noise.readMessage(bytes)
  if (opened.ok) return opened.value
  const isAltered = opened.fault === 'noise_decrypt'
  return failed(
    isAltered ? 'SESSION_HANDSHAKE_DECRYPT' : 'SESSION_HANDSHAKE_MALFORMED',
    isAltered ? undefined : opened.fault,
  )
}

export interface VerifiedHello {
  readonly hello: Hello
  readonly agreement: Agreement
}

/** The responder's checks of a hello, before it derives any further key. */
export function verifyHello(
  { timestampWindowMs, nonces, abilities }: HandshakeContext,
  payload: Uint8Array,
  nowMs: number,
): VerifiedHello | FailedStep {
  const decoded = decodeHello(payload)
  if (!decoded.ok) return failed('SESSION_HANDSHAKE_MALFORMED', decoded.fault)
  const hello = decoded.value
  // The time is checked first: a hello outside the window must not push others out of the nonce
  // cache.
  if (isOutside(hello.timestampMs, nowMs, timestampWindowMs))
    return failed('SESSION_TIMESTAMP', describeSkew(hello.timestampMs, nowMs))
  if (!nonces.accept(hello.nonce)) return failed('SESSION_NONCE_REPEATED')
  if (!hello.suites.includes(requestsNumber)) return { kind: 'failed', error: outdatedPeer() }
  const agreement = chooseFrom(hello, abilities)
  return typeof agreement === 'string' ? failed(agreement) : { hello, agreement }
}

/** The initiator's checks of an accept, apart from the peer record. */
export function verifyAccept(
  { timestampWindowMs, abilities }: HandshakeContext,
  accept: Accept,
  nowMs: number,
): Agreement | FailedStep {
  if (isOutside(accept.timestampMs, nowMs, timestampWindowMs))
    return failed('SESSION_TIMESTAMP', describeSkew(accept.timestampMs, nowMs))
  if ((accept.suite & requestsNumber) === 0) return { kind: 'failed', error: outdatedPeer() }
  const agreement = agreementOf(accept)
  return agreement !== undefined && isOffered(agreement, abilities)
    ? { ...agreement, ...schemeOf(agreement.suite, abilities) }
    : failed('SESSION_SUITE', "the peer's choice was not among the offers")
}

export function acceptOf(
  agreement: Agreement,
  rest: Pick<Accept, 'challenge' | 'record' | 'timestampMs' | 'certificates'>,
): Accept {
  return {
    ...rest,
    version: agreement.version,
    suite: suiteNumberOf(agreement),
    compression: compressionNumbers[agreement.compression],
  }
}

/**
 * Derives the secrets after the last handshake message. `inherited` is set if it resumed another
 * session.
 */
export function outcomeOf(
  noise: HandshakeState,
  context: HandshakeContext,
  outcome: Omit<Established, 'transcript' | 'secrets' | 'resumption'>,
  inherited?: Pick<Resumption, 'isHybrid' | 'expiresMs'>,
): Established {
  const transcript = noise.handshakeHash.slice()
  const split = noise.split()
  const tickets = context.resumptions && ticketsSecret(split)
  const secrets = trafficSecrets(split, outcome.agreement)
  noise[Symbol.dispose]()
  const { isHybrid } = inherited ?? handshakePatterns[outcome.pattern]
  const resumption =
    tickets &&
    resumptionOf(tickets, transcript, {
      isHybrid,
      takesEarlyData: outcome.agreement.extensions?.includes('early-data') === true,
      shown: shownBy(context),
      expiresMs: inherited?.expiresMs,
    })
  const established = { ...outcome, transcript, secrets, resumption }
  return concealFields(established, 'secrets', 'token', 'resumption', 'early', 'unproved')
}

/**
 * What a peer learns about this agent in a full handshake. A resumed one can replace it only as
 * long as it is the same.
 */
export function shownBy({ record, certificates, delegation }: HandshakeContext): Uint8Array {
  const shown = certificates ?? delegation
  return shown === undefined ? record.encoded : concatBytes(record.encoded, shown)
}

/** The field `certificates` of this agent's accept or finish. */
export function certificatesFor(context: HandshakeContext, { version }: Agreement): Uint8Array {
  return context.certificates ?? (version > 1 ? context.delegation : undefined) ?? noCertificates
}

/** Wipes the secrets of a session that will not be opened. */
export function forget({ secrets, resumption }: Established): void {
  wipe(secrets.send)
  wipe(secrets.receive)
  wipe(secrets.exporter)
  if (resumption !== undefined) wipe(resumption.secret)
}

/** Whether the record is valid now and its static key has not been replaced. */
export function isRecordValid(
  record: PeerRecord,
  { timestampWindowMs, newest }: HandshakeContext,
  nowMs: number,
): boolean {
  return (
    checkPeerRecordTime(record, nowMs, timestampWindowMs) === undefined &&
    newest?.isReplaced(record) !== true
  )
}

export function failed(code: SessionErrorCode, detail?: string): FailedStep {
  return { kind: 'failed', error: refusal(code, detail === undefined ? {} : { detail }) }
}

function agreementOf(accept: Accept): Agreement | undefined {
  const suite = choiceOfNumber(accept.suite)
  const compression = compressionOfNumber(accept.compression)
  if (suite === undefined || compression === undefined) return undefined
  return { version: accept.version, ...suite, compression }
}

function isOutside(timestampMs: number, nowMs: number, windowMs: number): boolean {
  return Math.abs(timestampMs - nowMs) > windowMs
}

function describeSkew(timestampMs: number, nowMs: number): string {
  return `the peer's clock differs by ${((timestampMs - nowMs) / 1000).toFixed(1)} s`
}
