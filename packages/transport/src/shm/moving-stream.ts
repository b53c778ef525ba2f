// A byte stream that can move to a second one between the same two processes, without its user
// noticing. Each side begins the second stream with the number of bytes that it has written to the
// first (u64, big-endian), and writes only to the second from then on. The reader takes that many
// bytes from the first before it goes on, so nothing is lost or reordered.
//
// The side that leads moves as soon as it has the second stream. The other follows when it has read
// the leader's number, so a second stream that only one side got is dropped without harm. After a
// move, the second stream carries the end. The first stays open until then, and carries nothing.

import { attachedTwiceError, resetError } from '../errors.ts'
import type { ByteStream, ByteStreamHandlers } from '../ports.ts'

const countBytes = 8

export interface MovingStreamParts {
  /** Bytes in both directions after which `busy` is called, once. Both sides count the same. */
  readonly afterBytes: number
  busy(stream: MovingStream): void
}

/** What a stream needs only from the moment when it has a second one. */
interface Move {
  readonly second: ByteStream
  /** What has arrived in the second stream before it could be delivered. */
  readonly early: Uint8Array[]
  /** The bytes that the peer has written to the first stream; undefined until it has said so. */
  peerBytes: number | undefined
  isReading: boolean
  isClosed: boolean
}

export class MovingStream implements ByteStream {
  readonly kind = 'stream' as const
  readonly #first: ByteStream
  readonly #parts: MovingStreamParts
  #output: ByteStream
  #handlers: ByteStreamHandlers | undefined
  #move: Move | undefined
  #writtenBytes = 0
  #readBytes = 0
  #corks = 0
  #closing: AbortController | undefined
  #error: Error | undefined
  #isBusyTold = false
  #isPaused = false
  #isEnding = false
  #isDestroyed = false
  #isFirstEnded = false
  #isFirstClosed = false
  #isEndTold = false
  #isClosedTold = false

  constructor(first: ByteStream, parts: MovingStreamParts) {
    this.#first = first
    this.#output = first
    this.#parts = parts
  }

  /** The names stay those of the first stream, by which the peer was admitted. */
  get transport(): string {
    return this.#first.transport
  }

  get localAddress(): string {
    return this.#first.localAddress
  }

  get remoteAddress(): string {
    return this.#first.remoteAddress
  }

  get via(): string | undefined {
    return this.#first.via
  }

  get bufferedBytes(): number {
    return this.#first.bufferedBytes + (this.#hasMoved() ? this.#output.bufferedBytes : 0)
  }

  get isHandedOver(): boolean {
    const isFirstDone = this.#first.isHandedOver === true
    return isFirstDone && (!this.#hasMoved() || this.#output.isHandedOver === true)
  }

  /** Returns a signal that aborts when the stream has closed. */
  whenClosed(): AbortSignal {
    this.#closing ??= new AbortController()
    if (this.#isClosedTold) this.#closing.abort()
    return this.#closing.signal
  }

  attach(handlers: ByteStreamHandlers): void {
    if (this.#handlers !== undefined) throw attachedTwiceError()
    this.#handlers = handlers
    this.#first.attach(new MovingStream.#FirstHandlers(this))
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isEnding) return false
    if (!this.#hasMoved()) {
      this.#writtenBytes += bytes.length
      this.#tellIfBusy()
    }
    return this.#output.write(bytes)
  }

  cork(): void {
    this.#corks += 1
    this.#output.cork()
  }

  uncork(): void {
    if (this.#corks > 0) this.#corks -= 1
    this.#output.uncork()
  }

  pause(): void {
    this.#isPaused = true
    this.#first.pause()
    if (this.#move?.isReading === true) this.#move.second.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#first.resume()
    if (this.#move?.isReading === true) this.#move.second.resume()
    else if (this.#move !== undefined) queueMicrotask(() => this.#advance())
  }

  end(): void {
    this.#isEnding = true
    this.#output.end()
  }

  destroy(error?: Error): void {
    if (!this.#isDestroyed) this.#error ??= error
    this.#isDestroyed = true
    this.#first.destroy(error)
    this.#move?.second.destroy(error)
  }

  /** Takes over a second stream to the same peer. Exactly one of the two sides leads. */
  moveTo(second: ByteStream, { isLeading }: { readonly isLeading: boolean }): void {
    const move: Move = {
      second,
      early: [],
      peerBytes: undefined,
      isReading: false,
      isClosed: false,
    }
    const isOver = this.#isDestroyed || this.#isFirstEnded || this.#isFirstClosed
    // A peer that has seen the end of the first stream would not follow.
    const isTaken = this.#move === undefined && !isOver && !(isLeading && this.#isEnding)
    if (isTaken) this.#move = move
    const borrows = () => this.#handlers?.borrowsChunks
    second.attach({
      get borrowsChunks() {
        return borrows()
      },
      data: (chunk) => {
        if (move.isReading) this.#handlers?.data(chunk)
        else this.#hold(move, chunk)
      },
      drain: () => this.#handlers?.drain(),
      end: () => {
        if (move.isReading) this.#tellEnd()
        else second.destroy()
      },
      closed: (error) => {
        if (isTaken) this.#secondClosed(move, error)
      },
    })
    if (!isTaken) second.destroy()
    else if (isLeading) this.#writeTo(second)
  }

  /** One object instead of four closures, because every connection over the loopback has it. */
  static readonly #FirstHandlers = class implements ByteStreamHandlers {
    readonly #stream: MovingStream

    constructor(stream: MovingStream) {
      this.#stream = stream
    }

    get borrowsChunks(): boolean | undefined {
      return this.#stream.#handlers?.borrowsChunks
    }

    data(chunk: Uint8Array): void {
      const stream = this.#stream
      stream.#readBytes += chunk.length
      stream.#tellIfBusy()
      stream.#handlers?.data(chunk)
      if (stream.#move !== undefined) stream.#advance()
    }

    drain(): void {
      this.#stream.#handlers?.drain()
    }

    end(): void {
      this.#stream.#isFirstEnded = true
      this.#stream.#advance()
    }

    closed(error?: Error): void {
      const stream = this.#stream
      stream.#isFirstClosed = true
      stream.#error ??= error
      stream.#advance()
    }
  }

  #hasMoved(): boolean {
    return this.#output !== this.#first
  }

  #tellIfBusy(): void {
    if (this.#isBusyTold || this.#writtenBytes + this.#readBytes < this.#parts.afterBytes) return
    this.#isBusyTold = true
    this.#parts.busy(this)
  }

  #writeTo(second: ByteStream): void {
    const count = Buffer.alloc(countBytes)
    count.writeBigUInt64BE(BigInt(this.#writtenBytes))
    second.write(count)
    for (let cork = 0; cork < this.#corks; cork += 1) {
      this.#first.uncork()
      second.cork()
    }
    this.#output = second
    if (this.#isEnding) second.end()
  }

  /** The second stream pauses behind the number, so it leaves one chunk here at most. */
  #hold(move: Move, chunk: Uint8Array): void {
    const bytes = Buffer.concat([...move.early.splice(0), chunk])
    if (bytes.length < countBytes) {
      move.early.push(bytes)
      return
    }
    move.peerBytes = Number(bytes.readBigUInt64BE(0))
    if (bytes.length > countBytes) move.early.push(bytes.subarray(countBytes))
    move.second.pause()
    if (!this.#hasMoved()) this.#writeTo(move.second)
    this.#advance()
  }

  #secondClosed(move: Move, error: Error | undefined): void {
    move.isClosed = true
    if (!this.#hasMoved()) this.#move = undefined
    else if (error === undefined && move.isReading) this.#first.end()
    else this.destroy(error ?? (this.#isDestroyed ? undefined : this.#brokenError()))
    this.#advance()
  }

  /** Does what follows from the states of both streams. */
  #advance(): void {
    const move = this.#move
    if (move === undefined) {
      if (this.#isFirstEnded) this.#tellEnd()
    } else if (move.peerBytes !== undefined && !this.#isDestroyed) {
      const missing = move.peerBytes - this.#readBytes
      const isFirstOver = this.#isFirstEnded || this.#isFirstClosed
      if (missing < 0 || (missing > 0 && isFirstOver)) this.destroy(this.#brokenError())
      else if (missing === 0 && !move.isReading && !this.#isPaused) this.#readFrom(move)
    }
    if (!this.#isFirstClosed || move?.isClosed === false || this.#isClosedTold) return
    this.#isClosedTold = true
    this.#closing?.abort()
    this.#handlers?.closed(this.#error)
  }

  #readFrom(move: Move): void {
    move.isReading = true
    move.second.resume()
    const chunk = move.early.pop()
    if (chunk !== undefined) this.#handlers?.data(chunk)
  }

  #tellEnd(): void {
    if (this.#isEndTold || this.#isDestroyed) return
    this.#isEndTold = true
    this.#handlers?.end()
  }

  #brokenError(): Error {
    return resetError(`the stream to ${this.remoteAddress} broke`)
  }
}
