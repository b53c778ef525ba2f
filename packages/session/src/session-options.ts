// The environment that all sessions of an agent share, and the options of a single session.
// `sessionEnvironment` fills in the defaults.

import type { Clock, Logger, Random } from '@myelin/base'
import { silentLogger } from '@myelin/base'
import type {
  AgentId,
  AgentIdentity,
  CapabilityMask,
  P256Companion,
  PeerRecord,
} from '@myelin/identity'
import { builtInTypes, internalTypes } from '@myelin/wire'
import type { SessionError, SessionErrorCode } from './errors.ts'
import type { Credentials } from './handshake/credentials.ts'
import type { EarlyMessage } from './handshake/early-data.ts'
import { NewestRecords } from './handshake/newest-records.ts'
import { NonceCache } from './handshake/nonce-cache.ts'
import type { OwnBinding } from './handshake/proof-parts.ts'
import type { Resumptions } from './handshake/resumptions.ts'
import { Heartbeat } from './heartbeat.ts'
import * as limits from './limits.ts'
import { Lingering } from './lingering.ts'
import type { Bandwidth } from './messages/bandwidth.ts'
import type { IncomingMessage } from './messages/incoming.ts'
import type { RequestOptions } from './messages/requests.ts'
import { type Abilities, defaultAbilities } from './negotiation.ts'
import { RecordBuffers } from './records/record-buffers.ts'
import type { RekeyLimits } from './records/record-writer.ts'
import type { Releases } from './releases.ts'
import type { Movers, Redial } from './roaming/mover.ts'
import type { Session } from './session.ts'
import type { SessionStream } from './streams/session-stream.ts'

/** The peer whose identity the handshake has proved, before it is admitted. */
export interface Candidate {
  readonly peer: PeerRecord
  /** The certificates that the peer has shown. They have not been checked yet. */
  readonly credentials: Credentials | undefined
  /** The secret of a join token, if the peer has shown one. */
  readonly token: Uint8Array | undefined
  /** True if this agent has dialled, false if the peer has. */
  readonly isInitiator: boolean
  readonly remoteAddress: string
  /** The fingerprint of the ML-DSA key that the peer has proved, if any. */
  readonly postQuantumKey?: string | undefined
  /**
   * True if that key is only claimed so far. The decision lets this agent show itself to the
   * responder, and is asked for again after the proof.
   */
  readonly isProofPending?: boolean
}

/** The decision about a candidate. The default should be to refuse it. */
export type Admission =
  | Admitted
  | { readonly isAdmitted: false; readonly code: SessionErrorCode; readonly detail?: string }

/** The result for an admitted peer. */
export interface Admitted {
  readonly isAdmitted: true
  readonly roles: readonly string[]
  /**
   * The permissions that the peer may have at most, if a certificate or token limits them;
   * otherwise undefined.
   */
  readonly capabilities?: CapabilityMask | undefined
  /**
   * When the admission expires, as Unix time in ms; undefined if it lasts as long as the session.
   */
  readonly expiresMs?: number | undefined
}

/** What all sessions of an agent share. Make one with `sessionEnvironment`. */
export interface SessionEnvironment {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly keys: AgentIdentity
  /** Returns this agent's current peer record. */
  record(): PeerRecord
  /** This agent's key for peers in FIPS mode, from `prepareP256Companion`. */
  readonly companion?: (() => P256Companion) | undefined
  /**
   * Returns this agent's current certificates, which every peer gets; undefined if there are none.
   */
  credentials?(): Credentials | undefined
  /** Returns what an agent without certificates shows in their place. */
  delegated?(): Credentials | undefined
  /**
   * Decides whether to admit a peer. Called once for each session, after the handshake has proved
   * the peer's identity.
   */
  authorize(candidate: Candidate): Admission | Promise<Admission>
  /**
   * Turns on post-quantum authentication, and returns this agent's binding if it has a key.
   * `authorize` has to compare `postQuantumKey` with the key that it knows.
   */
  postQuantum?(): OwnBinding | undefined
  readonly abilities: Abilities
  /** Whether to refuse peers without post-quantum support. */
  readonly requireHybrid: boolean
  /** Whether messages in shared memory stay unencrypted, if the peer wants it, too. */
  readonly isMemoryPlain?: boolean | undefined
  /**
   * Lets the agent have a session with itself. It turns off the check for reflected handshakes, so
   * set it only for streams whose two ends never leave the process.
   * @internal
   */
  readonly isLoopback?: boolean | undefined
  readonly nonces: NonceCache
  /** Remembers the newest record of each peer. */
  readonly newest: NewestRecords
  /** Tickets for resuming sessions; undefined if every handshake has to be a full one. */
  readonly resumptions?: Resumptions | undefined
  /** What is told and heard with the extension `release`. */
  readonly releases?: Releases | undefined
  /** The accepted sessions that can move to another connection. */
  readonly movers: Movers
  readonly buffers: RecordBuffers
  /** The message types with fixed numbers below 64, by name. */
  readonly builtInTypes: ReadonlyMap<string, number>
  /** How much the peers' clocks may differ, in ms. */
  readonly timestampWindowMs: number
  /** How long a handshake may take, in ms. */
  readonly handshakeTimeoutMs: number
  /** The same on a padded stream, which crosses the several links of an onion route. */
  readonly paddedHandshakeTimeoutMs?: number | undefined
  /** How often quiet sessions ping, in ms. */
  readonly heartbeatIntervalMs: number
  /** Silent intervals after which a session ends. */
  readonly heartbeatMissesMax: number
  /** The heartbeat for all sessions of the agent. */
  readonly heartbeat: Heartbeat
  /** How long the last bytes of a closing session may stand still, in ms. */
  readonly closeTimeoutMs: number
  /** Connections of refused strangers that still send their last bytes. */
  readonly refused: Lingering
  /** Connections of ended sessions that still send their last bytes. */
  readonly ended: Lingering
  /** Messages below this size are not compressed, in bytes. */
  readonly compressionThresholdBytes: number
  /** Largest message that this agent accepts, in bytes. */
  readonly messageBytesMax: number
  /** Bytes of a session that may be in flight or wait for handlers. */
  readonly dataWindowBytes: number
  /** When keys are updated. */
  readonly rekey: RekeyLimits
  /** Bytes that are encrypted together: 16 to 64 KiB, by default 64 KiB. */
  readonly recordBytes?: number | undefined
  /** What all sessions together may send. Without it, that is not limited. */
  readonly bandwidth?: Bandwidth | undefined
}

const builtInTypeNumbers: ReadonlyMap<string, number> = new Map([
  ...Object.values(builtInTypes).map((type) => [type.name, type.id] as const),
  ...internalTypes,
])

type Required = 'clock' | 'random' | 'keys' | 'record' | 'authorize'

/** Makes an environment, with defaults for everything that is not given. */
export function sessionEnvironment(
  parts: Pick<SessionEnvironment, Required> & Partial<SessionEnvironment>,
): SessionEnvironment {
  const { clock, closeTimeoutMs: lingerMs = limits.closeTimeoutMs } = parts
  const { heartbeatIntervalMs = limits.heartbeatIntervalMs } = parts
  return {
    logger: silentLogger,
    abilities: defaultAbilities,
    requireHybrid: true,
    nonces: new NonceCache(limits.noncesRemembered),
    newest: new NewestRecords(),
    movers: new Map(),
    buffers: new RecordBuffers(clock),
    builtInTypes: builtInTypeNumbers,
    timestampWindowMs: limits.timestampWindowMs,
    handshakeTimeoutMs: limits.handshakeTimeoutMs,
    heartbeatIntervalMs,
    heartbeatMissesMax: limits.heartbeatMissesMax,
    heartbeat: new Heartbeat({ clock, intervalMs: heartbeatIntervalMs }),
    closeTimeoutMs: lingerMs,
    refused: new Lingering({ clock, lingerMs, streamsMax: limits.refusedLingeringMax }),
    ended: new Lingering({ clock, lingerMs, streamsMax: limits.endedLingeringMax }),
    compressionThresholdBytes: 512,
    messageBytesMax: limits.messageBytesMax,
    dataWindowBytes: limits.dataWindowBytes,
    rekey: { messages: limits.rekeyMessages, bytes: limits.rekeyBytes, ms: limits.rekeyMs },
    ...parts,
  }
}

/**
 * Receives the events of a session. Calls are synchronous and in order. The handlers must not
 * throw.
 */
export interface SessionHandlers {
  /** Called when the session is open on both sides, before anything arrives in it. */
  opened?(session: Session): void
  /** Called for each message or request. Call its `release` when you have finished with it. */
  message(message: IncomingMessage, session: Session): void
  /** Called when the peer has opened a stream. */
  stream(stream: SessionStream, session: Session): void
  /** Called when there is room in the send queue again, after a `post` that has returned false. */
  drain?(session: Session): void
  /**
   * Called every few seconds while a ping has had no answer since `sinceMs`, in monotonic time, and
   * the session cannot move to another connection. The path may be dead, or the peer busy.
   */
  silent?(session: Session, sinceMs: number): void
  /**
   * Called once at the end. The code is `SESSION_CLOSED` if either side has closed the session on
   * purpose.
   */
  closed(error: SessionError, session: Session): void
}

/** Options of `dialSession`. */
export interface DialSessionOptions {
  readonly handlers: SessionHandlers
  /** The agent that has to answer. */
  readonly expected?: AgentId | undefined
  /** Its static key from its peer record. The handshake then reveals less. */
  readonly staticKey?: Uint8Array | undefined
  /** The secret of a join token. */
  readonly token?: Uint8Array | undefined
  readonly signal?: AbortSignal | undefined
  /** False runs the handshake without the post-quantum part, for peers that do not support it. */
  readonly hybrid?: boolean
  /**
   * A message for the first packet (0-RTT). It leaves there only if the session is resumed, both
   * sides have the extension `early-data`, and its payload has at most 1,536 bytes.
   */
  readonly early?: EarlyOffer | undefined
  /**
   * Opens another connection to the peer if this one breaks. The session then goes on there without
   * a loss, if both sides have the extension `roaming`. Not for streams with lanes.
   */
  readonly redial?: Redial | undefined
}

/** A message that may leave before its session is open, and may be handled twice. */
export interface EarlyOffer {
  readonly message: EarlyMessage
  /** Timeout and signal, if it is a request. */
  readonly request?: RequestOptions | undefined
  /** Whether a peer with these rights may receive the message. */
  isAllowed(admission: Admitted): boolean
  /**
   * Called if the message has travelled in the handshake of this session, with the response if it
   * is a request. Otherwise it is for the caller to send it in the session.
   */
  taken(session: Session, response: Promise<IncomingMessage> | undefined): void
}

/** Options of `acceptSession`. */
export interface AcceptSessionOptions {
  readonly handlers: SessionHandlers
  /** Ends the attempt at once. If the reason is a `SessionError`, the caller is told it first. */
  readonly signal?: AbortSignal | undefined
  /**
   * Called when the first message has arrived, before any key is derived from it. Return a code to
   * refuse the caller.
   */
  readonly greeted?: (() => SessionErrorCode | undefined) | undefined
  /** Called when the caller has proved its identity and was admitted. */
  readonly admitted?: ((peer: AgentId) => void) | undefined
  /**
   * Whether sessions may move from this connection or to it, with the extension `roaming`. If one
   * moves here, `acceptSession` resolves with that session, which keeps its handlers.
   */
  readonly isRoaming?: boolean | undefined
}
