// The errors of sessions. The codes are local; the small number beside each is sent to the peer.

import { type ErrorDetails, MyelinError } from '@myelin/base'

/**
 * The number of each code on the wire. A new code does not compile until it has one. 0 marks codes
 * that are never sent.
 */
export const closeCodes = {
  /** One side closed the session on purpose. */
  SESSION_CLOSED: 1,
  /** One side is shutting down, or has no further use for the session. Try again later or at another address. */
  SESSION_GOING_AWAY: 2,
  /** The peer broke the protocol. */
  SESSION_PROTOCOL: 3,
  /** A record could not be decrypted: it was changed, replayed or reordered on the way. */
  SESSION_RECORD_OPEN: 4,
  /** The peer has been silent for too long. */
  SESSION_PEER_DEAD: 5,
  SESSION_FLOW_CONTROL: 6,
  SESSION_MESSAGE_TOO_LARGE: 7,
  SESSION_INTERNAL: 8,

  SESSION_HANDSHAKE_MALFORMED: 16,
  /**
   * A handshake message could not be decrypted: it was changed on the way, or meant for another
   * key.
   */
  SESSION_HANDSHAKE_DECRYPT: 17,
  SESSION_HANDSHAKE_TIMEOUT: 18,
  /** The peer offered a handshake without the post-quantum part. */
  SESSION_HYBRID_REQUIRED: 19,
  SESSION_VERSION: 20,
  SESSION_SUITE: 21,
  SESSION_TIMESTAMP: 22,
  SESSION_NONCE_REPEATED: 23,
  /** The agent has connected to itself: its own handshake came back. */
  SESSION_REFLECTED: 24,
  SESSION_WRONG_AGENT: 25,
  SESSION_PEER_RECORD: 26,
  SESSION_PEER_RECORD_EXPIRED: 27,
  /** The peer record names another static key than the one that the handshake proved. */
  SESSION_STATIC_KEY: 28,
  SESSION_CHALLENGE: 29,
  SESSION_NOT_TRUSTED: 30,
  SESSION_TOKEN_UNKNOWN: 31,
  SESSION_TOKEN_EXPIRED: 32,
  SESSION_BUSY: 33,
  /** A required certificate is missing or not valid. */
  SESSION_CERTIFICATE: 34,
  SESSION_CERTIFICATE_EXPIRED: 35,
  SESSION_CERTIFICATE_REVOKED: 36,
  SESSION_POST_QUANTUM_PROOF: 37,
  SESSION_POST_QUANTUM_KEY: 38,
  /** Another running agent with this key has a session with the peer. */
  SESSION_KEY_IN_USE: 39,

  /** The connection below the session was lost. */
  SESSION_LOST: 0,
  SESSION_REQUEST_TIMEOUT: 0,
  SESSION_REQUEST_CANCELLED: 0,
  SESSION_REQUEST_FAILED: 0,
  SESSION_REQUESTS_FULL: 0,
  SESSION_QUEUE_FULL: 0,
  SESSION_STREAM_RESET: 0,
  SESSION_STREAM_STATE: 0,
  SESSION_STREAMS_FULL: 0,
  SESSION_TYPES_FULL: 0,
  SESSION_OPTION: 0,
} as const satisfies Record<string, number>

/** The codes of `SessionError`. */
export type SessionErrorCode = keyof typeof closeCodes

/** Why a session has ended or could not be opened. */
export class SessionError extends MyelinError<SessionErrorCode> {
  /**
   * True if the peer's reason was not encrypted, so that any machine on the way could have written
   * it.
   */
  readonly isUnauthenticated: boolean

  constructor(
    code: SessionErrorCode,
    message: string,
    details: ErrorDetails & { readonly isUnauthenticated?: boolean } = {},
  ) {
    super(code, message, details)
    this.isUnauthenticated = details.isUnauthenticated ?? false
  }
}

const codesByNumber: ReadonlyMap<number, SessionErrorCode> = new Map(
  Object.entries(closeCodes)
    .filter(([, number]) => number !== 0)
    .map(([code, number]) => [number, code as SessionErrorCode]),
)

/**
 * Returns the code for a number from the wire. Unknown numbers come from later versions and count
 * as protocol errors.
 */
export function codeOfNumber(number: number): SessionErrorCode {
  return codesByNumber.get(number) ?? 'SESSION_PROTOCOL'
}

/** Explains each refusal to the reader of an error or a log, with a remedy if there is one. */
export const explanations: Readonly<Partial<Record<SessionErrorCode, string>>> = {
  SESSION_CLOSED: 'the session was closed',
  SESSION_GOING_AWAY: 'one side has ended the session; try again later',
  SESSION_PROTOCOL: 'the peer broke the protocol',
  SESSION_RECORD_OPEN: 'a record was altered, replayed or reordered on the way',
  SESSION_PEER_DEAD: 'the peer has not answered for too long',
  SESSION_FLOW_CONTROL: 'the peer sent more data than it was allowed to',
  SESSION_MESSAGE_TOO_LARGE:
    'a message exceeds the receiver’s limit; raise limits.messageBytesMax at the receiver or use a stream',
  SESSION_INTERNAL: 'the peer had an internal error',
  SESSION_HANDSHAKE_MALFORMED:
    'a handshake message is malformed; the peer may use another protocol',
  SESSION_HANDSHAKE_DECRYPT:
    'a handshake message was altered on the way or meant for another key; fetch the peer’s current record',
  SESSION_HANDSHAKE_TIMEOUT: 'the handshake was not completed in time',
  SESSION_HYBRID_REQUIRED:
    'the handshake has no post-quantum part, but it is required; update the peer',
  SESSION_VERSION: 'the peers have no protocol version in common; upgrade the older one',
  SESSION_SUITE: 'the peers have no cipher suite in common; compare their setting session.ciphers',
  SESSION_TIMESTAMP:
    'the clocks of the peers differ too much; synchronise them with NTP or raise session.timestampWindowMs',
  SESSION_NONCE_REPEATED: 'this handshake is a replay',
  SESSION_REFLECTED: "this agent's own handshake came back; the address leads to this agent itself",
  SESSION_WRONG_AGENT: 'another agent answered than the one that was dialled; check the address',
  SESSION_PEER_RECORD: 'the peer record is malformed or its signature is wrong',
  SESSION_PEER_RECORD_EXPIRED:
    'the peer record has expired; restart the peer so that it signs a new one',
  SESSION_STATIC_KEY:
    'the peer record belongs to another static key; the connection may be intercepted',
  SESSION_CHALLENGE: 'the peer did not answer the challenge correctly',
  SESSION_NOT_TRUSTED:
    'the peer does not trust this agent; add it to the trust store or use a join token',
  SESSION_TOKEN_UNKNOWN: 'the join token is unknown or has been used',
  SESSION_TOKEN_EXPIRED: 'the join token has expired; ask for a new one',
  SESSION_BUSY:
    'the peer takes no session for now: it is full, or waits after a restore; try again later',
  SESSION_CERTIFICATE:
    'this agent or the peer lacks a certificate that the other accepts; the log of the one that refuses says why',
  SESSION_CERTIFICATE_EXPIRED: 'the certificate has expired; renew it',
  SESSION_CERTIFICATE_REVOKED: 'the certificate was revoked by its authority',
  SESSION_POST_QUANTUM_PROOF: 'the proof of a post-quantum key is not valid',
  SESSION_POST_QUANTUM_KEY: 'the required post-quantum key was not proved',
  SESSION_KEY_IN_USE:
    'another running agent has this key; stop one of them, or move the copied home away and run: myelin init',
  SESSION_LOST: 'the connection was lost',
}

/** Makes an error for a code that came from the peer or concerns it. */
export function refusal(
  code: SessionErrorCode,
  details: ErrorDetails & {
    readonly isUnauthenticated?: boolean
    readonly detail?: string | undefined
  } = {},
): SessionError {
  const explanation = explanations[code] ?? 'the session ended'
  const message = details.detail ? `${explanation} (${details.detail})` : explanation
  return new SessionError(code, message, details)
}

/** The error for a peer whose release is too old. Only the handshake of 0.1.0 fails before it names one. */
export function outdatedPeer(peer = 'the peer', release = '0.1.0'): SessionError {
  const message = `${peer} runs Myelin ${release}; upgrade it to 0.4.0 or later`
  return new SessionError('SESSION_VERSION', message)
}

/** The error for this agent's decision against a session. If it is busy or distrusts, the peer is not blamed. */
export function ownRefusal({
  code,
  detail,
}: {
  code: SessionErrorCode
  detail?: string | undefined
}): SessionError {
  if (code === 'SESSION_NOT_TRUSTED')
    return new SessionError(
      code,
      `this agent does not trust the peer; ${detail ?? 'add it to the trust store or use a join token'}`,
    )
  if (code !== 'SESSION_BUSY' || detail === undefined) return refusal(code, { detail })
  return new SessionError(code, `this agent takes no session for now: ${detail}`)
}
