// Puts the working parts of a session together, and takes them apart when it rests or ends. They
// belong to a `LastingSession`, which packs them away while nothing happens.
//
// A message leaves through `Outgoing`, `Sender` and `RecordWriter`, and arrives through
// `RecordReader`, `FrameRouter` and `Receiver`. On this path only the message itself is allocated,
// and a record takes one AEAD call.

import { tunnelTarget } from '@myelin/transport'
import { encodeFrame, type PacketFault, packetFlags, type SettingsFrame } from '@myelin/wire'
import { Lanes, RoamingStream } from '#platform'
import type { Connection, Phase } from '../connection.ts'
import type { SessionError } from '../errors.ts'
import type { EarlyData } from '../handshake/early-data.ts'
import {
  dataWindowBytesMin,
  outageMs,
  quietMs,
  retainedWindowsMax,
  roundTripSpanMs,
  streamWindowBytes,
} from '../limits.ts'
import type { MessageOwner } from '../messages/incoming.ts'
import { Receiver } from '../messages/receiver.ts'
import { Requests } from '../messages/requests.ts'
import { type Lease, Retention } from '../messages/retention.ts'
import { RoundTrips } from '../messages/round-trips.ts'
import { SendWindow } from '../messages/send-window.ts'
import { Sender } from '../messages/sender.ts'
import { ServedRequests } from '../messages/served.ts'
import { TypeNames } from '../messages/type-names.ts'
import { AdaptiveWindow } from '../messages/window.ts'
import { RecordOpener, RecordSealer } from '../records/record-cipher.ts'
import { RecordWriter } from '../records/record-writer.ts'
import type { TrafficSecrets } from '../records/traffic-secrets.ts'
import type { Session, SessionStats } from '../session.ts'
import type { SessionEnvironment, SessionHandlers } from '../session-options.ts'
import { firstSettings } from '../session-settings.ts'
import type { LaneSession } from '../streams/lanes.ts'
import type { SessionStream } from '../streams/session-stream.ts'
import { type StreamSession, StreamTable } from '../streams/stream-table.ts'
import { FrameRouter } from './frame-router.ts'
import { Lifecycle } from './lifecycle.ts'
import { Liveness } from './liveness.ts'
import { Outgoing } from './outgoing.ts'
import { PathWatch } from './path-watch.ts'
import { RecordReader } from './record-reader.ts'
import { packNumbers, type RestingNumbers } from './resting-numbers.ts'

/** The object that the application has. Handlers get it, and messages are answered through it. */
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
  readonly epochMs: number
}

export type RecordSecrets = Pick<TrafficSecrets, 'send' | 'receive'>
export type Waking = Pick<Resting, 'types'> & { readonly numbers: RestingNumbers }

export class SessionCore implements Phase, StreamSession, LaneSession {
  readonly lifecycle: Lifecycle
  readonly liveness: Liveness
  readonly path: PathWatch
  readonly outgoing: Outgoing
  readonly frames: FrameRouter
  readonly streams: StreamTable
  readonly lanes: Lanes | undefined
  readonly #reader: RecordReader
  readonly #parts: ReturnType<typeof assemble>
  /** Messages in both directions when the session woke up. A new session has not slept. */
  #messagesAtWake = -1

  /** Takes ownership of the secrets. `resting` is undefined for a new session. */
  constructor(given: SessionParts, secrets: RecordSecrets, resting?: Waking) {
    const { clock, buffers, rekey, recordBytes } = given.environment
    const { agreement } = given.owner
    const [suite, isForward] = [agreement.scheme ?? agreement.suite, agreement.isForward]
    const transport = given.connection.stream.lanes
    const writing = { buffers, clock, rekey, recordBytes }
    // This comes before the ciphers of the main stream, which take the secrets and change them.
    this.lanes =
      transport &&
      new Lanes({ transport, session: this, suite, secrets, isRooted: isForward !== true, writing })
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
    this.liveness.lastHeardMs = numbers.lastHeardMs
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
   * Returns what is needed to create the session's parts again, if nothing is under way and nothing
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
      lastHeardMs: this.liveness.lastHeardMs,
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
  get #isQuiet(): boolean {
    const { environment, connection, writer, sender, receiver, requests } = this.#parts
    const usedMs = Math.max(this.liveness.lastHeardMs, writer.lastWriteMs)
    const isUsed = !this.#isNapping && environment.clock.monotonicMs() - usedMs < quietMs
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

  /** Lanes take bytes as fast as they deliver them. */
  get deliveredBytes(): number {
    return this.mainDeliveredBytes + (this.lanes?.counts.bytesSent ?? 0)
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
      this.control(encodeFrame.release(releases.own))
    // The peer may have gone back to a release that tells none.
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

/** Creates what the reader, the router and the others share. Each of them names what it uses. */
function assemble(
  session: SessionCore,
  given: SessionParts,
  secrets: RecordSecrets,
  resting?: Waking,
) {
  const { environment, connection, handlers, owner, epochMs } = given
  const { clock, dataWindowBytes, messageBytesMax, bandwidth } = environment
  const { scheme, compression } = owner.agreement
  const suite = scheme ?? owner.agreement.suite
  const counts = resting?.numbers
  const opener = new RecordOpener(suite, secrets.receive, counts?.recordsOpened)
  const types = resting?.types ?? new TypeNames(environment.builtInTypes)
  const writer = new RecordWriter({
    stream: connection.stream,
    sealer: new RecordSealer(suite, secrets.send, counts?.recordsSealed),
    buffers: environment.buffers,
    clock,
    compression,
    compressionThresholdBytes: environment.compressionThresholdBytes,
    rekey: environment.rekey,
    recordBytes: environment.recordBytes,
    isJoined: (typeId) => types.isJoined(typeId),
  })
  const streams = new StreamTable(session, owner.isInitiator)
  // A tunnel leads through other sessions, which count its bytes.
  const isLimited = bandwidth !== undefined && !tunnelTarget(connection.stream.remoteAddress).ok
  const limited = isLimited ? { of: bandwidth, resume: () => session.pump() } : undefined
  const roundTrips = new RoundTrips(clock, roundTripSpanMs)
  const windowBytesMin = Math.min(dataWindowBytesMin, dataWindowBytes)
  const window = new AdaptiveWindow(roundTrips, windowBytesMin, dataWindowBytes)
  if (counts !== undefined) window.bytes = counts.windowBytes
  const announce = (limit: number): void => {
    session.control(encodeFrame.maxData(limit))
    session.path.start()
  }
  const takesNotes = owner.agreement.extensions?.includes('requests') === true
  const drained = () => {
    served.drained()
    handlers.drain?.(owner)
  }
  const sendWindow = new SendWindow({
    writer,
    roundTrips,
    dataBytes: (): number => sender.sentBytes,
    receivedBytes: (): number => connection.receivedBytes,
    marked: (): void => session.path.start(),
  })
  const sender = new Sender({ writer, streams, window: sendWindow }, drained, counts, limited)
  const served: ServedRequests = new ServedRequests({ clock, isAgreed: takesNotes, sender })
  return {
    takesNotes,
    served,
    session,
    environment,
    connection,
    handlers,
    owner,
    epochMs,
    opener,
    writer,
    types,
    streams,
    roundTrips,
    window,
    lifecycle: new Lifecycle({ environment, connection, writer, sender, streams, owner, session }),
    sender,
    receiver: new Receiver({
      window,
      heldBytesMax: dataWindowBytes,
      messageBytesMax,
      counts,
      announce,
    }),
    retention: new Retention(retainedWindowsMax * dataWindowBytes),
    requests: new Requests(
      clock,
      (note, id, value): void => session.outgoing.tell(note, id, value),
      session,
    ),
  }
}
