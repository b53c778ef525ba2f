// The interface of a session. `dialSession` and `acceptSession` open one. It ends once, with a
// reason.

import type { CapabilityMask, PeerRecord } from '@myelin/identity'
import type { SessionErrorCode } from './errors.ts'
import type { Credentials } from './handshake/credentials.ts'
import type { IncomingMessage } from './messages/incoming.ts'
import type { Priority } from './messages/outbox.ts'
import type { PartSink, RequestOptions } from './messages/requests.ts'
import type { Agreement, HandshakePattern } from './negotiation.ts'
import type { SessionStream } from './streams/session-stream.ts'

/** Options for sending a message. */
export interface SendOptions {
  readonly priority?: Priority | undefined
  /** The `traceparent` of the message (W3C Trace Context). A session on an anonymous path drops it. */
  readonly trace?: string | undefined
  /** Those of the mails in a request, by their index. @internal */
  readonly traces?: ReadonlyMap<number, string> | undefined
}

/** Counters since the session began. */
export interface SessionStats {
  readonly messagesSent: number
  readonly messagesReceived: number
  /** Bytes on the wire, after encryption. */
  readonly bytesSent: number
  readonly bytesReceived: number
  /** Encrypted records. One record may contain several messages. */
  readonly recordsSent: number
  /** Key updates by this agent. */
  readonly rekeysSent: number
  /** Key updates by the peer. */
  readonly rekeysReceived: number
  /** The streams that are open now. */
  readonly streamsOpen: number
  /** The requests that wait for an answer now. */
  readonly requestsPending: number
  /** Payload bytes that wait to be sent. */
  readonly queuedBytes: number
  /** Bytes that were received and that no handler has released yet. */
  readonly heldBytes: number
  /**
   * Bytes that the peer may have in flight or unread here. It grows with the bandwidth-delay
   * product.
   */
  readonly windowBytes: number
  /** The shortest recent round trip in ms; undefined if none was measured. */
  readonly roundTripMs: number | undefined
}

/** An open session with a peer. */
export interface Session extends AsyncDisposable {
  /** True while the session has been idle for some seconds. Its counters then stand still. */
  readonly isResting: boolean
  /** True on an onion route or a mixnet, where even a ping fills a whole cell. */
  readonly isPadded?: boolean
  /** True for some seconds after either side has called `holdBack`. */
  readonly isHeldBack: boolean
  /** When the last record of the peer arrived, on the monotonic clock. */
  readonly receivedMs: number
  /** For how long a ping has waited while nothing arrived, in ms; 0 if none waits. */
  readonly unansweredMs: number
  /** Tells the peer that its messages wait on purpose, so that it does not take the session for stuck. */
  holdBack(): void
  /** Copies the payloads of queued messages. Call it if you reuse their memory without waiting for `drain`. */
  copyQueued(): void
  /** Bytes on the wire that are known to have reached the peer. It rises while a transfer moves. */
  readonly deliveredBytes: number
  /** After `close`: bytes of messages and streams that may not have reached the peer. */
  readonly undeliveredBytes: number
  /** How long the path may stand still although the peer is there, in ms; 0 in a local network. */
  readonly outageMs: number
  /** The peer's record, which the handshake has proved. */
  readonly peer: PeerRecord
  /** The version, cipher suite and compression that both sides have agreed on. */
  readonly agreement: Agreement
  readonly pattern: HandshakePattern
  /**
   * Whether the session was resumed with a ticket of an earlier one, instead of a full handshake.
   */
  readonly isResumed: boolean
  /** The handshake hash, 32 bytes. It identifies this session on both sides. */
  readonly transcript: Uint8Array
  /** True if this agent has dialled, false if the peer has. */
  readonly isInitiator: boolean
  /** The roles that the peer was given when it was admitted. */
  readonly roles: readonly string[]
  /** The permissions that the peer may have at most, if its admission limits them. */
  readonly capabilities: CapabilityMask | undefined
  /** When its certificate expires, as Unix time in ms. The session itself continues. */
  readonly expiresMs: number | undefined
  /** The certificates that the peer has shown, in this session or in the one that was resumed. */
  readonly credentials: Credentials | undefined
  /** The fingerprint of the ML-DSA key that the peer has proved, if any. */
  readonly postQuantumKey?: string | undefined
  /** Whether messages can be sent: the session is neither closing nor over. */
  readonly isOpen: boolean
  readonly remoteAddress: string
  readonly transport: string
  /** The proxy or the neighbour through which it leads, as in `ByteStream.via`. */
  readonly via?: string | undefined
  /** Counters since the session began. */
  readonly stats: SessionStats
  /** Size of the largest message that the peer accepts, in bytes. */
  readonly peerMessageBytesMax: number

  /** For the agent: what has come on expected streams since the last call, without its framing. */
  takeExpectedBytes?(): number

  /**
   * Sends a message. Returns false if the queue is above its high-water mark: the message was
   * accepted, but wait for the `drain` handler before you change `payload` or send the
   * next. Throws `SESSION_QUEUE_FULL` far above the mark,
   * `SESSION_MESSAGE_TOO_LARGE`, or the error that has ended the session.
   */
  post(type: string, payload: Uint8Array, options?: SendOptions): boolean

  /**
   * Sends several messages of one type in order. This costs less than as many calls of `post`,
   * because they share records and pass the queue together. Throws like `post`, before it has
   * accepted any. The array still belongs to the caller.
   */
  postMany(type: string, payloads: readonly Uint8Array[], options?: SendOptions): boolean

  /**
   * Sends a request and waits for its response (see `RequestOptions`). Rejects with
   * `SESSION_REQUEST_TIMEOUT`, with a `RequestFailure` if the peer reports a failure, or with the
   * error that has ended the session. With the extension `requests`, the peer learns the deadline and
   * when the request is given up. Only then can `parts` ask for a streamed answer, which an empty
   * response ends.
   */
  request(
    type: string,
    payload: Uint8Array,
    options?: RequestOptions & SendOptions,
    parts?: PartSink,
  ): Promise<IncomingMessage>

  /** Opens a stream, which goes to the peer's handler for `type`. Throws `SESSION_STREAMS_FULL`. */
  openStream(type: string): SessionStream

  /**
   * Measures the round trip to the peer's session, in ms. Rejects with `SESSION_REQUEST_TIMEOUT` if
   * there is no answer and 64 later pings were sent, or with the error that has ended the session.
   */
  ping(): Promise<number>

  /**
   * Derives a secret for another protocol. It is the same on both sides, and different for each
   * session, `label` and `context`. The session's own keys cannot be derived from it (as in RFC
   * 8446 §7.5). The default length is 32 bytes. The caller wipes it. Throws the error that has
   * ended the session.
   */
  exportSecret(label: string, context: Uint8Array, bytes?: number): Uint8Array

  /**
   * Closes the session: queued data is sent for as long as it moves, and then the peer is told the
   * reason. Resolves when the connection has ended. A second call waits for the first.
   */
  close(code?: 'SESSION_CLOSED' | 'SESSION_GOING_AWAY', reason?: string): Promise<void>

  /**
   * Ends the session at once, for a peer that may not stay. Nothing more is accepted from it, and
   * queued data is dropped. The peer is told the code; the reason is for the local log.
   */
  expel(code: SessionErrorCode, reason?: string): void
}
