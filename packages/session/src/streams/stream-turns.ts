// Lets the streams of a session send in turn, one frame each, on their lanes or on the main stream.

import {
  encodeFrame,
  streamCreditBytes,
  streamFlags,
  streamHeaderBytes,
  writeStreamHeader,
} from '@myelin/wire'
import { customTypeIdFirst } from '../limits.ts'
import type { SendCredit } from '../messages/credit.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { Lanes } from './lanes.ts'
import type { SessionStream } from './session-stream.ts'

/** What sending needs from its session. */
export interface SendingSession {
  control(frame: Uint8Array): void
  /** Returns the number of a type, and defines it if necessary. */
  typeId(name: string): number
  readonly lanes: Pick<Lanes, 'open'> | undefined
}

export class StreamTurns {
  readonly #session: SendingSession
  readonly #ready: SessionStream[] = []
  /**
   * Streams that were next in the queue while the main stream was full. They are not asked again
   * until it has room.
   */
  readonly #held: SessionStream[] = []

  constructor(session: SendingSession) {
    this.#session = session
  }

  get isWaiting(): boolean {
    return this.#ready.length > 0 || this.#held.length > 0
  }

  /**
   * Writes one frame of the stream whose turn it is, within the session's credit and its own.
   * Returns false if nothing can be sent now. This runs at every write, so a stream that cannot
   * send is asked once and not again until that has changed. Otherwise each write would take as
   * long as there are streams.
   */
  sendOne(writer: RecordWriter, credit: SendCredit, bytesMax: number): boolean {
    // No byte can be sent. An end that costs only this much waits as well.
    if (credit.available <= streamCreditBytes) return false
    if (this.#held.length > 0 && !writer.isBlocked) this.#ready.unshift(...this.#held.splice(0))
    for (let turns = this.#ready.length; turns > 0; turns -= 1) {
      const stream = this.#ready.shift() as SessionStream
      stream.isInLine = false
      if (!stream.hasOutput) continue
      const isSent = this.#sendFrame(stream, writer, credit, bytesMax)
      if (stream.hasOutput) this.#lineUpAgain(stream, isSent)
      if (isSent) return true
    }
    return false
  }

  /** Sends a frame about a stream on the same way as its bytes. */
  control(stream: SessionStream, frame: Uint8Array): void {
    if (stream.lane === undefined) this.#session.control(frame)
    else stream.lane.control(frame)
  }

  enqueue(stream: SessionStream): void {
    if (stream.isInLine) return
    stream.isInLine = true
    this.#ready.push(stream)
  }

  clear(): void {
    this.#ready.length = 0
    this.#held.length = 0
  }

  #lineUpAgain(stream: SessionStream, isSent: boolean): void {
    // A transport that calls back from within a write may have added it again already.
    if (stream.isInLine) return
    // A stream leaves the queue if it has no credit or no room in its lane. Either of them adds it
    // again.
    const hasCredit = stream.isOpening || stream.sendableBytes > 0 || stream.queuedBytes === 0
    if (!hasCredit || stream.lane?.writer.isBlocked === true) return
    stream.isInLine = true
    if (isSent) this.#ready.push(stream)
    else this.#held.push(stream)
  }

  #sendFrame(
    stream: SessionStream,
    main: RecordWriter,
    credit: SendCredit,
    bytesMax: number,
  ): boolean {
    const typeId = stream.isOpening ? this.#session.typeId(stream.type) : 0
    const writer = this.#writerOf(stream, typeId) ?? main
    if (writer.roomBytes < streamHeaderBytes + 1) writer.endRecord()
    if (writer.isBlocked) return false
    const room = Math.min(writer.roomBytes - streamHeaderBytes, bytesMax)
    const bytes = Math.max(
      0,
      Math.min(stream.sendableBytes, room, credit.available - streamCreditBytes),
    )
    const isLast = stream.isFinishing && bytes === stream.queuedBytes
    if (bytes === 0 && !stream.isOpening && !isLast) return false
    const flags = (stream.isOpening ? streamFlags.open : 0) | (isLast ? streamFlags.fin : 0)
    const target = writer.begin(streamHeaderBytes + bytes)
    const body = writeStreamHeader(
      target,
      writer.offset,
      { flags, typeId, streamId: stream.id },
      bytes,
    )
    stream.takeOutput(target, body, bytes)
    stream.isOpening = false
    stream.lane?.noteSent()
    credit.use(streamCreditBytes + bytes)
    writer.commit(body + bytes, 0)
    if (stream.stopCodeDue !== undefined) {
      this.control(stream, encodeFrame.streamStop(stream.id, stream.stopCodeDue))
      stream.stopCodeDue = undefined
    }
    if (isLast) stream.finSent()
    return true
  }

  /** Returns the writer of the stream's lane, which is opened together with the stream. */
  #writerOf(stream: SessionStream, typeId: number): RecordWriter | undefined {
    if (stream.isOpening && stream.lane === undefined && this.#session.lanes !== undefined) {
      stream.lane = this.#session.lanes.open(stream.id)
      // The lane may overtake the main stream, on which the type was defined.
      if (typeId >= customTypeIdFirst)
        stream.lane?.control(encodeFrame.defineType(typeId, stream.type))
    }
    return stream.lane?.writer
  }
}
