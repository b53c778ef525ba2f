// The working parts of a session: encrypted records in both directions, and messages, requests and
// streams with flow control. They belong to a `LastingSession`, which packs them away while nothing
// happens.
//
// The path of an outgoing message is post -> frame -> record -> compress? -> encrypt -> packet ->
// write. Incoming messages take the exact inverse. On this path only the message itself is
// allocated, and a record takes one AEAD call.

import { describeError, type Timer, utf8Length } from '@myelin/base'
import { tunnelTarget } from '@myelin/transport'
import {
  decompress,
  encodeFrame,
  type FrameFault,
  type FrameSink,
  frameKinds,
  messageCreditBytes,
  messageFlags,
  messageHeaderBytes,
  messagePartHeaderBytes,
  type PacketFault,
  packetFlags,
  readFrames,
  type SettingsFrame,
  streamCreditBytes,
} from '@myelin/wire'
import { Lanes, noteReceived, RoamingStream } from '#platform'
import type { Connection, Phase } from './connection.ts'
import { closeCodes, codeOfNumber, refusal, SessionError, type SessionErrorCode } from './errors.ts'
import { decodeAlert } from './handshake/alert.ts'
import type { EarlyData, EarlyMessage } from './handshake/early-data.ts'
import type { Agreement } from './handshake/negotiation.ts'
import { Pings } from './idle/pings.ts'
import { packNumbers, type RestingNumbers } from './idle/resting-numbers.ts'
import {
  controlBacklogBytesMax,
  dataWindowBytesMin,
  firstPingMs,
  firstPings,
  handshakeWorkMs,
  heldBackMs,
  partCopiedBytesMax,
  pingsMax,
  quietMs,
  recordBytesMax,
  retainedWindowsMax,
  roundTripBytesMax,
  roundTripSpanMs,
  streamWindowBytes,
  typeNameBytesMax,
  windowDrainMs,
} from './limits.ts'
import { IncomingMessage, type MessageKind, type MessageOwner } from './messages/incoming.ts'
import { type Priority, priorities, priorityNumbers } from './messages/outbox.ts'
import { Receiver } from './messages/receiver.ts'
import { decodeFailure, encodeFailure } from './messages/request-failure.ts'
import { type RequestOptions, Requests } from './messages/requests.ts'
import { type Lease, Retention } from './messages/retention.ts'
import { RoundTrips } from './messages/round-trips.ts'
import { joinedTexts, Sender, type SenderBandwidth } from './messages/sender.ts'
import { TypeNames } from './messages/type-names.ts'
import { AdaptiveWindow } from './messages/window.ts'
import { RecordOpener, RecordSealer } from './records/record-cipher.ts'
import { RecordWriter } from './records/record-writer.ts'
import { release } from './records/release.ts'
import type { TrafficSecrets } from './records/traffic-secrets.ts'
import type { SendOptions, Session, SessionStats } from './session.ts'
import type { SessionEnvironment, SessionHandlers } from './session-options.ts'
import { firstSettings } from './session-settings.ts'
import type { Lane } from './streams/lane.ts'
import type { LaneSession } from './streams/lanes.ts'
import type { SessionStream } from './streams/session-stream.ts'
import { type StreamSession, StreamTable } from './streams/stream-table.ts'

const noRecord = -1

/**
 * The object that the application has. Handlers are called with it, and messages are answered
 * through it.
 */
export interface SessionOwner extends Session, MessageOwner {
  /** Packs the working parts away if nothing is under way. */
  rest(): void
  /** Called when the session has ended. */
  over(): void
}

/** What remains of the working parts while they are packed away. */
export interface Resting {
  /** The encoded `RestingNumbers`. */
  readonly numbers: string
  /** Set if either side has defined message types. */
  readonly types: TypeNames | undefined
}

export interface SessionParts {
  readonly environment: SessionEnvironment
  readonly connection: Connection
  readonly handlers: SessionHandlers
  readonly owner: SessionOwner
  readonly agreement: Agreement
  readonly isInitiator: boolean
  /** The secrets of the records. The session takes ownership of them. */
  readonly secrets: Pick<TrafficSecrets, 'send' | 'receive'>
  readonly epochMs: number
  /** Undefined for a new session. */
  readonly resting: (Pick<Resting, 'types'> & { readonly numbers: RestingNumbers }) | undefined
}

export class SessionCore implements Phase, FrameSink, StreamSession, LaneSession {
  readonly #owner: SessionOwner
  readonly #agreement: Agreement
  readonly #isInitiator: boolean
  readonly #environment: SessionEnvironment
  readonly #connection: Connection
  readonly #handlers: SessionHandlers
  readonly #writer: RecordWriter
  readonly #opener: RecordOpener
  readonly #types: TypeNames
  readonly #sender: Sender
  readonly #receiver: Receiver
  readonly #retention: Retention
  readonly #requests: Requests
  readonly #streams: StreamTable
  readonly #lanes: Lanes | undefined
  readonly #pings: Pings
  readonly #roundTrips: RoundTrips
  readonly #window: AdaptiveWindow
  readonly #epochMs: number
  /** Created when a caller waits for it. */
  #gone: PromiseWithResolvers<void> | undefined
  #isGone = false
  #confirmation: PromiseWithResolvers<void> | undefined
  #state: 'open' | 'closing' | 'closed' = 'open'
  #error: SessionError | undefined
  #isConfirmed = false
  /** Runs from early data until the initiator's first record, which shows that it is there. */
  #proofDue: Timer | undefined
  #nextId = 0
  #stamp = 0
  /**
   * The number of records when `#stamp` was read. It is used until that record is encrypted at the
   * end of the turn.
   */
  #stampedRecord = noRecord
  #lastHeardMs: number
  #heldBackMs: number | undefined
  #peerMessageBytesMax = 0
  #rekeysReceived = 0
  #pingsInRecord = 0
  /** Whether something that was read from the current record keeps a view of it. */
  #isRecordKept = false
  /** Messages in both directions when the session woke up. A new session has not slept. */
  #messagesAtWake = -1
  #firstPing: Timer | undefined
  /** When this side's settings left, or an initiator's finish. */
  #settingsMs: number
  /** Whether the current record ends the peer's key. */
  #isKeyUpdateDue = false

  constructor(parts: SessionParts) {
    const { environment, connection, agreement, isInitiator, secrets, resting } = parts
    const { clock, buffers, rekey, recordBytes, dataWindowBytes, messageBytesMax } = environment
    this.#environment = environment
    this.#connection = connection
    this.#handlers = parts.handlers
    this.#owner = parts.owner
    this.#agreement = agreement
    this.#isInitiator = isInitiator
    this.#epochMs = parts.epochMs
    // This comes before the ciphers below, which take the secrets and change them.
    this.#lanes =
      connection.stream.lanes &&
      new Lanes({
        transport: connection.stream.lanes,
        session: this,
        suite: agreement.suite,
        secrets,
        isRooted: agreement.isForward !== true,
        writing: { buffers, clock, rekey, recordBytes },
      })
    const numbers = resting?.numbers
    this.#opener = new RecordOpener(agreement.suite, secrets.receive, numbers?.recordsOpened)
    this.#writer = new RecordWriter({
      stream: connection.stream,
      sealer: new RecordSealer(agreement.suite, secrets.send, numbers?.recordsSealed),
      buffers,
      clock,
      compression: agreement.compression,
      compressionThresholdBytes: environment.compressionThresholdBytes,
      rekey,
      recordBytes,
      isJoined: (typeId) => this.#types.isJoined(typeId),
    })
    this.#types = resting?.types ?? new TypeNames(environment.builtInTypes)
    this.#streams = new StreamTable(this, isInitiator)
    const drained = () => this.#handlers.drain?.(this.#owner)
    this.#sender = new Sender(
      this.#writer,
      this.#streams,
      drained,
      numbers,
      this.#bandwidthOf(connection),
    )
    this.#roundTrips = new RoundTrips(clock, roundTripSpanMs)
    const windowBytesMin = Math.min(dataWindowBytesMin, dataWindowBytes)
    this.#window = new AdaptiveWindow(this.#roundTrips, windowBytesMin, dataWindowBytes)
    if (numbers !== undefined) this.#window.bytes = numbers.windowBytes
    this.#receiver = new Receiver({
      window: this.#window,
      heldBytesMax: dataWindowBytes,
      messageBytesMax,
      counts: numbers,
      announce: (limit) => this.control(encodeFrame.maxData(limit)),
    })
    this.#retention = new Retention(retainedWindowsMax * dataWindowBytes)
    this.#requests = new Requests(clock)
    this.#pings = new Pings(clock)
    this.#lastHeardMs = clock.monotonicMs()
    this.#settingsMs = this.#lastHeardMs
    if (numbers !== undefined) this.#goOn(numbers)
  }

  /** A tunnel leads through other sessions, which count its bytes. */
  #bandwidthOf({ stream }: Connection): SenderBandwidth | undefined {
    const { bandwidth } = this.#environment
    if (bandwidth === undefined || tunnelTarget(stream.remoteAddress).ok) return undefined
    return { of: bandwidth, resume: () => this.pump() }
  }

  /** Continues where the session was when it went to rest. */
  #goOn(numbers: RestingNumbers): void {
    this.#isConfirmed = true
    this.#nextId = numbers.nextId
    this.#lastHeardMs = numbers.lastHeardMs
    this.#peerMessageBytesMax = numbers.peerMessageBytesMax
    this.#rekeysReceived = numbers.rekeysReceived
    this.#writer.counts = numbers
    this.#streams.counts = numbers
    this.#roundTrips.goOn(numbers)
    this.#messagesAtWake = numbers.messagesSent + numbers.messagesReceived
  }

  /** Whether the session woke up only for a ping. */
  get #isNapping(): boolean {
    return this.#sender.messagesSent + this.#receiver.messagesReceived === this.#messagesAtWake
  }

  /**
   * Rests again after what is sent in this turn. Objects with such a short life are cheap for the
   * garbage collector.
   */
  #napOn(): void {
    if (this.#isNapping) this.#environment.clock.defer(() => this.#owner.rest())
  }

  /**
   * Returns what is needed to create the session's parts again, if nothing is under way and nothing
   * was for a while; otherwise undefined. The secrets are written to `secrets`, and this object
   * cannot be used any more.
   */
  rest(secrets: Pick<TrafficSecrets, 'send' | 'receive'>): Resting | undefined {
    if (!this.#isQuiet) return undefined
    this.#state = 'closed'
    this.#requests.rest()
    const numbers = packNumbers({
      epochMs: this.#epochMs,
      nextId: this.#nextId,
      lastHeardMs: this.#lastHeardMs,
      peerMessageBytesMax: this.#peerMessageBytesMax,
      rekeysReceived: this.#rekeysReceived,
      recordsSealed: this.#writer.rest(secrets.send),
      recordsOpened: this.#opener.rest(secrets.receive),
      windowBytes: this.#window.bytes,
      ...this.#roundTrips.rest(),
      ...this.#sender.counts,
      ...this.#receiver.counts,
      ...this.#writer.counts,
      ...this.#streams.counts,
    })
    return {
      numbers,
      types: this.#types.hasCustom ? this.#types : undefined,
    }
  }

  /** Lanes have their own keys and streams, so a session with lanes does not rest. */
  get #isQuiet(): boolean {
    const usedMs = Math.max(this.#lastHeardMs, this.#writer.lastWriteMs)
    const isUsed = !this.#isNapping && this.#environment.clock.monotonicMs() - usedMs < quietMs
    return (
      !isUsed &&
      this.isOpen &&
      this.#isConfirmed &&
      this.#lanes === undefined &&
      this.#firstPing === undefined &&
      this.#proofDue === undefined &&
      this.#pings.waitingCount === 0 &&
      this.#requests.pendingCount === 0 &&
      this.#streams.openCount === 0 &&
      this.#sender.isIdle &&
      this.#receiver.isIdle &&
      this.#writer.isIdle &&
      this.#connection.isIdle
    )
  }

  /** Resolves when the peer has accepted the session, and rejects when it has refused. */
  get confirmed(): Promise<void> {
    this.#confirmation ??= Promise.withResolvers<void>()
    return this.#confirmation.promise
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  get stats(): SessionStats {
    const lanes = this.#lanes?.counts
    return {
      messagesSent: this.#sender.messagesSent,
      messagesReceived: this.#receiver.messagesReceived,
      bytesSent: this.#writer.bytes + (lanes?.bytesSent ?? 0),
      bytesReceived: this.#connection.receivedBytes + (lanes?.bytesReceived ?? 0),
      recordsSent: this.#writer.records + (lanes?.recordsSent ?? 0),
      rekeysSent: this.#writer.rekeys + (lanes?.rekeysSent ?? 0),
      rekeysReceived: this.#rekeysReceived + (lanes?.rekeysReceived ?? 0),
      streamsOpen: this.#streams.openCount,
      requestsPending: this.#requests.pendingCount,
      queuedBytes: this.#sender.queuedBytes,
      heldBytes: this.#receiver.heldBytes,
      windowBytes: this.#window.bytes,
      roundTripMs: this.#roundTrips.shortestMs,
    }
  }

  // ── For the application
  // ────────────────────────────────────────────────────────────────────────────────

  post(type: string, payload: Uint8Array, options?: SendOptions): boolean {
    return this.#send(type, payload, 0, this.#takeId(), options?.priority)
  }

  postMany(
    type: string,
    payloads: readonly Uint8Array[],
    { priority = 'normal' }: SendOptions = {},
  ): boolean {
    this.requireOpen()
    for (const payload of payloads) this.#requireTakes(payload)
    const flags = priorityNumbers[priority] << messageFlags.priorityShift
    const firstId = this.#nextId
    this.#nextId = (firstId + payloads.length) >>> 0
    return this.#sender.sendMany(flags, this.typeId(type), firstId, this.#timestamp(), payloads)
  }

  async request(
    type: string,
    payload: Uint8Array,
    options: RequestOptions & SendOptions = {},
  ): Promise<IncomingMessage> {
    if (this.#requests.isFull) {
      const message = 'too many requests are waiting for their response; await some of them first'
      throw new SessionError('SESSION_REQUESTS_FULL', message, { kind: 'recoverable' })
    }
    options.signal?.throwIfAborted()
    const id = this.#takeId()
    if (options.isJoined === true) this.#sendJoined(type, payload, id, options.priority)
    else this.#send(type, payload, messageFlags.request, id, options.priority)
    return await this.#requests.wait(id, options)
  }

  openStream(type: string): SessionStream {
    this.requireOpen()
    // This defines the type here, where the caller learns if there are too many, and not later
    // while sending.
    this.typeId(type)
    const stream = this.#streams.open(type)
    this.#streams.ready(stream)
    return stream
  }

  get isHeldBack(): boolean {
    const atMs = this.#heldBackMs
    return atMs !== undefined && this.#environment.clock.monotonicMs() - atMs < heldBackMs
  }

  /** A limit of 0 grants nothing, so a peer that does not know its meaning ignores it. */
  holdBack(): void {
    if (!this.isOpen) return
    this.#heldBackMs = this.#environment.clock.monotonicMs()
    this.control(encodeFrame.maxData(0))
  }

  ping(): Promise<number> {
    this.requireOpen()
    const { nonce, answer } = this.#pings.start(this.#receiver.receivedBytes)
    this.control(encodeFrame.ping(nonce))
    return answer
  }

  close(
    code: 'SESSION_CLOSED' | 'SESSION_GOING_AWAY' = 'SESSION_CLOSED',
    reason = '',
  ): Promise<void> {
    if (this.#state === 'open') {
      this.#state = 'closing'
      this.#error = refusal(code, { detail: reason, kind: 'recoverable' })
      this.#environment.clock.setTimer(this.#environment.closeTimeoutMs, () =>
        this.#finishClosing(),
      )
      this.pump()
    }
    this.#gone ??= Promise.withResolvers<void>()
    if (this.#isGone) this.#gone.resolve()
    return this.#gone.promise
  }

  expel(code: SessionErrorCode, reason?: string): void {
    this.#fail(code, reason)
  }

  #send(
    type: string,
    payload: Uint8Array,
    flags: number,
    id: number,
    priority: Priority = 'normal',
  ): boolean {
    this.requireOpen()
    this.#requireTakes(payload)
    // Its answer shares the connection with everything else that the peer sends.
    if (priority === 'critical') this.#expectUrgent()
    const allFlags = flags | (priorityNumbers[priority] << messageFlags.priorityShift)
    return this.#sender.send(allFlags, this.typeId(type), id, this.#timestamp(), payload)
  }

  /** Little data may be in flight beside urgent messages, and a ping measures how little. */
  #expectUrgent(): void {
    if (!this.#window.expectUrgent()) return
    this.#firstPing?.cancel()
    this.#firstPing = this.#environment.clock.setTimer(windowDrainMs, () => {
      this.#firstPing = undefined
      if (this.isOpen) this.ping().catch(() => {})
    })
  }

  /** Sends a request whose payload combines several texts. */
  #sendJoined(type: string, payload: Uint8Array, id: number, priority: Priority = 'normal'): void {
    this.requireOpen()
    this.#requireTakes(payload)
    const flags = messageFlags.request | joinedTexts
    const allFlags = flags | (priorityNumbers[priority] << messageFlags.priorityShift)
    this.#sender.sendQueued(allFlags, this.typeId(type), id, this.#timestamp(), payload)
  }

  /** Sends what can be sent now. */
  pump(): void {
    if (this.#state === 'closed') return
    this.#sender.pump()
    // A full main stream does not hold up lanes.
    if (this.#lanes !== undefined && this.#writer.isBlocked) while (this.#sender.sendStream()) {}
    if (this.#state === 'closing' && this.#sender.isEmpty && !this.#streams.hasOutput) {
      // The close frame must not overtake data on lanes.
      if (this.#lanes?.isConfirmed() ?? true) this.#finishClosing()
    }
  }

  // ── For establishment, messages and streams
  // ────────────────────────────────────────────────────────────

  /** Sends the responder's first record: the peer is accepted, and may send this much. */
  accept(): void {
    this.control(encodeFrame.settings(firstSettings(this.#environment)))
    this.#settingsMs = this.#environment.clock.monotonicMs()
    this.#writer.flush()
  }

  /** Opens the responder's side with what came in the first packet. The message costs no credit. */
  takeEarly({ settings, message }: EarlyData): void {
    const { clock, handshakeTimeoutMs, messageBytesMax } = this.#environment
    const { type, payload, isRequest, priority = 'normal' } = message
    if (payload.length > messageBytesMax) this.#fail('SESSION_MESSAGE_TOO_LARGE')
    if (!this.isOpen) return
    this.#proofDue = clock.setTimer(handshakeTimeoutMs, () =>
      this.#fail('SESSION_HANDSHAKE_TIMEOUT'),
    )
    this.#confirm(settings)
    if (!this.isOpen) return
    this.#receiver.messagesReceived += 1
    const [owner, kind] = [this.#owner, isRequest ? 'request' : 'message'] as const
    this.#handlers.message(
      new IncomingMessage(owner, kind, type, 0, priority, this.#epochMs, payload, 0, undefined),
      owner,
    )
  }

  /** Counts the message of the first packet. Returns its response if it is a request. */
  sentEarly(message: EarlyMessage, options: RequestOptions): Promise<IncomingMessage> | undefined {
    const id = this.#takeId()
    this.#sender.messagesSent += 1
    if (!message.isRequest) return undefined
    const { signal } = options
    return signal?.aborted ? Promise.reject(signal.reason) : this.#requests.wait(id, options)
  }

  /** Tells the peer how many bytes it need not keep for a move. */
  acknowledge(bytes: number): void {
    this.control(encodeFrame.acknowledge(bytes))
    this.#napOn()
  }

  /** Ends a session that was never accepted, and tells the peer the reason. */
  refuse(error: SessionError): void {
    this.#fail(error.code)
  }

  releaseMessage(costBytes: number, lease: Lease | undefined): void {
    if (lease !== undefined) this.#retention.give(lease)
    this.releaseData(costBytes)
  }

  releaseData(bytes: number): void {
    this.#receiver.release(bytes)
  }

  reply(id: number, type: string, payload: Uint8Array, priority: Priority): boolean {
    return this.#respond(id, type, payload, messageFlags.response, priority)
  }

  canReply(bytes: number): boolean {
    return this.#state !== 'open' || this.#sender.hasRoom(bytes)
  }

  /**
   * Never throws, because this is the answer after other failures, and the peer decides how much it
   * reads.
   */
  replyFailure(id: number, code: number, message: string): boolean {
    const flags = messageFlags.response | messageFlags.failure
    const failure = encodeFailure(code, message)
    // This is checked first, because an error with its stack trace is expensive, and a peer that
    // reads no answers decides how often it happens.
    if (!this.#sender.hasRoom(failure.length)) return false
    try {
      return this.#respond(id, 'data', failure, flags, 'normal')
    } catch (error) {
      if (error instanceof SessionError) return false
      throw error
    }
  }

  /** A response to an ended session is dropped. That is not an error of the handler. */
  #respond(
    id: number,
    type: string,
    payload: Uint8Array,
    flags: number,
    priority: Priority,
  ): boolean {
    if (this.#state !== 'open') return false
    return this.#send(type, payload, flags, id, priority)
  }

  control(frame: Uint8Array): void {
    if (this.#state === 'closed') return
    this.#writer.control(frame)
    const { stream } = this.#connection
    if (this.#writer.isBlocked && stream.bufferedBytes > controlBacklogBytesMax)
      this.#fail('SESSION_FLOW_CONTROL', 'the peer does not read the answers that it causes')
  }

  typeName(typeId: number): string | undefined {
    return this.#types.nameOf(typeId)
  }

  typeId(name: string): number {
    const known = this.#types.numberOf(name)
    if (known !== undefined) return known
    if (name === '' || utf8Length(name) > typeNameBytesMax) {
      const message = `the name of a message type must have 1 to ${typeNameBytesMax} bytes; change "${name.slice(0, 32)}…"`
      throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
    }
    const number = this.#types.announce(name)
    if (number === undefined) {
      const message = 'the session has too many message types; use fewer names'
      throw new SessionError('SESSION_TYPES_FULL', message, { kind: 'usage' })
    }
    this.control(encodeFrame.defineType(number, name))
    return number
  }

  incomingStream(stream: SessionStream): void {
    this.#handlers.stream(stream, this.#owner)
  }

  get hasLanes(): boolean {
    return this.#lanes !== undefined
  }

  openLane(streamId: number): Lane | undefined {
    return this.#lanes?.open(streamId)
  }

  laneOf(streamId: number): Lane | undefined {
    return this.#lanes?.of(streamId)
  }

  mayBeOpened(streamId: number): boolean {
    return this.#streams.mayBeOpened(streamId)
  }

  isExpecting(streamId: number): boolean {
    return this.#streams.isExpecting(streamId)
  }

  resumeStream(streamId: number): void {
    this.#streams.resume(streamId)
  }

  heard(): void {
    this.#lastHeardMs = this.#environment.clock.monotonicMs()
  }

  laneFault(code: SessionErrorCode, detail: string): void {
    this.#fail(code, detail)
  }

  streamWindow(): AdaptiveWindow {
    return new AdaptiveWindow(this.#roundTrips, streamWindowBytes, this.#window)
  }

  // ── Packets and the connection ─────────────────────────────────────────────────────────────────────────

  packet(flags: number, header: Uint8Array, payload: Uint8Array): void {
    if (this.#state === 'closed') return
    if ((flags & packetFlags.encrypted) === 0) {
      this.#clearPacket(flags, payload)
      return
    }
    this.#lastHeardMs = this.#environment.clock.monotonicMs()
    const opened = this.#opener.open(header, payload)
    if (opened === undefined) {
      this.#fail('SESSION_RECORD_OPEN')
      return
    }
    const record = (flags & packetFlags.compressed) === 0 ? opened : this.#decompress(opened)
    if (record === undefined) return
    const isFirst = !this.#isConfirmed || this.#proofDue !== undefined
    if (isFirst && !beginsSession(record[0])) {
      this.#fail('SESSION_PROTOCOL', 'the first frame is not the settings')
      return
    }
    // Short records share memory, and one message would keep all of it in use.
    this.#retention.begin(record.buffer.byteLength)
    this.#pingsInRecord = 0
    const fault = this.#readFrames(record)
    if (fault !== undefined) this.#fail('SESSION_PROTOCOL', fault)
    else if (this.#isKeyUpdateDue) this.#updateKey()
  }

  /** Releases the record's memory if everything in it was copied or processed. */
  #readFrames(record: Uint8Array): FrameFault | undefined {
    // A handler may cause the next record to be read before it returns.
    const wasKept = this.#isRecordKept
    const recordBytes = record.length
    this.#isRecordKept = false
    const fault = readFrames(record, this)
    if (!this.#isRecordKept) release(record)
    noteReceived(recordBytes)
    this.#isRecordKept = wasKept
    return fault
  }

  /**
   * Before the peer has confirmed the session, an alert may be its refusal of the last handshake
   * message, which it cannot send in another way. After that, any machine on the way may have sent
   * it, so it changes nothing.
   */
  #clearPacket(flags: number, payload: Uint8Array): void {
    const code = decodeAlert(flags, payload)
    if (code === undefined) {
      this.#fail('SESSION_PROTOCOL', 'an unencrypted packet')
    } else if (!this.#isConfirmed) {
      this.#end(refusal(code, { isUnauthenticated: true, detail: 'as the peer says' }))
      this.#connection.stream.destroy()
    }
  }

  packetFault(fault: PacketFault): void {
    this.#fail('SESSION_PROTOCOL', fault)
  }

  threw(cause: unknown): void {
    if (this.#state === 'closed') return
    const message = `this agent failed to read what the peer sent (${describeError(cause)})`
    this.#sayGoodbye(new SessionError('SESSION_INTERNAL', message, { cause }))
  }

  drained(): void {
    this.#writer.isBlocked = false
    this.#writer.flush()
    this.pump()
  }

  ended(): void {
    this.#end(refusal('SESSION_LOST', { detail: 'the peer hung up', kind: 'recoverable' }))
    this.#connection.stream.end()
  }

  closed(error?: Error): void {
    this.#end(
      refusal('SESSION_LOST', { detail: error?.message ?? '', cause: error, kind: 'recoverable' }),
    )
    this.#isGone = true
    this.#gone?.resolve()
  }

  #decompress(opened: Uint8Array): Uint8Array | undefined {
    const { compression } = this.#agreement
    if (compression === 'none') {
      this.#fail('SESSION_PROTOCOL', 'a record is compressed although no compression was agreed')
      return undefined
    }
    const result = decompress(compression, opened, { outputBytesMax: recordBytesMax })
    if (!result.ok) this.#fail('SESSION_PROTOCOL', result.fault)
    else if (isOneMessage(result.value)) return result.value
    else
      this.#fail('SESSION_PROTOCOL', 'a record is compressed although it is not a single message')
    return undefined
  }

  // ── Frames ─────────────────────────────────────────────────────────────────────────────────────────────

  messageReceived(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): void {
    if (this.#state === 'closed') return
    if ((flags & messageFlags.more) !== 0) {
      this.#check(this.#receiver.firstPart(flags, typeId, id, timestamp, payload))
      return
    }
    this.#isRecordKept = true
    const costBytes = messageCreditBytes + payload.length
    const violation = this.#receiver.whole(payload, costBytes)
    if (violation !== undefined) this.#fail(violation)
    else this.#deliver(flags, typeId, id, timestamp, payload, costBytes, true)
  }

  messagePartReceived(flags: number, id: number, payload: Uint8Array): void {
    if (this.#state === 'closed') return
    const whole = this.#receiver.laterPart(flags, id, payload)
    if (typeof whole === 'string') {
      this.#fail(whole)
    } else if (whole !== undefined) {
      const { typeId, timestamp, costBytes } = whole
      this.#deliver(whole.flags, typeId, id, timestamp, whole.payload, costBytes, false)
    }
  }

  streamReceived(flags: number, typeId: number, streamId: number, payload: Uint8Array): void {
    if (this.#state === 'closed') return
    if (payload.length === 0 && flags === 0) {
      this.#fail('SESSION_PROTOCOL', 'an empty stream frame')
      return
    }
    if (!this.#receiver.receive(streamCreditBytes + payload.length)) {
      this.#fail('SESSION_FLOW_CONTROL')
      return
    }
    // A chunk also costs credit for its object until it is read, so many short chunks cannot get
    // around the window.
    if (payload.length === 0) this.#receiver.release(streamCreditBytes)
    // A short chunk may wait for long, and must not keep its whole record in memory.
    const isCopied = payload.length < partCopiedBytesMax
    if (!isCopied) this.#isRecordKept = true
    const chunk = isCopied ? payload.slice() : payload
    this.#check(this.#streams.data(flags, typeId, streamId, chunk))
  }

  streamResetReceived(streamId: number, code: number): void {
    this.#check(this.#streams.reset(streamId, code))
  }

  streamStopReceived(streamId: number, code: number): void {
    this.#check(this.#streams.stop(streamId, code))
  }

  maxDataReceived(limit: number): void {
    if (limit === 0) this.#heldBackMs = this.#environment.clock.monotonicMs()
    this.#sender.raise(limit)
    this.pump()
  }

  maxStreamDataReceived(streamId: number, limit: number): void {
    this.#check(this.#streams.raiseStreamLimit(streamId, limit))
  }

  maxStreamsReceived(limit: number): void {
    this.#streams.raiseOpenLimit(limit)
  }

  acknowledgeReceived(bytes: number): void {
    const { stream } = this.#connection
    if (stream instanceof RoamingStream && this.#agreement.extensions?.includes('roaming'))
      stream.acknowledged(bytes)
    else this.#fail('SESSION_PROTOCOL', 'an acknowledgement although the session cannot move')
    this.#napOn()
  }

  settingsReceived(settings: SettingsFrame): void {
    if (this.#state === 'closed') return
    if (this.#isConfirmed && this.#proofDue === undefined) {
      this.#fail('SESSION_PROTOCOL', 'settings twice')
      return
    }
    this.#proofDue?.cancel()
    this.#proofDue = undefined
    this.#measureHandshake()
    if (!this.#isConfirmed) this.#confirm(settings)
  }

  #confirm(settings: SettingsFrame): void {
    this.#isConfirmed = true
    this.#peerMessageBytesMax = settings.messageBytesMax
    this.#streams.configure(settings.streamsMax, settings.streamDataMax)
    this.#sender.raise(settings.dataMax)
    if (this.#isInitiator) this.accept()
    this.#confirmation?.resolve()
    this.#confirmation = undefined
    this.#handlers.opened?.(this.#owner)
    this.#lanes?.start()
    this.pump()
  }

  /**
   * Measures the first round trip: a responder's settings are answered at once, an initiator's
   * finish when it is accepted.
   */
  #measureHandshake(): void {
    const { clock } = this.#environment
    const roundTripMs = clock.monotonicMs() - this.#settingsMs
    this.#roundTrips.add(Math.max(0, roundTripMs - handshakeWorkMs))
    this.#measurePath(firstPings, firstPingMs)
  }

  /**
   * Pings a quiet session at growing intervals. If many sessions begin together, the first pings
   * measure their common load.
   */
  #measurePath(pings: number, afterMs: number): void {
    const { receivedBytes } = this.#receiver
    this.#firstPing = this.#environment.clock.setTimer(afterMs, () => {
      this.#firstPing = undefined
      const bytes = this.#receiver.receivedBytes - receivedBytes
      if (!this.isOpen || bytes > roundTripBytesMax) return
      this.ping().catch(() => {})
      if (pings > 1) this.#measurePath(pings - 1, 2 * afterMs)
    })
  }

  defineTypeReceived(typeId: number, name: string): void {
    if (!this.#types.learn(typeId, name))
      this.#fail('SESSION_PROTOCOL', 'an invalid definition of a message type')
  }

  keyUpdateReceived(): void {
    // Each key update takes some hashing. A correct peer sends it as the last frame of a record
    // (R029).
    if (this.#isKeyUpdateDue) this.#fail('SESSION_PROTOCOL', 'two key updates in one record')
    this.#isKeyUpdateDue = true
  }

  #updateKey(): void {
    if (this.#state === 'closed') return
    this.#isKeyUpdateDue = false
    this.#opener.update()
    this.#rekeysReceived += 1
  }

  pingReceived(nonce: Uint8Array): void {
    // A peer that pings without reading gets only as many answers as fit into the open record, and
    // one that pings endlessly gets few. A correct peer never has more pings in flight.
    this.#pingsInRecord += 1
    if (this.#writer.isBlocked || this.#pingsInRecord > pingsMax) return
    this.control(encodeFrame.pong(nonce))
    this.#napOn()
  }

  pongReceived(nonce: Uint8Array): void {
    const answered = this.#pings.answer(nonce)
    if (answered === undefined) return
    const bytes = this.#receiver.receivedBytes - answered.receivedBytes
    if (this.#window.probed() || bytes <= roundTripBytesMax)
      this.#roundTrips.add(answered.roundTripMs)
    this.#napOn()
  }

  closeReceived(number: number, reason: string): void {
    if (this.#state === 'closed') return
    const detail = reason === '' ? 'as the peer says' : `the peer says: ${reason}`
    this.#end(refusal(codeOfNumber(number), { detail, kind: 'recoverable' }))
    this.#connection.stream.end()
    this.#lingerThenDestroy()
  }

  /**
   * Separate parameters are used all the way, so the message is the only object that is created.
   */
  #deliver(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
    costBytes: number,
    isView: boolean,
  ): void {
    const type = this.#types.nameOf(typeId)
    if (type === undefined) {
      this.#fail('SESSION_PROTOCOL', 'a message has an undefined type')
      return
    }
    const kind = kindOf(flags)
    const priority = priorities[
      (flags & messageFlags.priorityMask) >> messageFlags.priorityShift
    ] as Priority
    if (priority === 'critical') this.#expectUrgent()
    const sentMs = this.#epochMs + timestamp
    const isCopied = isView && this.#retention.mustCopy(payload.length)
    const message = new IncomingMessage(
      this.#owner,
      kind,
      type,
      id,
      priority,
      sentMs,
      isCopied ? payload.slice() : payload,
      costBytes,
      isView && !isCopied ? this.#retention.take() : undefined,
    )
    if (kind !== 'response') {
      this.#handlers.message(message, this.#owner)
      return
    }
    message.release()
    if ((flags & messageFlags.failure) === 0) this.#requests.resolve(id, message)
    else this.#requests.reject(id, decodeFailure(payload))
  }

  // ── The end ────────────────────────────────────────────────────────────────────────────────────────────

  #finishClosing(): void {
    if (this.#state === 'closing' && this.#error !== undefined) this.#sayGoodbye(this.#error)
  }

  /** Ends the session because the peer broke the protocol or is gone. */
  #fail(code: SessionErrorCode, detail?: string): void {
    if (this.#state === 'closed') return
    this.#sayGoodbye(refusal(code, detail === undefined ? {} : { detail }))
  }

  #sayGoodbye(error: SessionError): void {
    this.#writer.control(encodeFrame.close(closeCodes[error.code], ''))
    this.#writer.flush()
    this.#end(error)
    this.#connection.stream.end()
    this.#lingerThenDestroy()
  }

  /** Gives the last bytes some time to leave, whatever the peer does. */
  #lingerThenDestroy(): void {
    const { ended, refused } = this.#environment
    const lingering = this.#isConfirmed ? ended : refused
    lingering.add(this.#connection.stream)
  }

  /** The session is over, no matter which side ended it. Nothing is delivered after this. */
  #end(error: SessionError): void {
    if (this.#state === 'closed') return
    const { queuedBytes } = this.#sender
    if (this.#state === 'closing' && queuedBytes > 0)
      this.#environment.logger.log('warn', 'messages-unsent', { queuedBytes })
    this.#state = 'closed'
    const reason = this.#error ?? error
    this.#error = reason
    this.#owner.over()
    this.#firstPing?.cancel()
    this.#proofDue?.cancel()
    this.#writer.close()
    this.#opener[Symbol.dispose]()
    this.#lanes?.end()
    this.#sender.clear()
    this.#receiver.clear()
    this.#requests.rejectAll(reason)
    this.#streams.failAll(reason)
    this.#pings.failAll(reason)
    this.#confirmation?.reject(reason)
    // If the session never opened, `dialSession` or `acceptSession` reports the error.
    if (this.#isConfirmed) this.#handlers.closed(reason, this.#owner)
  }

  /** Throws the error that has ended the session. */
  requireOpen(): void {
    if (this.#state === 'open') return
    const cause = this.#error
    throw refusal(cause?.code ?? 'SESSION_CLOSED', { cause, kind: 'recoverable' })
  }

  get peerMessageBytesMax(): number {
    return this.#peerMessageBytesMax
  }

  #requireTakes({ length }: Uint8Array): void {
    const bytesMax = this.#peerMessageBytesMax
    if (bytesMax === 0 || length <= bytesMax) return
    const message = `a message of ${length} bytes exceeds the peer's limit of ${bytesMax}; send it as a stream`
    throw new SessionError('SESSION_MESSAGE_TOO_LARGE', message, { kind: 'usage' })
  }

  #check(code: SessionErrorCode | undefined): void {
    if (code !== undefined) this.#fail(code)
  }

  #takeId(): number {
    const id = this.#nextId
    this.#nextId = (id + 1) >>> 0
    return id
  }

  /**
   * Milliseconds since the epoch as u32, which wraps around after 49 days. Reading the clock costs
   * more than writing a header, so the messages of one record share a reading, unless the record
   * waits for the transport.
   */
  #timestamp(): number {
    const { records, isBlocked } = this.#writer
    if (this.#stampedRecord !== records || isBlocked) {
      this.#stampedRecord = records
      this.#stamp = Math.max(0, this.#environment.clock.wallMs() - this.#epochMs) >>> 0
    }
    return this.#stamp
  }

  /**
   * Called once per interval. A session whose peer has been silent for several intervals ends; a
   * quiet one pings.
   */
  beat(): void {
    const { clock, heartbeatIntervalMs, heartbeatMissesMax } = this.#environment
    const nowMs = clock.monotonicMs()
    const silentMs = nowMs - this.#lastHeardMs
    if (silentMs >= heartbeatIntervalMs * heartbeatMissesMax) {
      this.#fail('SESSION_PEER_DEAD', `it was silent for ${Math.round(silentMs / 1000)} s`)
      return
    }
    this.#writer.rekeyIfOld()
    this.#window.relax()
    // This tolerates half an interval, so that traffic shortly after the last beat does not cost a
    // whole interval.
    const quietMsMin = heartbeatIntervalMs / 2
    const isQuiet = silentMs >= quietMsMin || nowMs - this.#writer.lastWriteMs >= quietMsMin
    // Nothing else may be sent before both sides have exchanged settings.
    if (!isQuiet || !this.#isConfirmed || !this.isOpen) return
    this.pingNow().catch(() => {})
  }

  /** Sends the record at once. Otherwise all sessions that ping in one turn would hold a buffer. */
  pingNow(): Promise<number> {
    const answer = this.ping()
    this.#writer.flush()
    return answer
  }
}

/**
 * Only a record with a single message is compressed. It uses credit for its unpacked size, so that
 * a few bytes on the wire cannot cause unlimited work and memory.
 */
function isOneMessage(record: Uint8Array): boolean {
  const [kind = frameKinds.padding] = record
  const isPart = kind === frameKinds.messagePart
  const head = isPart ? messagePartHeaderBytes : messageHeaderBytes
  if ((kind !== frameKinds.message && !isPart) || record.length < head) return false
  const { buffer, byteOffset } = record
  return head + new DataView(buffer, byteOffset).getUint32(head - 4) === record.length
}

/** The first frame is the settings, or the close frame of a peer that refuses the session. */
function beginsSession(frameKind: number | undefined): boolean {
  return frameKind === frameKinds.settings || frameKind === frameKinds.close
}

function kindOf(flags: number): MessageKind {
  if ((flags & messageFlags.response) !== 0) return 'response'
  return (flags & messageFlags.request) === 0 ? 'message' : 'request'
}
