// Checks the messages, requests and responses that the application sends, and gives each its id,
// timestamp and type number before the sender takes it. This allocates nothing for a message.

import { type Clock, utf8Length } from '@myelin/base'
import { encodeFrame, messageFlags, requestNotes } from '@myelin/wire'
import type { Connection } from '../connection.ts'
import { SessionError } from '../errors.ts'
import { requestTimeoutMs, traceBacklogBytesMax, typeNameBytesMax } from '../limits.ts'
import type { Frames } from '../messages/frames.ts'
import type { IncomingMessage } from '../messages/incoming.ts'
import { type Priority, priorityNumbers } from '../messages/outbox.ts'
import { encodeFailure, type Failure, withReason } from '../messages/request-failure.ts'
import type { PartSink, RequestOptions, Requests } from '../messages/requests.ts'
import { joinedTexts, type PendingBatch, type Sender } from '../messages/sender.ts'
import { carriesTraces, encodeTraceNotes } from '../messages/trace-notes.ts'
import type { TypeNames } from '../messages/type-names.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { SendOptions } from '../session.ts'
import type { Lifecycle } from './lifecycle.ts'

const noRecord = -1

export interface OutgoingParts {
  readonly environment: { readonly clock: Clock; readonly compressionThresholdBytes: number }
  readonly epochMs: number
  readonly owner: { readonly agreement: { readonly version: number } }
  readonly lifecycle: Pick<
    Lifecycle,
    'isOpen' | 'isClosed' | 'isConfirmed' | 'confirmed' | 'requireOpen' | 'control'
  >
  readonly writer: Pick<RecordWriter, 'records' | 'isBlocked' | 'isLingering' | 'flush'>
  readonly connection: Pick<Connection, 'stream' | 'writesLargeRecords'>
  readonly sender: Sender
  readonly types: TypeNames
  readonly requests: Requests
  readonly session: { readonly path: { start(): void } }
}

export class Outgoing {
  nextId = 0
  /** Zero until the peer's settings have arrived. */
  peerMessageBytesMax = 0
  readonly #parts: OutgoingParts
  readonly #liveness: { expectUrgent(): void }
  #stamp = 0
  /**
   * The number of records when `#stamp` was read. It is used until that record is encrypted at the
   * end of the turn.
   */
  #stampedRecord = noRecord

  constructor(parts: OutgoingParts, liveness: { expectUrgent(): void }) {
    this.#parts = parts
    this.#liveness = liveness
    parts.sender.scheduler.requests = parts.requests
    parts.sender.scheduler.connection = parts.connection
  }

  post(type: string, payload: Uint8Array, options?: SendOptions): boolean {
    const id = this.#takeId()
    if (options?.trace !== undefined) this.#sendTrace(id, 0, options.trace, payload)
    return this.#send(type, payload, 0, id, options?.priority)
  }

  postMany(
    type: string,
    payloads: readonly Uint8Array[],
    { priority = 'normal', trace }: SendOptions = {},
  ): boolean {
    this.#parts.lifecycle.requireOpen()
    for (const payload of payloads) this.#requireTakes(payload)
    const flags = priorityNumbers[priority] << messageFlags.priorityShift
    this.#parts.sender.shared?.end()
    const firstId = this.nextId
    this.nextId = (firstId + payloads.length) >>> 0
    if (trace !== undefined)
      for (const index of payloads.keys()) this.#sendTrace((firstId + index) >>> 0, 0, trace)
    return this.#parts.sender.sendMany(
      flags,
      this.typeId(type),
      firstId,
      this.#timestamp(),
      payloads,
    )
  }

  get isLingering(): boolean {
    return this.#parts.writer.isLingering
  }

  /** The longest payload that `postFrames` takes. */
  get batchedBytesMax(): number {
    return Math.min(this.peerMessageBytesMax, this.#parts.sender.batchedBytesMax)
  }

  /** Sends what lingers. Through a tunnel, that could otherwise end a batch in the middle of a write. */
  prepareToShare(): void {
    this.#parts.sender.shared?.end()
    if (!this.#parts.writer.isBlocked) this.#parts.writer.flush()
  }

  share(batch: PendingBatch): void {
    this.#parts.sender.shared?.end()
    this.#parts.sender.shared = batch
  }

  unshare(batch: PendingBatch): void {
    if (this.#parts.sender.shared === batch) this.#parts.sender.shared = undefined
  }

  /** Sends the frames of a shared batch, also while closing. Returns false if it takes no more. */
  postFrames(type: string, records: readonly Frames[]): boolean {
    const { lifecycle, sender } = this.#parts
    if (lifecycle.isClosed) return false
    const typeId = this.typeId(type)
    // Nothing is written before the last, because a transport may call back and send something else.
    for (const frames of records) {
      sender.queueFrames(frames, { typeId, id: this.nextId, timestamp: this.#timestamp() })
      this.nextId = (this.nextId + frames.count) >>> 0
    }
    try {
      return sender.sendFrames()
    } catch (error) {
      // A transport or cipher of the program has failed. The other sessions still get the batch.
      this.#parts.connection.stream.destroy(error as Error)
      return false
    }
  }

  async request(
    type: string,
    payload: Uint8Array,
    options: RequestOptions & SendOptions = {},
    sink?: PartSink,
  ): Promise<IncomingMessage> {
    const { requests } = this.#parts
    if (requests.isFull) {
      const message = 'too many requests are waiting for their response; await some of them first'
      throw new SessionError('SESSION_REQUESTS_FULL', message, { kind: 'recoverable' })
    }
    options.signal?.throwIfAborted()
    const id = this.#takeId()
    const { isJoined, priority, stallMs = requestTimeoutMs, timeoutMs = stallMs } = options
    this.#parts.session.path.start()
    const response = requests.wait(id, options, sink)
    // Only the queue writes a note, and the usual request needs none.
    const isUsual = isJoined !== true && sink === undefined && timeoutMs === requestTimeoutMs
    try {
      if (options.trace !== undefined) this.#sendTrace(id, 0, options.trace, payload)
      if (options.traces !== undefined)
        for (const [index, trace] of options.traces)
          this.#sendTrace(id, index, trace, isJoined ? undefined : payload)
      if (isUsual) this.#send(type, payload, messageFlags.request, id, priority)
      else this.#sendQueued(type, payload, id, options)
    } catch (error) {
      requests.reject(id, error)
    }
    return await response
  }

  /** Sends a note about a request. One that has not left is taken back instead of cancelled. */
  tell(note: number, id: number, value: number): void {
    const { sender, lifecycle } = this.#parts
    if (note === requestNotes.cancel && sender.scheduler.withdraw(id)) return
    const send = () => lifecycle.control(encodeFrame.requestNote(note, id, value))
    // A request of the first packet is in flight before this side has sent its settings.
    if (lifecycle.isConfirmed) send()
    else lifecycle.confirmed.then(send, () => {})
  }

  /**
   * Tells callers that their answers wait behind other data. Credit of 0 grants nothing, and
   * has this meaning instead.
   */
  announceQueuedAnswers(): void {
    const { sender, writer } = this.#parts
    const { unannounced } = sender.scheduler
    for (const id of unannounced ?? []) {
      if (writer.isBlocked) return
      unannounced?.delete(id)
      this.tell(requestNotes.credit, id, 0)
    }
  }

  /** Counts the message of the first packet. Returns its response if it is a request. */
  sentEarly(isRequest: boolean, options: RequestOptions): Promise<IncomingMessage> | undefined {
    const id = this.#takeId()
    this.#parts.sender.messagesSent += 1
    if (!isRequest) return undefined
    const { requests } = this.#parts
    const response = requests.wait(id, options)
    if (options.signal?.aborted) requests.giveUp(id, options.signal.reason)
    else this.tell(requestNotes.deadline, id, requests.remainingMs(id))
    return response
  }

  reply(
    id: number,
    type: string,
    payload: Uint8Array,
    priority: Priority,
    isPart = false,
  ): boolean {
    const flags = messageFlags.response | (isPart ? messageFlags.streamed : 0)
    return this.#respond(id, type, payload, flags, priority)
  }

  copyQueued(): void {
    this.#parts.sender.copyQueued()
  }

  canReply(bytes: number): boolean {
    return !this.#parts.lifecycle.isOpen || this.#parts.sender.hasRoom(bytes)
  }

  /**
   * Never throws, because this is the answer after other failures, and the peer decides how much it
   * reads.
   */
  replyFailure(id: number, { code, message, why }: Failure, priority: Priority): boolean {
    const flags = messageFlags.response | messageFlags.failure
    const bare = encodeFailure(code, message)
    const failure = why && this.#parts.owner.agreement.version > 1 ? withReason(bare, why) : bare
    // This is checked first, because an error with its stack trace is expensive, and a peer that
    // reads no answers decides how often it happens.
    if (!this.#parts.sender.hasRoom(failure.length)) return false
    try {
      return this.#respond(id, 'data', failure, flags, priority)
    } catch (error) {
      if (error instanceof SessionError) return false
      throw error
    }
  }

  typeId(name: string): number {
    const known = this.#parts.types.numberOf(name)
    if (known !== undefined) return known
    if (name === '' || utf8Length(name) > typeNameBytesMax) {
      const message = `the name of a message type must have 1 to ${typeNameBytesMax} bytes; change "${name.slice(0, 32)}…"`
      throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
    }
    const number = this.#parts.types.announce(name)
    if (number === undefined) {
      const message = 'the session has too many message types; use fewer names'
      throw new SessionError('SESSION_TYPES_FULL', message, { kind: 'usage' })
    }
    this.#parts.lifecycle.control(encodeFrame.defineType(number, name))
    return number
  }

  /** A response to an ended session is dropped. That is not an error of the handler. */
  #respond(
    id: number,
    type: string,
    payload: Uint8Array,
    flags: number,
    priority: Priority,
  ): boolean {
    if (!this.#parts.lifecycle.isOpen) return false
    this.#parts.sender.shared?.end()
    return this.#send(type, payload, flags, id, priority)
  }

  #send(
    type: string,
    payload: Uint8Array,
    flags: number,
    id: number,
    priority: Priority = 'normal',
  ): boolean {
    this.#parts.lifecycle.requireOpen()
    this.#requireTakes(payload)
    // Its answer shares the connection with everything else that the peer sends.
    if (priority === 'critical') this.#liveness.expectUrgent()
    const allFlags = flags | (priorityNumbers[priority] << messageFlags.priorityShift)
    return this.#parts.sender.send(allFlags, this.typeId(type), id, this.#timestamp(), payload)
  }

  /** Sends a request that needs a note, or whose payload combines several texts. */
  #sendQueued(
    type: string,
    payload: Uint8Array,
    id: number,
    { isJoined, priority = 'normal' }: RequestOptions & SendOptions,
  ): void {
    this.#parts.lifecycle.requireOpen()
    this.#requireTakes(payload)
    if (priority === 'critical') this.#liveness.expectUrgent()
    const flags = messageFlags.request | (isJoined === true ? joinedTexts : 0)
    const allFlags = flags | (priorityNumbers[priority] << messageFlags.priorityShift)
    this.#parts.sender.sendQueued(allFlags, this.typeId(type), id, this.#timestamp(), payload)
  }

  /** Contexts do not wait in the outbox, so they are dropped while the transport is far behind. */
  #sendTrace(id: number, index: number, trace: string, payload?: Uint8Array): void {
    const { connection, environment, lifecycle, writer } = this.#parts
    const { stream } = connection
    if (!carriesTraces(stream) || !lifecycle.isOpen || !lifecycle.isConfirmed) return
    if (stream.bufferedBytes > traceBacklogBytesMax) return
    const notes = encodeTraceNotes(id, index, trace)
    if (notes !== undefined) lifecycle.control(notes)
    // A message is compressed only if it is alone in its record.
    const isLong = payload !== undefined && payload.length >= environment.compressionThresholdBytes
    if (isLong && !writer.isBlocked) writer.flush()
  }

  #requireTakes({ length }: Uint8Array): void {
    const bytesMax = this.peerMessageBytesMax
    if (bytesMax === 0 || length <= bytesMax) return
    const message = `a message of ${length} bytes exceeds the peer's limit of ${bytesMax}; send it as a stream`
    throw new SessionError('SESSION_MESSAGE_TOO_LARGE', message, { kind: 'usage' })
  }

  #takeId(): number {
    this.#parts.sender.shared?.end()
    const id = this.nextId
    this.nextId = (id + 1) >>> 0
    return id
  }

  /**
   * Milliseconds since the epoch as u32, which wraps around after 49 days. Reading the clock costs
   * more than writing a header, so the messages of one record share a reading, unless the record
   * waits for the transport.
   */
  #timestamp(): number {
    const { records, isBlocked } = this.#parts.writer
    if (this.#stampedRecord !== records || isBlocked) {
      this.#stampedRecord = records
      this.#stamp = Math.max(0, this.#parts.environment.clock.wallMs() - this.#parts.epochMs) >>> 0
    }
    return this.#stamp
  }
}
