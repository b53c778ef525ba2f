// The session object that callers keep, from its beginning to its end. After some quiet seconds its
// working parts (core/), which take some kilobytes, are packed into less than one. The
// next packet or call creates them again, without a visible effect except for the memory.
//
// While a session rests, only two secrets are kept, from which its keys are derived. With the
// counters they take about 80 bytes.

import { concatBytes, latin1Decode, latin1Encode } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { type CapabilityMask, decodePeerRecord, type PeerRecord } from '@myelin/identity'
import type { PacketFault } from '@myelin/wire'
import type { Connection, Phase } from './connection.ts'
import { restingStats, unpackNumbers } from './core/resting-numbers.ts'
import { SessionCore } from './core/session-core.ts'
import type { RecordSecrets, SessionOwner, Waking } from './core/session-parts.ts'
import type { SessionError, SessionErrorCode } from './errors.ts'
import type { Credentials } from './handshake/credentials.ts'
import type { EarlyData, EarlyMessage } from './handshake/early-data.ts'
import type { Established } from './handshake/handshake-steps.ts'
import type { Beating } from './heartbeat.ts'
import type { IncomingMessage } from './messages/incoming.ts'
import type { Priority } from './messages/outbox.ts'
import type { Failure } from './messages/request-failure.ts'
import type { PartSink, RequestOptions } from './messages/requests.ts'
import type { Lease } from './messages/retention.ts'
import type { TypeNames } from './messages/type-names.ts'
import type { Agreement, HandshakePattern } from './negotiation.ts'
import { exportFrom } from './records/exporter.ts'
import { KeySlots } from './records/key-slots.ts'
import { secretBytes } from './records/traffic-secrets.ts'
import type { SendOptions, SessionStats } from './session.ts'
import type { Admitted, SessionEnvironment, SessionHandlers } from './session-options.ts'
import { type Terms, termsOf } from './shared-terms.ts'
import type { SessionStream } from './streams/session-stream.ts'

const transcriptBytes = 32
/**
 * A longer record has post-quantum keys and is not packed. The address book of an agent has it too,
 * so a packed copy would only add to the memory.
 */
const packedRecordBytesMax = 1_024
const noRoles: readonly string[] = []
/**
 * send ‖ receive ‖ exporter. The first two are zeros while the session is awake, because its
 * ciphers have them.
 */
export const secretSlots: KeySlots = new KeySlots(3 * secretBytes)

export interface SessionParameters {
  readonly isInitiator: boolean
  readonly admission: Admitted
  readonly handlers: SessionHandlers
}

interface Standing extends Pick<Admitted, 'capabilities' | 'expiresMs'> {
  readonly credentials: Credentials | undefined
  readonly postQuantumKey: string | undefined
}

export class LastingSession implements SessionOwner, Phase, Beating {
  readonly #environment: SessionEnvironment
  readonly #connection: Connection
  readonly #handlers: SessionHandlers
  readonly #terms: Terms
  readonly #roles: readonly string[]
  /** Undefined for a peer without credentials and limits. */
  readonly #standing: Standing | undefined
  /** Transcript ‖ peer record if it is packed, with one byte per character. */
  readonly #names: string
  readonly #secretSlot = secretSlots.take()
  /** If the record is packed, this is set only while the session is awake. */
  #peer: PeerRecord | undefined
  /**
   * While the session rests, another part such as an address book may have the record. Otherwise it
   * is decoded from the names.
   */
  #peerOfOthers: WeakRef<PeerRecord> | undefined
  /** Set while the session is awake, and after its end. */
  #core: SessionCore | undefined
  /** Set while the session rests: `RestingNumbers`, and the message types of both sides. */
  #numbers: string | undefined
  #types: TypeNames | undefined

  /** Takes ownership of the secrets. */
  constructor(
    environment: SessionEnvironment,
    connection: Connection,
    established: Established,
    { isInitiator, admission, handlers }: SessionParameters,
  ) {
    const { peer, secrets, epochMs } = established
    this.#environment = environment
    this.#connection = connection
    this.#handlers = handlers
    this.#terms = termsOf(established, isInitiator)
    const { roles, capabilities, expiresMs } = admission
    const { credentials, postQuantumKey } = established
    const isPlain = credentials === undefined && !postQuantumKey
    const isUnlimited = capabilities === undefined && expiresMs === undefined
    const standing = { capabilities, expiresMs, credentials, postQuantumKey }
    this.#roles = roles.length === 0 ? noRoles : roles
    this.#standing = isPlain && isUnlimited ? undefined : standing
    const packed = peer.encoded.length > packedRecordBytesMax ? [] : [peer.encoded]
    this.#names = latin1Decode(concatBytes(established.transcript, ...packed))
    this.#peer = peer
    secretSlots.at(this.#secretSlot).set(secrets.exporter, 2 * secretBytes)
    wipe(secrets.exporter)
    this.#core = this.#newCore(secrets, epochMs)
    connection.beginRecords(environment.buffers)
    environment.heartbeat.add(this)
  }

  get peer(): PeerRecord {
    return this.#peer ?? this.#findPeer()
  }

  get agreement(): Agreement {
    return this.#terms.agreement
  }

  get pattern(): HandshakePattern {
    return this.#terms.pattern
  }

  get isResumed(): boolean {
    return this.pattern === 'NNpsk0'
  }

  get transcript(): Uint8Array {
    return latin1Encode(this.#names.slice(0, transcriptBytes))
  }

  get isInitiator(): boolean {
    return this.#terms.isInitiator
  }

  get roles(): readonly string[] {
    return this.#roles
  }

  get capabilities(): CapabilityMask | undefined {
    return this.#standing?.capabilities
  }

  get expiresMs(): number | undefined {
    return this.#standing?.expiresMs
  }

  get credentials(): Credentials | undefined {
    return this.#standing?.credentials
  }

  get postQuantumKey(): string | undefined {
    return this.#standing?.postQuantumKey
  }

  get isOpen(): boolean {
    return this.#core?.lifecycle.isOpen ?? true
  }

  get isResting(): boolean {
    return this.#numbers !== undefined
  }

  get isHeldBack(): boolean {
    return this.#core?.liveness.isHeldBack ?? false
  }

  get receivedMs(): number {
    const numbers = this.#numbers
    return (numbers === undefined ? this.#awake().liveness : unpackNumbers(numbers)).lastReceivedMs
  }

  get unansweredMs(): number {
    return this.#core?.liveness.unansweredMs ?? 0
  }

  takeExpectedBytes(): number {
    return this.#core?.streams.takeExpectedBytes() ?? 0
  }

  get deliveredBytes(): number {
    return this.#core?.deliveredBytes ?? this.stats.bytesSent
  }

  get undeliveredBytes(): number {
    return this.#core?.lifecycle.undeliveredBytes ?? 0
  }

  get outageMs(): number {
    return this.#awake().outageMs
  }

  holdBack(): void {
    this.#core?.liveness.holdBack()
  }

  /** Undefined while the session rests. */
  get outgoing(): SessionCore['outgoing'] | undefined {
    return this.#core?.outgoing
  }

  copyQueued(): void {
    this.#core?.outgoing.copyQueued()
  }

  get remoteAddress(): string {
    return this.#connection.stream.remoteAddress
  }

  get via(): string | undefined {
    return this.#connection.stream.via
  }

  get isPadded(): boolean {
    return this.#connection.stream.isPadded === true
  }

  get transport(): string {
    return this.#connection.stream.transport
  }

  /** This does not wake the session, because an agent looks at all its sessions regularly. */
  get stats(): SessionStats {
    return this.#numbers === undefined
      ? this.#awake().stats
      : restingStats(this.#numbers, this.#connection.receivedBytes)
  }

  get peerMessageBytesMax(): number {
    return this.#numbers === undefined
      ? this.#awake().outgoing.peerMessageBytesMax
      : unpackNumbers(this.#numbers).peerMessageBytesMax
  }

  post(type: string, payload: Uint8Array, options?: SendOptions): boolean {
    return this.#awake().outgoing.post(type, payload, options)
  }

  postMany(type: string, payloads: readonly Uint8Array[], options?: SendOptions): boolean {
    return this.#awake().outgoing.postMany(type, payloads, options)
  }

  request(
    type: string,
    payload: Uint8Array,
    options?: RequestOptions & SendOptions,
    parts?: PartSink,
  ): Promise<IncomingMessage> {
    return this.#awake().outgoing.request(type, payload, options, parts)
  }

  openStream(type: string): SessionStream {
    return this.#awake().openStream(type)
  }

  ping(): Promise<number> {
    return this.#awake().liveness.pingNow()
  }

  exportSecret(label: string, context: Uint8Array, bytes?: number): Uint8Array {
    this.#core?.lifecycle.requireOpen()
    const exporter = secretSlots.at(this.#secretSlot).subarray(2 * secretBytes)
    return exportFrom(exporter, label, context, bytes)
  }

  close(code?: 'SESSION_CLOSED' | 'SESSION_GOING_AWAY', reason?: string): Promise<void> {
    return this.#awake().lifecycle.close(code, reason)
  }

  expel(code: SessionErrorCode, reason?: string): void {
    this.#awake().lifecycle.fail(code, reason)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  // ── What establishment and messages need ───────────────────────────────────────────────────────────────

  /** Resolves when the peer has accepted the session, and rejects when it has refused. */
  get confirmed(): Promise<void> {
    return this.#awake().lifecycle.confirmed
  }

  /** Sends the responder's first record. */
  accept(): void {
    this.#awake().accept()
  }

  acknowledge(bytes: number): void {
    this.#awake().acknowledge(bytes)
  }

  takeEarly(early: EarlyData): void {
    this.#awake().takeEarly(early)
  }

  sentEarly(message: EarlyMessage, options: RequestOptions): Promise<IncomingMessage> | undefined {
    return this.#awake().outgoing.sentEarly(message.isRequest, options)
  }

  /** Ends a session that was never accepted, and tells the peer the reason. */
  refuse(error: SessionError): void {
    this.expel(error.code)
  }

  releaseMessage(costBytes: number, lease: Lease | undefined): void {
    this.#awake().releaseMessage(costBytes, lease)
  }

  reply(
    id: number,
    type: string,
    payload: Uint8Array,
    priority: Priority,
    isPart?: boolean,
  ): boolean {
    return this.#awake().outgoing.reply(id, type, payload, priority, isPart)
  }

  canReply(bytes: number): boolean {
    return this.#awake().outgoing.canReply(bytes)
  }

  replyFailure(id: number, failure: Failure, priority: Priority): boolean {
    return this.#awake().outgoing.replyFailure(id, failure, priority)
  }

  // ── Rest ───────────────────────────────────────────────────────────────────────────────────────────────

  beat(): boolean {
    const core = this.#awake()
    core.liveness.beat()
    // After a ping, the pong does this.
    core.napOn()
    if (this.isOpen) this.#environment.heartbeat.woke(this)
    return this.isOpen
  }

  rest(): void {
    const resting = this.#core?.rest(this.#trafficSecrets)
    if (resting === undefined) {
      // Otherwise it would stay awake until its next beat. One that something keeps open needs no timer.
      if (this.isOpen && this.#core?.wasUsedLately) this.#environment.heartbeat.woke(this)
      return
    }
    this.#core = undefined
    if (this.#peer !== undefined && this.#names.length > transcriptBytes) {
      this.#peerOfOthers = new WeakRef(this.#peer)
      this.#peer = undefined
    }
    this.#numbers = resting.numbers
    this.#types = resting.types
    this.#connection.rest(this)
  }

  #findPeer(): PeerRecord {
    const found = this.#peerOfOthers?.deref()
    const peer = found ?? peerOf(this.#names.slice(transcriptBytes))
    if (this.#core !== undefined) this.#peer = peer
    else if (found === undefined) this.#peerOfOthers = new WeakRef(peer)
    return peer
  }

  over(): void {
    this.#environment.heartbeat.remove(this)
    secretSlots.give(this.#secretSlot)
  }

  /** A private getter would cost a call into V8's runtime for each message. */
  #awake(): SessionCore {
    return this.#core ?? this.#wake()
  }

  #wake(): SessionCore {
    const numbers = unpackNumbers(this.#numbers as string)
    const resting = { numbers, types: this.#types }
    const core = this.#newCore(this.#trafficSecrets, numbers.epochMs, resting)
    this.#numbers = undefined
    this.#types = undefined
    this.#core = core
    return core
  }

  #newCore(secrets: RecordSecrets, epochMs: number, resting?: Waking): SessionCore {
    const [environment, connection, handlers] = [
      this.#environment,
      this.#connection,
      this.#handlers,
    ]
    const parts = { environment, connection, handlers, owner: this, epochMs }
    const core = new SessionCore(parts, secrets, resting)
    this.#connection.phase = core
    this.#environment.heartbeat.woke(this)
    return core
  }

  /** Where the secrets are stored while the session rests. */
  get #trafficSecrets(): RecordSecrets {
    const slot = secretSlots.at(this.#secretSlot)
    return {
      send: slot.subarray(0, secretBytes),
      receive: slot.subarray(secretBytes, 2 * secretBytes),
    }
  }

  // ── The connection, while the session rests ────────────────────────────────────────────────────────────

  packet(flags: number, header: Uint8Array, payload: Uint8Array): void {
    this.#awake().packet(flags, header, payload)
  }

  packetFault(fault: PacketFault): void {
    this.#awake().packetFault(fault)
  }

  threw(error: unknown): void {
    this.#awake().threw(error)
  }

  drained(): void {
    // There is nothing to send.
  }

  ended(): void {
    this.#awake().ended()
  }

  closed(error?: Error): void {
    this.#awake().closed(error)
  }
}

function peerOf(record: string): PeerRecord {
  const decoded = decodePeerRecord(latin1Encode(record))
  if (!decoded.ok) throw new Error('a peer record that was good does not decode any more')
  return decoded.value
}
