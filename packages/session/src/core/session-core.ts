// Puts the working parts of a session together, and takes them apart when it rests or ends. They
// belong to a `LastingSession`, which packs them away while nothing happens.
//
// A message leaves through `Outgoing`, `Sender` and `RecordWriter`, and arrives through
// `RecordReader`, `FrameRouter` and `Receiver`. On this path only the message itself is allocated,
// and a record takes one AEAD call.

import { encodeFrame, type PacketFault, packetFlags, type SettingsFrame } from '@myelin/wire'
import { Lanes, RoamingStream } from '#platform'
import type { Phase } from '../connection.ts'
import type { SessionError } from '../errors.ts'
import type { EarlyData } from '../handshake/early-data.ts'
import { outageMs, quietMs, restDelayMs, streamWindowBytes } from '../limits.ts'
import type { Lease } from '../messages/retention.ts'
import { AdaptiveWindow } from '../messages/window.ts'
import type { SessionStats } from '../session.ts'
import { firstSettings } from '../session-settings.ts'
import type { LaneSession } from '../streams/lanes.ts'
import type { SessionStream } from '../streams/session-stream.ts'
import type { StreamSession, StreamTable } from '../streams/stream-table.ts'
import { FrameRouter } from './frame-router.ts'
import type { Lifecycle } from './lifecycle.ts'
import { Liveness } from './liveness.ts'
import { Outgoing } from './outgoing.ts'
import { PathWatch } from './path-watch.ts'
import { RecordReader } from './record-reader.ts'
import { packNumbers, type RestingNumbers } from './resting-numbers.ts'

import {
  assemble,
  type RecordSecrets,
  type Resting,
  type SessionParts,
  type Waking,
} from './session-parts.ts'

export class SessionCore implements Phase, StreamSession, LaneSession {
  readonly lifecycle: Lifecycle
  readonly liveness: Liveness
  readonly path: PathWatch
  readonly outgoing: Outgoing
  readonly frames: FrameRouter
  readonly streams: StreamTable
  readonly lanes: Lanes | undefined
  readonly #reader: RecordReader
  readonly #parts: ReturnType<typeof assemble<SessionCore>>
  /** Messages in both directions when the session woke up. A new session has not slept. */
  #messagesAtWake = -1
  #deliveredBytes = 0

  /** Takes ownership of the secrets. `resting` is undefined for a new session. */
  constructor(given: SessionParts, secrets: RecordSecrets, resting?: Waking) {
    const { clock, buffers, rekey, recordBytes } = given.environment
    const { agreement } = given.owner
    const suite = agreement.scheme ?? agreement.suite
    const transport = given.connection.stream.lanes
    const writing = { buffers, clock, rekey, recordBytes }
    // This comes before the ciphers of the main stream, which take the secrets and change them.
    this.lanes = transport && new Lanes({ transport, session: this, suite, secrets, writing })
    const parts = assemble(this, given, secrets, resting)
    this.#parts = parts
    this.lifecycle = parts.lifecycle
    this.streams = parts.streams
    this.#reader = new RecordReader(parts)
    this.liveness = new Liveness(parts)
    this.path = new PathWatch(parts)
    this.outgoing = new Outgoing(parts, this.liveness)
    this.frames = new FrameRouter(parts, this.#reader, this.liveness)
    if (resting !== undefined) this.#goOn(resting.numbers)
  }

  /** Continues where the session was when it went to rest. */
  #goOn(numbers: RestingNumbers): void {
    this.lifecycle.isConfirmed = true
    this.outgoing.nextId = numbers.nextId
    this.liveness.lastReceivedMs = numbers.lastReceivedMs
    this.outgoing.peerMessageBytesMax = numbers.peerMessageBytesMax
    this.#reader.rekeysReceived = numbers.rekeysReceived
    this.#parts.writer.counts = numbers
    const dataBytes = numbers.sentBytes - numbers.unconfirmedBytes
    this.#parts.sender.window.confirm({ bytes: numbers.bytes, dataBytes })
    this.streams.counts = numbers
    this.#parts.roundTrips.goOn(numbers)
    this.#messagesAtWake = numbers.messagesSent + numbers.messagesReceived
  }

  /** Whether the session woke up only for a ping. */
  get #isNapping(): boolean {
    return (
      this.#parts.sender.messagesSent + this.#parts.receiver.messagesReceived ===
      this.#messagesAtWake
    )
  }

  /** Rests again after this turn. Objects with such a short life are cheap to collect. */
  napOn(): void {
    if (this.#isNapping) this.#parts.environment.clock.defer(() => this.#parts.owner.rest())
  }

  /**
   * Returns what is needed to create the session's parts again, if nothing is in flight and nothing
   * was for a while; otherwise undefined. The secrets are written to `secrets`, and this object
   * cannot be used any more.
   */
  rest(secrets: RecordSecrets): Resting | undefined {
    const { writer, opener, types, sender, receiver, requests, roundTrips, window, epochMs } =
      this.#parts
    if (!this.#isQuiet) return undefined
    this.lifecycle.rest()
    this.path.stop()
    requests.rest()
    const numbers = packNumbers({
      epochMs: epochMs,
      nextId: this.outgoing.nextId,
      lastReceivedMs: this.liveness.lastReceivedMs,
      peerMessageBytesMax: this.outgoing.peerMessageBytesMax,
      rekeysReceived: this.#reader.rekeysReceived,
      recordsSealed: writer.rest(secrets.send),
      recordsOpened: opener.rest(secrets.receive),
      windowBytes: window.bytes,
      unconfirmedBytes: sender.window.unconfirmedBytes,
      ...roundTrips.rest(),
      ...sender.counts,
      ...receiver.counts,
      ...writer.counts,
      ...this.streams.counts,
    })
    return { numbers, types: types.hasCustom ? types : undefined }
  }

  /** Lanes have their own keys and streams, so a session with lanes does not rest. */
  /** Whether it may be able to rest soon, because its last record is recent. */
  get wasUsedLately(): boolean {
    return this.#unusedMs < restDelayMs
  }

  get #unusedMs(): number {
    const { environment, writer } = this.#parts
    return (
      environment.clock.monotonicMs() - Math.max(this.liveness.lastReceivedMs, writer.lastWriteMs)
    )
  }

  get #isQuiet(): boolean {
    const { connection, writer, sender, receiver, requests } = this.#parts
    const isUsed = !this.#isNapping && this.#unusedMs < quietMs
    return (
      !isUsed &&
      this.lifecycle.isOpen &&
      this.lanes === undefined &&
      !this.lifecycle.awaitsSettings &&
      this.liveness.isIdle &&
      !this.path.isReceiving &&
      requests.pendingCount === 0 &&
      this.#parts.served.isEmpty &&
      this.streams.openCount === 0 &&
      sender.isIdle &&
      !(sender.window.awaitsMarker && sender.window.unconfirmedBytes > 0) &&
      receiver.isIdle &&
      writer.isIdle &&
      connection.isIdle
    )
  }

  get receivedBytes(): number {
    return this.#parts.connection.receivedBytes + (this.lanes?.counts.bytesReceived ?? 0)
  }

  /** Acknowledgements for roaming also show progress inside a long record. */
  get mainDeliveredBytes(): number {
    const { connection, writer, sender } = this.#parts
    const { stream } = connection
    const keptBytes = stream instanceof RoamingStream ? stream.unacknowledgedBytes : Infinity
    return Math.max(sender.window.confirmed.bytes, writer.bytes - keptBytes)
  }

  /** Control frames are left out, because the peer can cause any number. Lanes take bytes as fast as they deliver them. */
  get deliveredBytes(): number {
    const bytes = this.mainDeliveredBytes - this.#parts.writer.controlBytes
    this.#deliveredBytes = Math.max(this.#deliveredBytes, bytes)
    return this.#deliveredBytes + (this.lanes?.counts.bytesSent ?? 0)
  }

  /** Called when the peer has acknowledged bytes for roaming. */
  acknowledged(): void {
    const { writer, sender } = this.#parts
    if (writer.offset === 0 && this.mainDeliveredBytes >= writer.dataEndBytes)
      sender.window.confirmData()
  }

  get outageMs(): number {
    return this.#parts.sender.window.isWideArea ? outageMs : 0
  }

  get stats(): SessionStats {
    const { writer, sender, receiver, requests, roundTrips, window } = this.#parts
    const lanes = this.lanes?.counts
    return {
      messagesSent: sender.messagesSent,
      messagesReceived: receiver.messagesReceived,
      bytesSent: writer.bytes + (lanes?.bytesSent ?? 0),
      bytesReceived: this.receivedBytes,
      recordsSent: writer.records + (lanes?.recordsSent ?? 0),
      rekeysSent: writer.rekeys + (lanes?.rekeysSent ?? 0),
      rekeysReceived: this.#reader.rekeysReceived + (lanes?.rekeysReceived ?? 0),
      streamsOpen: this.streams.openCount,
      requestsPending: requests.pendingCount,
      queuedBytes: sender.queuedBytes,
      heldBytes: receiver.heldBytes,
      windowBytes: window.bytes,
      roundTripMs: roundTrips.shortestMs,
    }
  }

  openStream(type: string): SessionStream {
    this.lifecycle.requireOpen()
    // The type is defined here, where the caller learns if there are too many.
    this.typeId(type)
    const stream = this.streams.open(type)
    this.streams.ready(stream)
    return stream
  }

  /** Sends what can be sent now. */
  pump(): void {
    const { writer, sender } = this.#parts
    if (this.lifecycle.isClosed) return
    sender.pump()
    // A full main stream does not hold up lanes.
    if (this.lanes !== undefined && writer.isBlocked) while (sender.scheduler.sendStream()) {}
    if (this.streams.openCount > 0 && sender.window.unconfirmedBytes > 0) this.path.start()
    if (this.lifecycle.isClosing && this.lifecycle.drain?.advance()) {
      // The close frame must not overtake data on lanes.
      if (this.lanes?.isConfirmed() ?? true) this.lifecycle.finishClosing()
    }
  }

  /** Sends the responder's first record: the peer is accepted, and may send this much. */
  accept(): void {
    const { environment, writer, owner } = this.#parts
    const { releases } = environment
    this.control(encodeFrame.settings(firstSettings(environment)))
    if (releases !== undefined && owner.agreement.extensions?.includes('release'))
      for (const text of releases.textsAs(environment.keys.agent))
        this.control(encodeFrame.release(text))
    // The peer may have stopped telling its release.
    else releases?.note(owner.peer.agent, undefined)
    this.liveness.settingsMs = environment.clock.monotonicMs()
    writer.flush()
  }

  /** Opens the responder's side with what came in the first packet. */
  takeEarly({ settings, message }: EarlyData): void {
    if (message.payload.length > this.#parts.environment.messageBytesMax)
      this.lifecycle.fail('SESSION_MESSAGE_TOO_LARGE')
    if (!this.lifecycle.isOpen) return
    this.lifecycle.awaitProof()
    this.confirm(settings)
    if (this.lifecycle.isOpen) this.frames.earlyReceived(message)
  }

  confirm(settings: SettingsFrame): void {
    const { owner, handlers, sender } = this.#parts
    this.lifecycle.isConfirmed = true
    this.outgoing.peerMessageBytesMax = settings.messageBytesMax
    this.streams.configure(settings.streamsMax, settings.streamDataMax)
    sender.raise(settings.dataMax)
    if (owner.isInitiator) this.accept()
    this.lifecycle.announceConfirmed()
    handlers.opened?.(owner)
    this.lanes?.start()
    this.pump()
  }

  /** Tells the peer how many bytes it need not keep for a move. */
  acknowledge(bytes: number): void {
    this.control(encodeFrame.acknowledge(bytes))
    this.napOn()
  }

  releaseMessage(costBytes: number, lease: Lease | undefined): void {
    if (lease !== undefined) this.#parts.retention.give(lease)
    this.releaseData(costBytes)
  }

  dispose(reason: SessionError): void {
    const { owner, writer, opener, sender, receiver, requests } = this.#parts
    owner.over()
    writer.close()
    opener[Symbol.dispose]()
    this.lanes?.end()
    sender.clear()
    receiver.clear()
    requests.rejectAll(reason)
    this.#parts.served.cancelAll(reason.code)
    this.streams.failAll(reason)
    this.liveness.end(reason)
    this.path.stop()
  }

  reportEnd(reason: SessionError): void {
    this.#parts.handlers.closed(reason, this.#parts.owner)
  }

  // ── For the streams ────────────────────────────────────────────────────────────────────────────

  releaseData(bytes: number): void {
    this.#parts.receiver.release(bytes)
  }

  control(frame: Uint8Array): void {
    this.lifecycle.control(frame)
  }

  typeName(typeId: number): string | undefined {
    return this.#parts.types.nameOf(typeId)
  }

  typeId(name: string): number {
    return this.outgoing.typeId(name)
  }

  incomingStream(stream: SessionStream): void {
    this.#parts.handlers.stream(stream, this.#parts.owner)
  }

  streamWindow(): AdaptiveWindow {
    return new AdaptiveWindow(this.#parts.roundTrips, streamWindowBytes, this.#parts.window)
  }

  // ── For the connection ─────────────────────────────────────────────────────────────────────────

  packet(flags: number, header: Uint8Array, payload: Uint8Array): void {
    if (this.lifecycle.isClosed) return
    if ((flags & packetFlags.encrypted) === 0) {
      this.lifecycle.clearPacket(flags, payload)
      return
    }
    this.liveness.heard()
    this.#reader.read(flags, header, payload, this.frames)
  }

  packetFault(fault: PacketFault): void {
    this.lifecycle.fail('SESSION_PROTOCOL', fault)
  }

  threw(cause: unknown): void {
    this.lifecycle.threw(cause)
  }

  drained(): void {
    this.#parts.writer.isBlocked = false
    this.frames.drained()
    this.#parts.writer.flush()
    this.pump()
  }

  ended(): void {
    this.lifecycle.ended()
  }

  closed(error?: Error): void {
    this.lifecycle.closed(error)
  }
}
