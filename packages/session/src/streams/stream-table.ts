// The streams of a session: it opens them and distributes their frames; stream-turns.ts lets them send.
// Even ids belong to the session's initiator, odd ones to its responder. Ids only rise, so one
// number tells whether a stream is over or new.

import { encodeFrame, streamCreditBytes, streamFlags } from '@myelin/wire'
import { SessionError, type SessionErrorCode } from '../errors.ts'
import { streamGapsMax, streamsMax } from '../limits.ts'
import type { SendCredit } from '../messages/credit.ts'
import type { AdaptiveWindow } from '../messages/window.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { Lanes } from './lanes.ts'
import { SessionStream } from './session-stream.ts'
import type { StreamHost } from './stream-host.ts'
import { StreamTurns } from './stream-turns.ts'

/** What the table needs from its session. */
export interface StreamSession {
  control(frame: Uint8Array): void
  /** Called when there is something to send. */
  pump(): void
  /** Called when the application has taken bytes from the session's window. */
  releaseData(bytes: number): void
  /** Returns undefined if the peer never defined that type. */
  typeName(typeId: number): string | undefined
  /** Returns the window for the received bytes of one stream. */
  streamWindow(): AdaptiveWindow
  /** Returns the number of a type, and defines it if necessary. */
  typeId(name: string): number
  incomingStream(stream: SessionStream): void
  /** Set if streams have lanes, so that they may arrive out of the order of their ids. */
  readonly lanes: Pick<Lanes, 'open' | 'of'> | undefined
}

/** The ids and limits that both sides have reached. */
export interface StreamCounts {
  readonly nextStreamId: number
  readonly streamsOpened: number
  readonly streamsOpenLimit: number
  readonly peerNextStreamId: number
  readonly peerStreamsOpened: number
  readonly peerStreamsLimit: number
  readonly streamBytesLimit: number
}

export class StreamTable implements StreamHost<SessionStream> {
  readonly #session: StreamSession
  readonly #streams = new Map<number, SessionStream>()
  readonly #turns: StreamTurns
  #nextId: number
  #opened = 0
  #expectedBytes = 0
  /** How many streams the peer has allowed so far, in total. */
  #openLimit = 0
  #peerHighestId = -1
  /**
   * Lower ids that the peer has not opened, because their lanes may be late. The lowest comes
   * first.
   */
  #peerGaps: Set<number> | undefined
  #peerOpened = 0
  #peerLimit = streamsMax
  #initialStreamLimit = 0

  constructor(session: StreamSession, isInitiator: boolean) {
    this.#session = session
    this.#turns = new StreamTurns(session)
    this.#nextId = isInitiator ? 0 : 1
  }

  /** The counters of a session that rests without streams, with which its next table begins. */
  get counts(): StreamCounts {
    return {
      nextStreamId: this.#nextId,
      streamsOpened: this.#opened,
      streamsOpenLimit: this.#openLimit,
      peerNextStreamId: this.#peerHighestId + 1,
      peerStreamsOpened: this.#peerOpened,
      peerStreamsLimit: this.#peerLimit,
      streamBytesLimit: this.#initialStreamLimit,
    }
  }

  set counts(counts: StreamCounts) {
    this.#nextId = counts.nextStreamId
    this.#opened = counts.streamsOpened
    this.#openLimit = counts.streamsOpenLimit
    this.#peerHighestId = counts.peerNextStreamId - 1
    this.#peerOpened = counts.peerStreamsOpened
    this.#peerLimit = counts.peerStreamsLimit
    this.#initialStreamLimit = counts.streamBytesLimit
  }

  get openCount(): number {
    return this.#streams.size
  }

  /** Whether any stream has bytes or an end to send, now or when it gets credit. */
  get hasOutput(): boolean {
    for (const stream of this.#streams.values()) if (stream.hasOutput) return true
    return false
  }

  /** Whether a stream that was finished has not left whole. */
  get isFinishing(): boolean {
    return [...this.#streams.values()].some((stream) => stream.isFinishing)
  }

  get queuedBytes(): number {
    return [...this.#streams.values()].reduce((sum, stream) => sum + stream.queuedBytes, 0)
  }

  /** Whether any stream is in the queue for sending. */
  get isWaiting(): boolean {
    return this.#turns.isWaiting
  }

  get hasLanes(): boolean {
    return this.#session.lanes !== undefined
  }

  /** Sets the limits that the peer has sent in its settings. */
  configure(openLimit: number, streamDataMax: number): void {
    this.#openLimit = openLimit
    this.#initialStreamLimit = streamDataMax
  }

  /** Throws `SESSION_STREAMS_FULL` while the peer allows no more. */
  open(type: string): SessionStream {
    if (this.#opened >= this.#openLimit) {
      throw new SessionError(
        'SESSION_STREAMS_FULL',
        'the peer allows no more open streams; finish some first',
        { kind: 'recoverable' },
      )
    }
    const stream = new SessionStream(this, this.#nextId, type, true)
    this.#nextId += 2
    this.#opened += 1
    this.#streams.set(stream.id, stream)
    stream.raiseSendLimit(this.#initialStreamLimit)
    return stream
  }

  /**
   * Whether the peer could open a stream with this id: it is one of the peer's ids and was not
   * used.
   */
  mayBeOpened(id: number): boolean {
    if (this.#isOurs(id)) return false
    return id > this.#peerHighestId
      ? (id - this.#peerHighestId) / 2 <= streamGapsMax
      : this.#peerGaps?.has(id) === true
  }

  /** Whether the peer has still to end or reset its direction. */
  isExpecting(id: number): boolean {
    return this.#streams.get(id)?.isExpecting ?? this.mayBeOpened(id)
  }

  failAll(error: SessionError): void {
    for (const stream of this.#streams.values()) stream.fail(error)
    this.#streams.clear()
    this.#turns.clear()
  }

  // The following methods handle frames from the peer. Each returns the code of a violation, or
  // undefined.

  data(
    flags: number,
    typeId: number,
    id: number,
    payload: Uint8Array,
  ): SessionErrorCode | undefined {
    let stream = this.#streams.get(id)
    if (stream === undefined) {
      if ((flags & streamFlags.open) === 0) return this.#lateData(id, payload)
      const accepted = this.#accept(id, typeId)
      if (typeof accepted === 'string') return accepted
      stream = accepted
    }
    const isLast = (flags & streamFlags.fin) !== 0
    return stream.receive(payload, isLast)
  }

  reset(id: number, code: number): SessionErrorCode | undefined {
    this.#streams.get(id)?.resetByPeer(code)
    return this.#knownOrOver(id)
  }

  stop(id: number, code: number): SessionErrorCode | undefined {
    this.#streams.get(id)?.stoppedByPeer(code)
    return this.#knownOrOver(id)
  }

  raiseStreamLimit(id: number, limit: number): SessionErrorCode | undefined {
    if (limit === 0) this.#streams.get(id)?.answered()
    else this.#streams.get(id)?.raiseSendLimit(limit)
    return this.#knownOrOver(id)
  }

  raiseOpenLimit(limit: number): void {
    if (limit > this.#openLimit) this.#openLimit = limit
  }

  /** Writes one frame of the stream whose turn it is. Returns false if nothing can be sent now. */
  sendOne(writer: RecordWriter, credit: SendCredit, bytesMax = Infinity): boolean {
    return this.#turns.sendOne(writer, credit, bytesMax)
  }

  /** Called when the stream's lane has room again. */
  resume(id: number): void {
    const stream = this.#streams.get(id)
    if (stream?.hasOutput === true) this.#turns.enqueue(stream)
  }

  takeExpectedBytes(): number {
    const bytes = this.#expectedBytes
    this.#expectedBytes = 0
    return bytes
  }

  // The following methods are called by the streams.

  expected(bytes: number): void {
    this.#expectedBytes += bytes
  }

  ready(stream: SessionStream): void {
    this.#turns.enqueue(stream)
    this.#session.pump()
  }

  taken(stream: SessionStream, bytes: number, streamLimit: number): void {
    if (streamLimit > 0)
      this.#turns.control(stream, encodeFrame.maxStreamData(stream.id, streamLimit))
    if (bytes > 0) this.#session.releaseData(streamCreditBytes + bytes)
  }

  sendReset(stream: SessionStream, code: number): void {
    // A stream that was never announced needs no reset.
    if (!stream.isOpening) this.#turns.control(stream, encodeFrame.streamReset(stream.id, code))
  }

  sendStop(stream: SessionStream, code: number): void {
    if (stream.isOpening) stream.stopCodeDue = code
    else this.#turns.control(stream, encodeFrame.streamStop(stream.id, code))
  }

  /** Limits only rise, so a peer that does not know this receipt ignores it. */
  sendReceipt(stream: SessionStream): void {
    this.#turns.control(stream, encodeFrame.maxStreamData(stream.id, 0))
  }

  window(): AdaptiveWindow {
    return this.#session.streamWindow()
  }

  finished(stream: SessionStream): void {
    this.#streams.delete(stream.id)
    stream.lane?.finish()
    if (this.#isOurs(stream.id)) {
      // The peer has never heard of the stream and does not count it.
      if (stream.isOpening) this.#opened -= 1
      return
    }
    this.#peerLimit += 1
    this.#session.control(encodeFrame.maxStreams(this.#peerLimit))
  }

  /** The skipped ids are still on their way, each on its lane. */
  #passOver(id: number): void {
    const first = this.#peerHighestId < 0 ? id % 2 : this.#peerHighestId + 2
    if (first >= id) return
    this.#peerGaps ??= new Set()
    for (let between = first; between < id; between += 2) this.#peerGaps.add(between)
    // Ids that are this far behind were never announced.
    for (const oldest of this.#peerGaps) {
      if (this.#peerGaps.size <= streamGapsMax) break
      this.#peerGaps.delete(oldest)
    }
  }

  #accept(id: number, typeId: number): SessionStream | SessionErrorCode {
    const isLate = this.#peerGaps?.delete(id) === true
    if (this.#isOurs(id) || (id <= this.#peerHighestId && !isLate)) return 'SESSION_PROTOCOL'
    if (this.#peerOpened >= this.#peerLimit) return 'SESSION_FLOW_CONTROL'
    const type = this.#session.typeName(typeId)
    if (type === undefined) return 'SESSION_PROTOCOL'
    if (this.#session.lanes !== undefined && !isLate) {
      if (!this.mayBeOpened(id)) return 'SESSION_PROTOCOL'
      this.#passOver(id)
    }
    this.#peerHighestId = Math.max(this.#peerHighestId, id)
    this.#peerOpened += 1
    const stream = new SessionStream(this, id, type, false)
    stream.lane = this.#session.lanes?.of(id)
    this.#streams.set(id, stream)
    stream.raiseSendLimit(this.#initialStreamLimit)
    this.#session.incomingStream(stream)
    return stream
  }

  /** Handles data for a stream that is not read any more: it only returns its credit. */
  #lateData(id: number, payload: Uint8Array): SessionErrorCode | undefined {
    const fault = this.#knownOrOver(id)
    if (fault === undefined && payload.length > 0)
      this.#session.releaseData(streamCreditBytes + payload.length)
    return fault
  }

  #knownOrOver(id: number): SessionErrorCode | undefined {
    const isPast = this.#isOurs(id)
      ? id < this.#nextId
      : id <= this.#peerHighestId && this.#peerGaps?.has(id) !== true
    return isPast ? undefined : 'SESSION_PROTOCOL'
  }

  #isOurs(id: number): boolean {
    return id % 2 === this.#nextId % 2
  }
}
