// The lanes of a session: which stream has which lane, and their keys. The secrets of lanes are
// derived from secrets that exist since the session was established (lane-secrets.ts), so neither
// key updates on the main stream nor the order of the lanes matter. Afterwards they are updated
// like those of the main stream (traffic-secrets.ts). A stream has one lane at most, so no secret
// is used twice.

import type { ByteStream, StreamLanes } from '@myelin/transport'
import { lanesMax } from '../limits.ts'
import type { RecordBuffers } from '../records/record-buffers.ts'
import { RecordOpener, RecordSealer, type RecordSuite } from '../records/record-cipher.ts'
import { RecordWriter, type RecordWriterOptions } from '../records/record-writer.ts'
import type { TrafficSecrets } from '../records/traffic-secrets.ts'
import { Lane, type LaneCounts, type LaneHost, type LaneKeys, type LaneOwner } from './lane.ts'
import { type LaneSecrets, laneSecrets } from './lane-secrets.ts'

const noCounts: LaneCounts = {
  bytesSent: 0,
  bytesReceived: 0,
  recordsSent: 0,
  rekeysSent: 0,
  rekeysReceived: 0,
}

/** What the lanes need from their session. */
export interface LaneSession extends LaneOwner {
  readonly streams: LaneOwner['streams'] & {
    /** Whether the peer may open a stream with this id and has not done so. */
    mayBeOpened(streamId: number): boolean
    /** Called when the stream's lane has room again. */
    resume(streamId: number): void
  }
  pump(): void
}

export interface LanesOptions {
  readonly transport: StreamLanes
  readonly session: LaneSession
  readonly suite: RecordSuite
  /** The secrets of the session, which still belong to the caller. */
  readonly secrets: Pick<TrafficSecrets, 'send' | 'receive'>
  readonly writing: Pick<RecordWriterOptions, 'clock' | 'rekey' | 'recordBytes'> & {
    readonly buffers: RecordBuffers
  }
}

export class Lanes {
  readonly #options: LanesOptions
  readonly #host: LaneHost
  readonly #sendRoot: LaneSecrets
  readonly #receiveRoot: LaneSecrets
  readonly #lanes = new Set<Lane>()
  readonly #byStream = new Map<number, Lane>()
  /** The counters of lanes that have ended. */
  #past: LaneCounts = noCounts
  #isStarted = false
  #isOver = false

  constructor(options: LanesOptions) {
    const { transport, secrets, session } = options
    this.#options = options
    this.#sendRoot = laneSecrets(secrets.send)
    this.#receiveRoot = laneSecrets(secrets.receive)
    this.#host = {
      session,
      claim: (lane, id) => this.#claim(lane, id),
      laneReady: (lane) => {
        if (lane.id !== undefined) session.streams.resume(lane.id)
        session.pump()
      },
      laneClosed: (lane) => this.#forget(lane),
    }
    transport.accept((stream) => this.#accept(stream))
  }

  /** The counters of all lanes, including those that have ended. */
  get counts(): LaneCounts {
    let sum = this.#past
    for (const { counts } of this.#lanes) sum = sumOf(sum, counts)
    return sum
  }

  /**
   * Called when both sides have exchanged settings. Lanes that arrived earlier are read from now
   * on.
   */
  start(): void {
    this.#isStarted = true
    for (const lane of this.#lanes) lane.stream.resume()
  }

  /**
   * Opens a lane for one of this side's streams. Returns undefined if the transport has none left;
   * the stream then uses the main one.
   */
  open(streamId: number): Lane | undefined {
    if (this.#isOver || this.#lanes.size >= lanesMax) return undefined
    let stream: ByteStream
    try {
      stream = this.#options.transport.open()
    } catch {
      return undefined
    }
    const keys = this.#keysOf(stream, streamId)
    if (keys === undefined) {
      stream.destroy()
      return undefined
    }
    const lane = new Lane(stream, this.#host, { id: streamId, keys })
    this.#lanes.add(lane)
    this.#byStream.set(streamId, lane)
    stream.attach(lane)
    lane.announce()
    return lane
  }

  of(streamId: number): Lane | undefined {
    return this.#byStream.get(streamId)
  }

  /**
   * Whether the peer has received all that was sent on lanes. If not, it is asked, and `pump` is
   * called afterwards.
   */
  isConfirmed(): boolean {
    let isConfirmed = true
    for (const lane of this.#lanes) if (!lane.isConfirmed()) isConfirmed = false
    return isConfirmed
  }

  /** Called when the session is over. */
  end(): void {
    this.#isOver = true
    this.#sendRoot[Symbol.dispose]()
    this.#receiveRoot[Symbol.dispose]()
    this.#past = this.counts
    for (const lane of this.#lanes) lane.dispose()
    this.#lanes.clear()
    this.#byStream.clear()
  }

  #accept(stream: ByteStream): void {
    const lane = new Lane(stream, this.#host)
    stream.attach(lane)
    if (this.#isOver) lane.dispose()
    else if (this.#lanes.size >= 2 * lanesMax)
      this.#options.session.lifecycle.fail('SESSION_PROTOCOL', 'too many lanes')
    else {
      this.#lanes.add(lane)
      if (!this.#isStarted) stream.pause()
    }
  }

  #claim(lane: Lane, streamId: number): LaneKeys | undefined {
    const { session } = this.#options
    if (this.#byStream.has(streamId) || !session.streams.mayBeOpened(streamId)) return undefined
    this.#byStream.set(streamId, lane)
    return this.#keysOf(lane.stream, streamId)
  }

  /**
   * Returns the keys once for each stream. Undefined if too many other streams were opened since.
   */
  #keysOf(stream: ByteStream, streamId: number): LaneKeys | undefined {
    const { suite, writing } = this.#options
    const [send, receive] = [this.#sendRoot.take(streamId), this.#receiveRoot.take(streamId)]
    if (send === undefined || receive === undefined) return undefined
    const sealer = new RecordSealer(suite, send)
    const opener = new RecordOpener(suite, receive)
    // Nothing on a lane is compressed, because only records with a single message are.
    const writer = new RecordWriter({
      stream,
      sealer,
      ...writing,
      compression: 'none',
      compressionThresholdBytes: 0,
    })
    return { writer, opener }
  }

  #forget(lane: Lane): void {
    this.#past = sumOf(this.#past, lane.counts)
    this.#lanes.delete(lane)
    if (lane.id !== undefined) this.#byStream.delete(lane.id)
    this.#options.session.pump()
  }
}

function sumOf(a: LaneCounts, b: LaneCounts): LaneCounts {
  return {
    bytesSent: a.bytesSent + b.bytesSent,
    bytesReceived: a.bytesReceived + b.bytesReceived,
    recordsSent: a.recordsSent + b.recordsSent,
    rekeysSent: a.rekeysSent + b.rekeysSent,
    rekeysReceived: a.rekeysReceived + b.rekeysReceived,
  }
}
