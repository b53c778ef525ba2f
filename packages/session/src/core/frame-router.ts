// Takes each frame of the peer to the part of the session that it is meant for, and each whole
// message to its handler or its request. A frame that breaks the protocol ends the session.

import {
  encodeFrame,
  type FrameSink,
  messageCreditBytes,
  messageFlags,
  requestNotes,
  type SettingsFrame,
  streamCreditBytes,
} from '@myelin/wire'
import { acceptLargeRecords, inviteLargeRecords, RoamingStream } from '#platform'
import type { Connection } from '../connection.ts'
import type { EarlyMessage } from '../handshake/early-data.ts'
import { partCopiedBytesMax, pingsMax } from '../limits.ts'
import { IncomingMessage, type MessageKind, type MessageOwner } from '../messages/incoming.ts'
import { largeRecordsNote } from '../messages/large-records.ts'
import { MessageRun } from '../messages/message-run.ts'
import { type Priority, priorities, priorityOf } from '../messages/outbox.ts'
import type { Receiver } from '../messages/receiver.ts'
import { decodeFailure } from '../messages/request-failure.ts'
import type { Requests } from '../messages/requests.ts'
import type { Retention } from '../messages/retention.ts'
import type { Sender } from '../messages/sender.ts'
import { ServedRequest, type ServedRequests } from '../messages/served.ts'
import { carriesTraces, PendingTraces, traceNoteMin } from '../messages/trace-notes.ts'
import type { TypeNames } from '../messages/type-names.ts'
import { sealedRecordBytesMax } from '../records/record-cipher.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { Session } from '../session.ts'
import type { SessionEnvironment, SessionHandlers } from '../session-options.ts'
import type { StreamTable } from '../streams/stream-table.ts'
import type { Lifecycle } from './lifecycle.ts'
import type { Liveness } from './liveness.ts'
import type { RecordReader } from './record-reader.ts'

export interface RunHandlers {
  /** Takes any number of messages from the beginning of a run, before it returns. */
  run?(run: MessageRun, session: Session): void
}

export interface FrameRouterParts {
  readonly owner: Session & MessageOwner
  readonly handlers: Pick<SessionHandlers, 'message'> & RunHandlers
  readonly environment: Pick<SessionEnvironment, 'releases'>
  readonly epochMs: number
  readonly connection: Connection
  readonly lifecycle: Lifecycle
  readonly writer: Pick<RecordWriter, 'isBlocked'>
  readonly sender: Pick<Sender, 'raise' | 'window'>
  readonly receiver: Receiver
  readonly retention: Pick<Retention, 'mustCopy' | 'take'>
  readonly requests: Pick<Requests, 'resolve' | 'reject' | 'takePart' | 'expectAnswer'>
  readonly served: ServedRequests
  readonly types: Pick<TypeNames, 'nameOf' | 'learn'>
  readonly streams: StreamTable
  readonly session: {
    /** Opens the session with the peer's first limits. */
    confirm(settings: SettingsFrame): void
    readonly outgoing: { readonly nextId: number }
    pump(): void
    acknowledged(): void
    /** Called after a frame for which a session need not stay awake. */
    napOn(): void
  }
}

/** After a shorter run, so many messages of the record are read one by one. */
const runMessagesMin = 4
const runPauseMessages = 32

export class FrameRouter implements FrameSink {
  readonly #parts: FrameRouterParts
  readonly #reader: RecordReader
  readonly #liveness: Liveness
  /** Pings since the transport last had room. */
  #blockedPings = 0
  /** Made with the first trace note. */
  #traces: PendingTraces | undefined

  constructor(parts: FrameRouterParts, reader: RecordReader, liveness: Liveness) {
    this.#parts = parts
    this.#reader = reader
    this.#liveness = liveness
  }

  messageReceived(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
  ): void {
    const { lifecycle, receiver } = this.#parts
    if (lifecycle.isClosed) return
    if ((flags & messageFlags.streamed) !== 0 && !isPart(flags)) {
      lifecycle.fail('SESSION_PROTOCOL', 'a part of an answer where none can be')
      return
    }
    if ((flags & messageFlags.more) !== 0) {
      if (kindOf(flags) === 'request')
        this.#parts.served.beginPartial(id, this.#liveness.lastReceivedMs)
      else if (kindOf(flags) === 'response') this.#parts.requests.expectAnswer(id)
      lifecycle.check(receiver.firstPart(flags, typeId, id, timestamp, payload))
      return
    }
    this.#reader.keepRecord()
    const costBytes = messageCreditBytes + payload.length
    const violation = receiver.whole(payload, costBytes)
    if (violation !== undefined) lifecycle.fail(violation)
    else this.#deliver(flags, typeId, id, timestamp, payload, costBytes, true)
  }

  runReceived(typeId: number, record: Uint8Array, at: number): number {
    const { owner, handlers, lifecycle, receiver, retention, types } = this.#parts
    if (this.#reader.runPause-- > 0 || !lifecycle.isOpen || retention.mustCopy(0)) return at
    const type = types.nameOf(typeId)
    if (type === undefined || this.#traces?.isEmpty === false) return at
    this.#reader.keepRecord()
    const run = new MessageRun(this.#parts, type, record, at)
    handlers.run?.(run, owner)
    if (run.count < runMessagesMin) this.#reader.runPause = runPauseMessages
    receiver.messagesReceived += run.count
    if (receiver.receive(run.costBytes))
      owner.releaseMessage(run.costBytes - run.heldBytes, undefined)
    else lifecycle.fail('SESSION_FLOW_CONTROL')
    return run.at
  }

  messagePartReceived(flags: number, id: number, payload: Uint8Array): void {
    const { lifecycle, receiver } = this.#parts
    if (lifecycle.isClosed) return
    const whole = receiver.laterPart(flags, id, payload)
    if (typeof whole === 'string') {
      lifecycle.fail(whole)
    } else if (whole !== undefined) {
      this.#inviteLargeRecords(whole.payload.length)
      const { typeId, timestamp, costBytes } = whole
      this.#reader.noteCopy(whole.payload.length)
      this.#deliver(whole.flags, typeId, id, timestamp, whole.payload, costBytes, false)
    }
  }

  streamReceived(flags: number, typeId: number, streamId: number, payload: Uint8Array): void {
    const { lifecycle, receiver, streams } = this.#parts
    if (lifecycle.isClosed) return
    if (payload.length === 0 && flags === 0) {
      lifecycle.fail('SESSION_PROTOCOL', 'an empty stream frame')
      return
    }
    if (!receiver.receive(streamCreditBytes + payload.length)) {
      lifecycle.fail('SESSION_FLOW_CONTROL')
      return
    }
    // A chunk also costs credit for its object until it is read, so many short chunks cannot get
    // around the window.
    if (payload.length === 0) receiver.release(streamCreditBytes)
    // A short chunk may wait for long, and must not keep its whole record in memory.
    const isCopied =
      payload.length < partCopiedBytesMax || payload.buffer.byteLength > sealedRecordBytesMax
    if (isCopied) this.#reader.noteCopy(payload.length)
    else this.#reader.keepRecord()
    const chunk = isCopied ? new Uint8Array(payload) : payload
    lifecycle.check(streams.data(flags, typeId, streamId, chunk))
  }

  streamResetReceived(streamId: number, code: number): void {
    this.#parts.lifecycle.check(this.#parts.streams.reset(streamId, code))
  }

  streamStopReceived(streamId: number, code: number): void {
    this.#parts.lifecycle.check(this.#parts.streams.stop(streamId, code))
  }

  maxDataReceived(limit: number): void {
    const { sender, session } = this.#parts
    if (limit === 0) this.#liveness.noteHeldBack()
    sender.raise(limit)
    session.pump()
  }

  maxStreamDataReceived(streamId: number, limit: number): void {
    this.#parts.lifecycle.check(this.#parts.streams.raiseStreamLimit(streamId, limit))
  }

  maxStreamsReceived(limit: number): void {
    this.#parts.streams.raiseOpenLimit(limit)
  }

  acknowledgeReceived(bytes: number): void {
    const { owner, connection, lifecycle, session } = this.#parts
    const { stream } = connection
    if (stream instanceof RoamingStream && owner.agreement.extensions?.includes('roaming'))
      stream.acknowledged(bytes)
    else lifecycle.fail('SESSION_PROTOCOL', 'an acknowledgement although the session cannot move')
    session.acknowledged()
    session.napOn()
  }

  settingsReceived(settings: SettingsFrame): void {
    const { lifecycle, session } = this.#parts
    if (lifecycle.isClosed) return
    if (!lifecycle.awaitsSettings) {
      lifecycle.fail('SESSION_PROTOCOL', 'settings twice')
      return
    }
    lifecycle.proved()
    this.#liveness.measureHandshake()
    if (!lifecycle.isConfirmed) session.confirm(settings)
  }

  defineTypeReceived(typeId: number, name: string): void {
    if (!this.#parts.types.learn(typeId, name))
      this.#parts.lifecycle.fail('SESSION_PROTOCOL', 'an invalid definition of a message type')
  }

  releaseReceived(text: string): void {
    const { owner, environment, lifecycle } = this.#parts
    if (lifecycle.isClosed) return
    if (owner.agreement.extensions?.includes('release')) environment.releases?.receive(owner, text)
    else lifecycle.fail('SESSION_PROTOCOL', 'a release although none was agreed')
  }

  requestNoteReceived(note: number, id: number, value: number): void {
    const { served, requests, lifecycle } = this.#parts
    if (lifecycle.isClosed) return
    if (note === requestNotes.credit && value === 0) requests.expectAnswer(id)
    else if (note === requestNotes.credit && value === largeRecordsNote)
      acceptLargeRecords(this.#parts.connection, this.#parts.owner.agreement.suite)
    else if (note === requestNotes.credit && value >= traceNoteMin) this.#noteTrace(id, value)
    else served.note(note, id, value, this.#liveness.lastReceivedMs)
  }

  #inviteLargeRecords(messageBytes: number): void {
    const { connection, lifecycle, owner, session } = this.#parts
    const arrival = {
      messageBytes,
      suite: owner.agreement.suite,
      unusedId: session.outgoing.nextId,
    }
    const note = inviteLargeRecords(connection, arrival)
    if (note) lifecycle.control(note)
  }

  #noteTrace(id: number, value: number): void {
    if (!carriesTraces(this.#parts.connection.stream)) return
    this.#traces ??= new PendingTraces()
    this.#traces.note(id, value)
  }

  keyUpdateReceived(): void {
    this.#reader.keyUpdateReceived()
  }

  /** Called when the transport has room again. */
  drained(): void {
    this.#blockedPings = 0
  }

  pingReceived(nonce: Uint8Array): void {
    const { connection, lifecycle, writer, receiver, session } = this.#parts
    // A peer that pings endlessly, or without reading, gets few answers. A correct peer never has
    // more pings in flight.
    if (writer.isBlocked) this.#blockedPings += 1
    if (!this.#reader.countPing() || this.#blockedPings > pingsMax) return
    lifecycle.control(encodeFrame.pong(nonce))
    receiver.answersPing()
    if (connection.stream instanceof RoamingStream) connection.stream.acknowledgeIfPlanned()
    session.napOn()
  }

  pongReceived(nonce: Uint8Array): void {
    const { sender, session } = this.#parts
    if (!sender.window.pongReceived(nonce) && !this.#liveness.pongReceived(nonce)) return
    session.pump()
    session.napOn()
  }

  closeReceived(number: number, reason: string): void {
    this.#parts.lifecycle.closeReceived(number, reason)
  }

  /** Delivers the message of the first packet, which costs no credit. */
  earlyReceived({ type, payload, isRequest, priority = 'normal' }: EarlyMessage): void {
    const { owner, epochMs, receiver, served } = this.#parts
    receiver.messagesReceived += 1
    const kind = isRequest ? 'request' : 'message'
    // Its deadline follows the initiator's settings.
    const request = isRequest ? new ServedRequest(served, 0, Infinity) : undefined
    this.#hand(
      new IncomingMessage(owner, kind, type, 0, priority, epochMs, payload, 0, undefined, request),
    )
  }

  #hand(message: IncomingMessage): void {
    const { owner, handlers, served } = this.#parts
    handlers.message(message, owner)
    if (message.served !== undefined) served.keep(message.served)
  }

  #servedOf(id: number, isWhole: boolean): ServedRequest | undefined {
    const { served } = this.#parts
    return isWhole ? served.begin(id, this.#liveness.lastReceivedMs) : served.complete(id)
  }

  /** Separate parameters are used all the way, so the message is the only object that is created. */
  #deliver(
    flags: number,
    typeId: number,
    id: number,
    timestamp: number,
    payload: Uint8Array,
    costBytes: number,
    isView: boolean,
  ): void {
    const { owner, epochMs, lifecycle, retention, requests, types } = this.#parts
    const type = types.nameOf(typeId)
    if (type === undefined) {
      lifecycle.fail('SESSION_PROTOCOL', 'a message has an undefined type')
      return
    }
    const kind = kindOf(flags)
    const priority = priorities[priorityOf(flags)] as Priority
    if (priority === 'critical') this.#liveness.expectUrgent()
    const sentMs = epochMs + timestamp
    const isCopied = isView && retention.mustCopy(payload.length)
    const message = new IncomingMessage(
      owner,
      kind,
      type,
      id,
      priority,
      sentMs,
      isCopied ? new Uint8Array(payload) : payload,
      costBytes,
      isView && !isCopied ? retention.take() : undefined,
      kind === 'request' ? this.#servedOf(id, isView) : undefined,
    )
    if (kind !== 'response') {
      const traces = this.#traces?.take(id)
      if (traces !== undefined) Object.assign(message, { trace: traces.get(0), traces })
      this.#hand(message)
      return
    }
    message.release()
    if ((flags & messageFlags.streamed) !== 0) {
      if (!requests.takePart(id, message)) lifecycle.fail('SESSION_FLOW_CONTROL')
    } else if ((flags & messageFlags.failure) === 0) requests.resolve(id, message)
    else requests.reject(id, decodeFailure(payload))
  }
}

function isPart(flags: number): boolean {
  const { response, failure } = messageFlags
  return (flags & (response | failure)) === response
}

function kindOf(flags: number): MessageKind {
  if ((flags & messageFlags.response) !== 0) return 'response'
  return (flags & messageFlags.request) === 0 ? 'message' : 'request'
}
