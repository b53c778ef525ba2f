// A byte stream that outlives its connection (spec/session-protocol.md §3.7). It counts what it receives
// and keeps what it sends until the peer has acknowledged it. On a new connection both sides go on
// with the first byte that the other lacks, so the session above notices only a pause.
//
// The bytes are records, which are encrypted and numbered. A wrong count therefore ends the
// session, and can neither lose nor repeat a message unnoticed.

import type { Clock, Timer } from '@myelin/base'
import type { ByteStream, ByteStreamHandlers } from '@myelin/transport'
import { acknowledgeBytes, acknowledgeBytesMin, acknowledgeMs } from '../limits.ts'
import type { KeepingStream, RepeatableRecord } from '../records/repeatable-record.ts'
import { isInSealedBuffer } from '../records/sealed-buffers.ts'
import { Line } from './line.ts'
import { SentBytes } from './sent-bytes.ts'

/** What the stream needs once its session is open. */
export interface RoamingOwner {
  /** Tells the peer how many bytes have arrived. */
  acknowledge(bytes: number): void
  /** The connection has broken. Returns whether `continueOn` or `destroy` will follow. */
  lost(error: Error): boolean
  /** The connection is silent. Resolves to false if the session has no other. */
  migrate(): Promise<boolean>
  /** Whether the peer has been asked to move, and may cut this connection at any moment. */
  readonly isAsking: boolean
  /** The stream has ended for good. */
  closed(): void
}

export interface Continuation {
  /** Precedes everything else. */
  readonly first?: Uint8Array
  /** The count of received bytes from which the peer continues, if more may have arrived since. */
  readonly toldBytes?: number
}

export class RoamingStream implements KeepingStream {
  readonly kind = 'stream'
  /** Bytes that have arrived, over all connections. */
  receivedBytes = 0
  readonly #clock: Clock
  readonly #events: ByteStreamHandlers
  /** The newest connection. It has no owner while the next one is being opened. */
  #line: Line
  #handlers: ByteStreamHandlers | undefined
  #owner: RoamingOwner | undefined
  /** Undefined if the session cannot move. */
  #sent: SentBytes | undefined = new SentBytes()
  /** From a break until the new connection has caught up: what it has not got, the oldest last. */
  #again: Uint8Array[] | undefined
  /** What was written during that time, in order. */
  #later: Uint8Array[] = []
  #laterBytes = 0
  #acknowledgedBytes = 0
  /** Without the chunk that is being read, whose rest a closing session would drop. */
  #readBytes = 0
  #peerBytes = 0
  /** Bytes that the new connection repeats, because the old one brought them during the move. */
  #repeatedBytes = 0
  #timer: Timer | undefined
  #isEnding = false
  #isClosed = false

  constructor(stream: ByteStream, clock: Clock) {
    this.#clock = clock
    this.#line = new Line(stream)
    const borrows = () => this.#handlers?.borrowsChunks
    this.#events = {
      get borrowsChunks() {
        return borrows()
      },
      data: (chunk) => this.#receive(chunk),
      drain: () => this.#catchUp(),
      end: () => this.#ended(),
      closed: (error) => this.#lost(error),
    }
  }

  /** The newest connection, which another stream may take over. */
  get line(): Line {
    return this.#line
  }

  get transport(): string {
    return this.#line.stream.transport
  }

  get localAddress(): string {
    return this.#line.stream.localAddress
  }

  get remoteAddress(): string {
    return this.#line.stream.remoteAddress
  }

  get via(): string | undefined {
    return this.#line.stream.via
  }

  /** What is sent again does not count: it was accepted once already. */
  get bufferedBytes(): number {
    return this.#laterBytes + this.#line.stream.bufferedBytes
  }

  get isPadded(): boolean {
    return this.#line.stream.isPadded === true
  }

  get isHandedOver(): boolean {
    return this.#sent === undefined && this.#line.stream.isHandedOver === true
  }

  attach(handlers: ByteStreamHandlers): void {
    this.#handlers = handlers
    this.#line.open(this.#events)
  }

  write(bytes: Uint8Array): boolean {
    const { stream } = this.#line
    if (this.#sent === undefined) return stream.write(bytes)
    if (this.#isEnding) return true
    // Some transports take the memory away, and a short record would keep a whole pool in use.
    const isOwn = bytes.length === bytes.buffer.byteLength || isInSealedBuffer(bytes)
    const isKept = stream.isHandedOver !== undefined && isOwn
    this.#sent.add(isKept ? bytes : new Uint8Array(bytes))
    if (this.#again === undefined) return stream.write(bytes)
    this.#later.push(bytes)
    this.#laterBytes += bytes.length
    return false
  }

  writeRepeatable(record: Uint8Array, repeatable: RepeatableRecord): boolean {
    if (this.#sent === undefined || this.#isEnding || this.#again !== undefined) {
      repeatable.release()
      return this.write(record)
    }
    this.#sent.add(repeatable)
    return this.#line.writeAndRecycle(record)
  }

  keepCiphertext(): void {
    this.#sent?.keepCiphertext()
  }

  cork(): void {
    this.#line.stream.cork()
  }

  uncork(): void {
    this.#line.stream.uncork()
    this.#line.recycle()
  }

  pause(): void {
    this.#line.stream.pause()
  }

  resume(): void {
    this.#line.stream.resume()
  }

  end(): void {
    this.#isEnding = true
    if (this.#again === undefined) this.#line.stream.end()
  }

  destroy(error?: Error): void {
    this.#isEnding = true
    if (this.#line.owner === undefined) this.#close(error)
    else this.#line.stream.destroy(error)
  }

  // ── Moving ─────────────────────────────────────────────────────────────────────────────────────

  /** The session is open. Without an owner it cannot move, and nothing is kept for that. */
  begin(owner: RoamingOwner | undefined): void {
    if (owner === undefined) this.#sent = undefined
    else if (this.#isClosed) owner.closed()
    else this.#owner = owner
  }

  /** Tries another connection while this one stays in use. Resolves to false if there is none. */
  async migrate(): Promise<boolean> {
    return !this.#isEnding && (await this.#owner?.migrate()) === true
  }

  /** Infinity if the peer acknowledges nothing. */
  get unacknowledgedBytes(): number {
    return (this.#sent?.end ?? Infinity) - this.#peerBytes
  }

  /** The peer has received this many bytes. */
  acknowledged(bytes: number): void {
    this.#peerBytes = Math.max(this.#peerBytes, Math.min(bytes, this.#sent?.end ?? 0))
    // The peer may lie, so only the transport can say that the memory is not in use.
    const isUnused = this.#again === undefined && this.#line.stream.isHandedOver === true
    this.#sent?.forget(bytes, isUnused)
    this.#line.recycle()
  }

  /** Whether everything is there that a peer lacks who has received `peerBytes`. */
  canContinue(peerBytes: number): boolean {
    this.keepCiphertext()
    return this.#sent?.has(peerBytes) === true
  }

  /** Goes on over another connection, if it `canContinue`. */
  continueOn(line: Line, peerBytes: number, { first, toldBytes }: Continuation = {}): void {
    this.#repeatedBytes = this.receivedBytes - (toldBytes ?? this.receivedBytes)
    const again = (this.#sent as SentBytes).from(peerBytes)
    this.#line.cut()
    this.#line = line
    line.owner = this.#events
    this.#again = again.reverse()
    this.#later = []
    if (first !== undefined) line.stream.write(first)
    this.#catchUp()
  }

  /** Writes what the connection lacks, as fast as it takes it. */
  #catchUp(): void {
    const { stream } = this.#line
    while (this.#again !== undefined) {
      const next = this.#again.pop()
      if (next !== undefined) {
        if (!stream.write(new Uint8Array(next)) || this.#line.owner === undefined) return
      } else if (this.#later.length > 0) this.#again = this.#later.splice(0).reverse()
      else {
        this.#again = undefined
        this.#laterBytes = 0
        if (this.#isEnding) stream.end()
      }
    }
    this.#handlers?.drain()
  }

  #ended(): void {
    if (this.#isEnding || this.#owner?.isAsking !== true) this.#handlers?.end()
    else this.#line.stream.destroy(new Error('the peer hung up'))
  }

  #receive(chunk: Uint8Array): void {
    if (this.#repeatedBytes > 0) {
      const rest = new Uint8Array(chunk.subarray(this.#repeatedBytes))
      this.#repeatedBytes -= chunk.length - rest.length
      if (rest.length > 0) this.#receive(rest)
      return
    }
    this.receivedBytes += chunk.length
    this.#handlers?.data(chunk)
    this.#readBytes = this.receivedBytes
    if (this.#owner === undefined) return
    // An acknowledgement is below the minimum, so that they do not answer each other without end.
    const dueBytes = this.receivedBytes - this.#acknowledgedBytes
    if (dueBytes >= acknowledgeBytes) this.acknowledgeNow()
    else if (dueBytes >= acknowledgeBytesMin)
      this.#timer ??= this.#clock.setTimer(acknowledgeMs, () => this.acknowledgeNow())
  }

  /** Sends a planned acknowledgement early, to share a packet that leaves anyway. */
  acknowledgeIfPlanned(): void {
    if (this.#timer !== undefined) this.acknowledgeNow()
  }

  acknowledgeNow(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    // The peer has to keep everything from the count in the request.
    if (this.#owner?.isAsking) return
    this.#acknowledgedBytes = this.#readBytes
    this.#owner?.acknowledge(this.#readBytes)
  }

  #lost(error: Error | undefined): void {
    this.#line.owner = undefined
    this.#again ??= []
    if (error === undefined || this.#isEnding || this.#owner?.lost(error) !== true)
      this.#close(error)
  }

  #close(error: Error | undefined): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#timer?.cancel()
    this.#owner?.closed()
    this.#owner = undefined
    this.#sent = undefined
    this.#again = undefined
    this.#later = []
    this.#handlers?.closed(error)
  }
}
