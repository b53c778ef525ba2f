// A lane: a byte stream beside the main one that carries the frames of a single stream, with keys
// of its own. So a lost packet of one stream does not delay the others (spec/session-protocol.md, "Lanes").
// It begins with an unencrypted packet that names the stream. That id is part of the keys, so
// records cannot be moved to another lane.

import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import {
  encodeFrame,
  type FrameSink,
  frameKinds,
  PacketDecoder,
  type PacketSink,
  packetFlags,
  packetHeaderBytes,
  readFrames,
  type SettingsFrame,
  writePacketHeader,
} from '@myelin/wire'
import type { SessionErrorCode } from '../errors.ts'
import { controlBacklogBytesMax, pingsMax, recordBytesMax } from '../limits.ts'
import { type RecordOpener, tagBytes } from '../records/record-cipher.ts'
import type { RecordWriter } from '../records/record-writer.ts'

const laneIdBytes = 4
const pingNonce = new Uint8Array(8)

/** Handles the frames of one stream, and the type definition that may come before them. */
export interface LaneFrames
  extends Pick<
    FrameSink,
    | 'streamReceived'
    | 'streamResetReceived'
    | 'streamStopReceived'
    | 'maxStreamDataReceived'
    | 'defineTypeReceived'
  > {}

/** Counters for the statistics of the session. */
export interface LaneCounts {
  readonly bytesSent: number
  readonly bytesReceived: number
  readonly recordsSent: number
  readonly rekeysSent: number
  readonly rekeysReceived: number
}

export interface LaneKeys {
  readonly writer: RecordWriter
  readonly opener: RecordOpener
}

/** What a lane needs from its session. */
export interface LaneOwner {
  readonly frames: LaneFrames
  /** Both end the session. */
  readonly lifecycle: {
    fail(code: SessionErrorCode, detail: string): void
    threw(error: unknown): void
  }
  readonly liveness: { heard(): void }
  readonly streams: { isExpecting(streamId: number): boolean }
}

/** What a lane needs from the set of lanes. */
export interface LaneHost {
  readonly session: LaneOwner
  /**
   * Called when the peer's lane names its stream. Returns the keys, or undefined if this stream may
   * have no lane.
   */
  claim(lane: Lane, streamId: number): LaneKeys | undefined
  /** Called when the lane has room again, or has sent what it had to. */
  laneReady(lane: Lane): void
  laneClosed(lane: Lane): void
}

export class Lane implements ByteStreamHandlers, PacketSink, FrameSink {
  readonly stream: ByteStream
  readonly #host: LaneHost
  readonly #decoder: PacketDecoder
  #id: number | undefined
  #keys: LaneKeys | undefined
  /** Set while sent data is unconfirmed: a ping has to be sent, or its pong is expected. */
  #unconfirmed: 'ping-due' | 'pong-due' | undefined
  #bytesReceived = 0
  #rekeysReceived = 0
  #pingsInRecord = 0
  #isKeyUpdateDue = false
  #isPeerEnded = false
  #isOver = false

  constructor(
    stream: ByteStream,
    host: LaneHost,
    own?: { readonly id: number; readonly keys: LaneKeys },
  ) {
    this.stream = stream
    this.#host = host
    this.#id = own?.id
    this.#keys = own?.keys
    const payloadBytesMax = own === undefined ? laneIdBytes : recordBytesMax + tagBytes
    this.#decoder = new PacketDecoder({ payloadBytesMax })
  }

  /** Writes the frames of the stream. */
  get writer(): RecordWriter {
    return (this.#keys as LaneKeys).writer
  }

  get counts(): LaneCounts {
    const writer = this.#keys?.writer
    return {
      bytesSent: writer?.bytes ?? 0,
      bytesReceived: this.#bytesReceived,
      recordsSent: writer?.records ?? 0,
      rekeysSent: writer?.rekeys ?? 0,
      rekeysReceived: this.#rekeysReceived,
    }
  }

  get id(): number | undefined {
    return this.#id
  }

  /** Names the stream. This is the first packet on the lane. */
  announce(): void {
    const packet = new Uint8Array(packetHeaderBytes + laneIdBytes)
    writePacketHeader(packet, 0, packetFlags.none, laneIdBytes)
    new DataView(packet.buffer).setUint32(packetHeaderBytes, this.#id as number)
    this.stream.write(packet)
  }

  /** Called when something of the stream was written into the writer. */
  noteSent(): void {
    this.#unconfirmed ??= 'ping-due'
    if (this.#unconfirmed === 'pong-due') this.#unconfirmed = 'ping-due'
  }

  control(frame: Uint8Array): void {
    if (this.#isOver) return
    this.noteSent()
    this.writer.control(frame)
    if (this.writer.isBlocked && this.stream.bufferedBytes > controlBacklogBytesMax)
      this.#host.session.lifecycle.fail(
        'SESSION_FLOW_CONTROL',
        'the peer does not read the answers that it causes on a lane',
      )
  }

  /** Whether the peer has received all that was sent. If not, it is asked to confirm. */
  isConfirmed(): boolean {
    if (this.#isOver || this.#isPeerEnded || this.#keys === undefined) return true
    if (this.#unconfirmed === 'ping-due') {
      this.#unconfirmed = 'pong-due'
      this.writer.control(encodeFrame.ping(pingNonce))
    }
    return this.#unconfirmed === undefined
  }

  /** Called when the stream is over: nothing more is sent. */
  finish(): void {
    if (this.#isOver) return
    this.writer.flush()
    this.stream.end()
  }

  /** Called when the session is over. The byte stream ends together with the main one. */
  dispose(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#keys?.writer.close()
    this.#keys?.opener[Symbol.dispose]()
  }

  data(chunk: Uint8Array): void {
    if (this.#isOver) return
    this.#bytesReceived += chunk.length
    try {
      const fault = this.#decoder.push(chunk, this)
      if (fault !== undefined) this.#fail('SESSION_PROTOCOL', fault)
    } catch (error) {
      this.#host.session.lifecycle.threw(error)
    }
  }

  drain(): void {
    if (this.#isOver || this.#keys === undefined) return
    this.writer.isBlocked = false
    this.writer.flush()
    this.#host.laneReady(this)
  }

  end(): void {
    if (this.#isOver) return
    this.#isPeerEnded = true
    const id = this.#id
    if (id === undefined || this.#host.session.streams.isExpecting(id))
      this.#fail('SESSION_PROTOCOL', 'a lane ended before its stream')
    else {
      this.finish()
      this.#host.laneReady(this)
    }
  }

  closed(error?: Error): void {
    if (this.#isOver) return
    if (
      error !== undefined &&
      (this.#id === undefined || this.#host.session.streams.isExpecting(this.#id))
    ) {
      this.#fail('SESSION_PROTOCOL', 'a lane broke before its stream ended')
      return
    }
    this.dispose()
    this.#host.laneClosed(this)
  }

  packet(flags: number, header: Uint8Array, payload: Uint8Array): void {
    if (this.#isOver) return
    if (this.#keys === undefined) {
      this.#named(flags, payload)
      return
    }
    if (flags !== packetFlags.encrypted) {
      this.#fail('SESSION_PROTOCOL', 'a packet on a lane is not a plain record')
      return
    }
    this.#host.session.liveness.heard()
    const record = this.#keys.opener.open(header, payload)
    if (record === undefined) {
      this.#fail('SESSION_RECORD_OPEN', 'a record on a lane could not be decrypted')
      return
    }
    this.#pingsInRecord = 0
    const fault = readFrames(record, this)
    if (fault !== undefined) this.#fail('SESSION_PROTOCOL', fault)
    else if (this.#isKeyUpdateDue && !this.#isOver) {
      this.#isKeyUpdateDue = false
      this.#keys.opener.update()
      this.#rekeysReceived += 1
    }
  }

  #named(flags: number, payload: Uint8Array): void {
    if (flags !== packetFlags.none || payload.length !== laneIdBytes) {
      this.#fail('SESSION_PROTOCOL', 'a lane does not name its stream')
      return
    }
    const id = new DataView(payload.buffer, payload.byteOffset).getUint32(0)
    const keys = this.#host.claim(this, id)
    if (keys === undefined) {
      this.#fail('SESSION_PROTOCOL', 'a lane names a stream that cannot have one')
      return
    }
    this.#id = id
    this.#keys = keys
    this.#decoder.payloadBytesMax = recordBytesMax + tagBytes
  }

  // ── Frames
  // ───────────────────────────────────────────────────────────────────────────────────────

  streamReceived(flags: number, typeId: number, streamId: number, payload: Uint8Array): void {
    if (this.#isOwn(streamId))
      this.#host.session.frames.streamReceived(flags, typeId, streamId, payload)
  }

  streamResetReceived(streamId: number, code: number): void {
    if (this.#isOwn(streamId)) this.#host.session.frames.streamResetReceived(streamId, code)
  }

  streamStopReceived(streamId: number, code: number): void {
    if (this.#isOwn(streamId)) this.#host.session.frames.streamStopReceived(streamId, code)
  }

  maxStreamDataReceived(streamId: number, limit: number): void {
    if (this.#isOwn(streamId)) this.#host.session.frames.maxStreamDataReceived(streamId, limit)
  }

  defineTypeReceived(typeId: number, name: string): void {
    if (!this.#isOver) this.#host.session.frames.defineTypeReceived(typeId, name)
  }

  keyUpdateReceived(): void {
    if (this.#isKeyUpdateDue) this.#fail('SESSION_PROTOCOL', 'two key updates in one record')
    this.#isKeyUpdateDue = true
  }

  pingReceived(nonce: Uint8Array): void {
    if (this.#isOver) return
    this.#pingsInRecord += 1
    if (this.writer.isBlocked || this.#pingsInRecord > pingsMax) return
    this.writer.control(encodeFrame.pong(nonce))
  }

  pongReceived(_nonce: Uint8Array): void {
    if (this.#unconfirmed !== 'pong-due') return
    this.#unconfirmed = undefined
    this.#host.laneReady(this)
  }

  settingsReceived(_settings: SettingsFrame): void {
    this.#refuse(frameKinds.settings)
  }

  closeReceived(): void {
    this.#refuse(frameKinds.close)
  }

  messageReceived(): void {
    this.#refuse(frameKinds.message)
  }

  messagePartReceived(): void {
    this.#refuse(frameKinds.messagePart)
  }

  maxDataReceived(): void {
    this.#refuse(frameKinds.maxData)
  }

  acknowledgeReceived(): void {
    this.#refuse(frameKinds.acknowledge)
  }

  maxStreamsReceived(): void {
    this.#refuse(frameKinds.maxStreams)
  }

  #isOwn(streamId: number): boolean {
    if (this.#isOver) return false
    if (streamId === this.#id) return true
    this.#fail('SESSION_PROTOCOL', 'a frame of another stream on a lane')
    return false
  }

  #refuse(kind: number): void {
    this.#fail('SESSION_PROTOCOL', `a frame of kind ${kind} on a lane`)
  }

  #fail(code: 'SESSION_PROTOCOL' | 'SESSION_RECORD_OPEN', detail: string): void {
    if (!this.#isOver) this.#host.session.lifecycle.fail(code, detail)
  }
}
