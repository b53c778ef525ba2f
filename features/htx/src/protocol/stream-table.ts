// The streams of an HTX connection and their windows (§5.4). Odd numbers belong to the client, and even ones
// to the server; each side uses its numbers in rising order, and once. Stream 0 stands for the connection.

import { htxWindowBytes, htxWindowBytesMax } from '../limits.ts'
import type { HtxFault } from './faults.ts'

export interface StreamTableParts {
  readonly role: 'client' | 'server'
  readonly windowBytes: number
  readonly streamsMax: number
  /** Tells the other side that it may send so much more. */
  credit(stream: number, bytes: number): void
}

interface Stream {
  /** Bytes that may still be sent. */
  send: number
  /** Bytes that may still come. */
  receive: number
  /** Bytes that were used, and that the other side does not know of yet. */
  used: number
  isEnded: boolean
  isPeerEnded: boolean
}

export class StreamTable {
  readonly #parts: StreamTableParts
  readonly #all = newStream()
  readonly #streams = new Map<number, Stream>()
  #next: number
  #peerLatest = 0
  #peerCount = 0

  constructor(parts: StreamTableParts) {
    this.#parts = parts
    this.#next = parts.role === 'client' ? 1 : 2
  }

  /** The streams of which a direction is open. */
  get ids(): readonly number[] {
    return [...this.#streams.keys()]
  }

  /** Call it when the connection has opened. */
  start(): void {
    this.#widen(0, this.#all)
  }

  open(): number {
    const id = this.#next
    const stream = newStream()
    this.#next += 2
    this.#streams.set(id, stream)
    // The other side learns of the stream even without credit, so that it can send first.
    this.#grant(id, stream, this.#parts.windowBytes - htxWindowBytes)
    return id
  }

  /** Returns how many of so many bytes may be sent now, and counts them. */
  spend(id: number, bytes: number): number {
    const stream = this.#streams.get(id)
    if (stream === undefined || stream.isEnded) return 0
    const room = Math.min(bytes, stream.send, this.#all.send)
    stream.send -= room
    this.#all.send -= room
    return room
  }

  /** Returns false if the own direction is not open. */
  end(id: number): boolean {
    const stream = this.#streams.get(id)
    if (stream === undefined || stream.isEnded) return false
    stream.isEnded = true
    this.#forgetIfEnded(id, stream)
    return true
  }

  /** Lets the other side send as much again, once half of a window was used. */
  consumed(id: number, bytes: number): void {
    const stream = this.#streams.get(id)
    if (stream !== undefined) this.#use(id, stream, bytes)
    this.#use(0, this.#all, bytes)
  }

  /** No bytes are the end of the direction. */
  takeData(id: number, bytes: number): HtxFault | undefined {
    const stream = id === 0 ? 'frame_stream' : this.#find(id)
    if (typeof stream === 'string') return stream
    if (stream.isPeerEnded) return 'stream_ended'
    stream.receive -= bytes
    this.#all.receive -= bytes
    if (stream.receive < 0 || this.#all.receive < 0) return 'window_exceeded'
    stream.isPeerEnded = bytes === 0
    this.#forgetIfEnded(id, stream)
    return undefined
  }

  takeCredit(id: number, bytes: number): HtxFault | undefined {
    const stream = id === 0 ? this.#all : this.#find(id)
    // Credit can cross the end of its stream.
    if (stream === 'stream_ended') return undefined
    if (typeof stream === 'string') return stream
    stream.send += bytes
    return stream.send > htxWindowBytesMax ? 'window_overflow' : undefined
  }

  /** Opens the stream if it is a new one of the other side. */
  #find(id: number): Stream | HtxFault {
    const known = this.#streams.get(id)
    if (known !== undefined) return known
    if (this.#isOwn(id)) return id < this.#next ? 'stream_ended' : 'stream_parity'
    if (id <= this.#peerLatest) return 'stream_ended'
    if (this.#peerCount >= this.#parts.streamsMax) return 'streams_too_many'
    const stream = newStream()
    this.#peerLatest = id
    this.#peerCount += 1
    this.#streams.set(id, stream)
    this.#widen(id, stream)
    return stream
  }

  #isOwn(id: number): boolean {
    return id % 2 === this.#next % 2
  }

  #forgetIfEnded(id: number, { isEnded, isPeerEnded }: Stream): void {
    if (!isEnded || !isPeerEnded) return
    this.#streams.delete(id)
    if (!this.#isOwn(id)) this.#peerCount -= 1
  }

  #use(id: number, stream: Stream, bytes: number): void {
    const used = stream.used + bytes
    const isDue = used >= this.#parts.windowBytes / 2
    stream.used = isDue ? 0 : used
    if (isDue) this.#grant(id, stream, used)
  }

  #widen(id: number, stream: Stream): void {
    const more = this.#parts.windowBytes - htxWindowBytes
    if (more > 0) this.#grant(id, stream, more)
  }

  #grant(id: number, stream: Stream, bytes: number): void {
    stream.receive += bytes
    this.#parts.credit(id, bytes)
  }
}

function newStream(): Stream {
  return {
    send: htxWindowBytes,
    receive: htxWindowBytes,
    used: 0,
    isEnded: false,
    isPeerEnded: false,
  }
}
