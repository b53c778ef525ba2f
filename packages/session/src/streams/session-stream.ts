// One stream of a session: a sequence of bytes in each direction, with its own flow control, so
// that a blocked stream does not slow down others. Read it with `for await`. `write` tells when to
// wait. The peer's reader sees a clean end only after `finish` and all bytes before it.

import { AsyncQueue, type Clock } from '@myelin/base'
import type { SessionError, SessionErrorCode } from '../errors.ts'
import { dataWindowBytes, streamHighWaterBytes } from '../limits.ts'
import { ReceiveCredit, SendCredit } from '../messages/credit.ts'
import type { AdaptiveWindow } from '../messages/window.ts'
import type { Lane } from './lane.ts'
import { bytesOfChunk } from './stream-chunk.ts'
import { StreamDisposal } from './stream-disposal.ts'
import { endedHere, StreamOutcome } from './stream-outcome.ts'
import { readableOf, writableOf } from './web-streams.ts'

/** What a stream needs from the table that contains it. */
export interface StreamHost {
  /** Called when the stream has bytes or its end to send. */
  ready(stream: SessionStream): void
  /**
   * Called when the application has taken bytes. `streamLimit` is a new limit to announce, or 0.
   */
  taken(stream: SessionStream, bytes: number, streamLimit: number): void
  sendReset(stream: SessionStream, code: number): void
  sendStop(stream: SessionStream, code: number): void
  sendReceipt(stream: SessionStream): void
  /** Called when both directions have ended. */
  finished(stream: SessionStream): void
  /** Called for bytes of the peer that this side has asked for. */
  expected(bytes: number): void
  /** Returns the window for the received bytes. */
  window(): AdaptiveWindow
}

// There is one chunk per frame, with at least one byte. The flow control limits the bytes.
const chunksMax = dataWindowBytes
/** What a sender gets back for its bytes, as credit and acknowledgements, stays below this share. */
const returnedShare = 1 / 64

/** A stream of bytes in both directions within a session. */
export class SessionStream implements AsyncIterable<Uint8Array>, AsyncDisposable {
  readonly id: number
  /** The name with which the stream was opened. It selects the handler. */
  readonly type: string
  readonly #host: StreamHost
  readonly #inbox: AsyncQueue<Uint8Array>
  readonly #sendCredit = new SendCredit()
  readonly #receiveCredit: ReceiveCredit
  readonly #chunks: Uint8Array[] = []
  #queuedBytes = 0
  readonly #outcome = new StreamOutcome()
  readonly #waiters: (() => void)[] = []
  readonly #disposal: StreamDisposal
  #sendState: 'open' | 'finishing' | 'done' = 'open'
  #isFinishCalled = false
  #isFinSent = false
  #isReceiveDone = false
  #isFinReceived = false
  #isStopped = false
  /** Whether `stop` has dropped bytes, or came before the end. */
  #isReadCut = false
  /** Whether this side has opened the stream, and nothing of the peer's handler has come yet. */
  #isUnanswered: boolean
  #isHandled = false
  #isExpected: boolean
  /** Whether the program has used a call that reports the outcome. */
  #isWatched = false
  #readable: ReadableStream<Uint8Array> | undefined
  #writable: WritableStream<Uint8Array | string> | undefined
  /** Whether the opening frame has still to be sent. */
  isOpening: boolean
  /** The code of a `stop` that was called before the opening frame was sent, and follows it. */
  stopCodeDue: number | undefined
  /** If the stream has a lane, its frames go there; otherwise they go over the main stream. */
  lane: Lane | undefined
  /** Whether the stream is in the table's queue of streams that can send. */
  isInLine = false

  constructor(host: StreamHost, id: number, type: string, isOpening: boolean) {
    this.#host = host
    this.id = id
    this.type = type
    this.isOpening = isOpening
    this.#isUnanswered = isOpening
    this.#isExpected = isOpening
    this.#disposal = new StreamDisposal(this, isOpening)
    this.#receiveCredit = new ReceiveCredit(host.window())
    this.#inbox = new AsyncQueue(chunksMax, (chunk) => {
      host.taken(
        this,
        chunk.length,
        this.#isReceiveDone ? 0 : this.#receiveCredit.release(chunk.length),
      )
    })
  }

  /** Bytes that were written and not yet sent. */
  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** What the peer writes, as a web stream. Cancelling it calls `stop`. */
  get readable(): ReadableStream<Uint8Array> {
    this.#readable ??= readableOf(
      async () => {
        const next = await this.#next()
        if (next.done && this.#isReadCut) throw endedHere('cancelled')
        return next
      },
      () => this.stop(),
    )
    return this.#readable
  }

  /**
   * The sending direction as a web stream, for `pipeline` and `pipeTo`. Closing it calls `finish`
   * and waits for `delivered`. Aborting it calls `reset`.
   */
  get writable(): WritableStream<Uint8Array | string> {
    this.#writable ??= writableOf(this)
    return this.#writable
  }

  /**
   * Queues text as UTF-8, or bytes, which belong to the stream from then on. Returns false if the
   * buffer is above its high-water mark; then wait for `drained()`. Throws `SESSION_STREAM_STATE`
   * after `finish` and when the peer has stopped reading, or the error that has ended the stream.
   */
  write(chunk: Uint8Array | string): boolean {
    const bytes = bytesOfChunk(chunk)
    this.#disposal.interrupt()
    this.#disposal.hasWritten = true
    const outcome = this.#outcome
    if (outcome.failure !== undefined || this.#sendState !== 'open') {
      this.#isWatched = true
      const isByPeer = outcome.stopCode !== undefined && !this.#isFinishCalled
      throw outcome.failure ?? (isByPeer ? outcome.stopError : endedHere('finished'))
    }
    if (bytes.length > 0) {
      this.#chunks.push(bytes)
      this.#queuedBytes += bytes.length
    }
    this.#host.ready(this)
    return this.#queuedBytes < streamHighWaterBytes
  }

  /**
   * Resolves when the buffer is below its high-water mark, or was dropped by a reset. Rejects if
   * the session has ended, or the peer has stopped reading with a code other than 0.
   */
  async drained(): Promise<void> {
    while (this.#queuedBytes >= streamHighWaterBytes) await this.#change()
    if (this.#outcome.failure !== undefined || this.#outcome.stopCode) this.#report()
  }

  /**
   * Says that you have asked for what the peer sends here, so it raises no alarm of unusual traffic.
   * That holds from the start for a stream that you have opened.
   */
  expect(): void {
    this.#isExpected = true
  }

  /** Ends the sending direction. What is queued is still sent. */
  finish(): void {
    this.#disposal.interrupt()
    this.#isFinishCalled = true
    if (this.#sendState !== 'open') return
    this.#sendState = 'finishing'
    this.#host.ready(this)
  }

  /**
   * Cancels the sending direction. The peer's reader gets `SESSION_STREAM_RESET` with `remoteCode`. `code` is a
   * number of the application, from 0 to 65,535.
   */
  reset(code = 0): void {
    if (this.#sendState === 'done') return
    this.#host.sendReset(this, code)
    this.#dropOutput()
    if (this.isOpening && !this.#isReceiveDone) {
      // The peer has never heard of the stream, so nothing will come back.
      this.#isReceiveDone = true
      this.#inbox.close()
    }
    this.#finishSending()
  }

  /** Asks the peer to stop sending. What still arrives is dropped. */
  stop(code = 0): void {
    const isReceiving = !this.#isReceiveDone
    this.#isReadCut ||= isReceiving || this.#inbox.size > 0
    this.#disposal.hasDropped ||= this.#inbox.size > 0
    if (isReceiving) {
      this.#host.sendStop(this, code)
      this.#isStopped = this.#outcome.failure === undefined
    }
    // This also applies after the end: bytes that will not be read must not use up the session's
    // credit.
    void this.#inbox.return()
    if (isReceiving) this.#finishReceiving()
  }

  /**
   * Resolves when all bytes before `finish` are sent. On a stream that you have opened, it also waits
   * until the peer's handler has returned, finished or begun to answer. Rejects like `closed`, and
   * after your own `reset`, or a `stop` that came before any answer.
   */
  async delivered(): Promise<void> {
    this.#disposal.interrupt()
    for (;;) {
      this.#report()
      if (this.#sendState === 'done') {
        const isReset = !this.#isFinSent && this.#outcome.stopCode === undefined
        if (isReset || (this.#isUnanswered && this.#isStopped)) throw endedHere('cancelled')
        if (!this.#isUnanswered) return
      }
      await this.#change()
    }
  }

  /**
   * Resolves when both directions have ended. Rejects if the session has ended before, or if the
   * peer has refused or reset the stream, or has stopped reading while bytes were queued.
   */
  async closed(): Promise<void> {
    this.#disposal.interrupt()
    this.#isWatched = true
    while (!this.#isOver && this.#outcome.failure === undefined) await this.#change()
    this.#report()
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return {
      next: () => this.#next(),
      return: () => {
        this.stop()
        return Promise.resolve({ done: true, value: undefined })
      },
    }
  }

  /**
   * Stops reading. After `finish` it waits until all is sent, and throws if bytes were lost and no
   * other call could report it. Without `finish`, the stream is reset, with two exceptions: that of a
   * handler ends as the handler does, and a download that you have read to its end is finished.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const isSilent = this.#isWatched || !this.#isFinishCalled
    if (this.#sendState === 'open') {
      const isReadWhole = this.#isFinReceived && !this.#isReadCut && this.#inbox.size === 0
      const isAwaited = this.#waiters.length > 0
      if (this.#outcome.error !== undefined) this.reset()
      else this.#disposal.dispose({ isReadWhole, isAwaited, isWatched: this.#isWatched })
    }
    this.stop()
    if (this.#disposal.isDeferred) return
    await this.closed().catch((error: unknown) => {
      const isLost = !this.#isFinSent || Boolean(this.#outcome.stopCode)
      if (isLost && !isSilent) throw error
    })
  }

  /** A direction that was cut fails every read after its last bytes, not only the first. */
  async #next(): Promise<IteratorResult<Uint8Array>> {
    this.#isWatched = true
    this.#disposal.interrupt()
    this.#disposal.pendingReads += 1
    const next = await this.#inbox.next()
    this.#disposal.pendingReads -= 1
    if (next.done && this.#isFinReceived && !this.#isReadCut) this.#disposal.hasReadEnd = true
    if (!next.done || this.#isFinReceived || this.#isStopped) return next
    const error = this.#outcome.resetError ?? this.#outcome.failure
    if (error !== undefined) throw error
    return next
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  #wake(): void {
    if (this.#waiters.length > 0) for (const wake of this.#waiters.splice(0)) wake()
  }

  #report(): void {
    const { error } = this.#outcome
    if (error === undefined) return
    this.#isWatched = true
    throw error
  }

  get #isOver(): boolean {
    return this.#sendState === 'done' && this.#isReceiveDone
  }

  // The following members are for the stream table and the agent only.

  /** Whether the peer has reset its direction, or has stopped reading. */
  get isCancelledByPeer(): boolean {
    return (this.#outcome.resetCode ?? this.#outcome.stopCode) !== undefined
  }

  /** Gives the codes of the peer a text in errors. */
  explainCodes(explain: (code: number) => string | undefined): this {
    this.#outcome.explain = explain
    return this
  }

  /** Runs the handler of the stream. If this rejects, the caller has to reset the stream. */
  async serve(handler: () => unknown, clock: Clock): Promise<void> {
    await this.#disposal.run(handler, clock)
    this.handled()
  }

  /**
   * Called when the handler has returned, which may have passed the stream on to write later. So
   * its direction stays open, and credit of 0 bytes tells the peer that its own has arrived.
   */
  handled(): void {
    this.#isHandled = true
    if (this.#isReceiveDone && this.#sendState === 'open' && this.#outcome.failure === undefined)
      this.#host.sendReceipt(this)
  }

  /** Whether there is something to send, if credit allows. */
  get hasOutput(): boolean {
    return (
      this.#sendState !== 'done' &&
      (this.isOpening || this.#queuedBytes > 0 || this.#sendState === 'finishing')
    )
  }

  /** Bytes that the stream's own credit allows to send now. */
  get sendableBytes(): number {
    return Math.min(this.#queuedBytes, this.#sendCredit.available)
  }

  /** Whether the peer has neither ended nor reset its direction, and this side still reads. */
  get isExpecting(): boolean {
    return !this.#isReceiveDone
  }

  get isFinishing(): boolean {
    return this.#sendState === 'finishing'
  }

  /** Copies the next `bytes` queued bytes into `target` at `offset`. */
  takeOutput(target: Uint8Array, offset: number, bytes: number): void {
    let at = offset
    let rest = bytes
    while (rest > 0) {
      const chunk = this.#chunks[0] as Uint8Array
      const part = chunk.length <= rest ? chunk : chunk.subarray(0, rest)
      target.set(part, at)
      if (part.length === chunk.length) this.#chunks.shift()
      else this.#chunks[0] = chunk.subarray(part.length)
      at += part.length
      rest -= part.length
    }
    this.#sendCredit.use(bytes)
    if (this.#isExpected) this.#host.expected(returnedShare * bytes)
    const wasFull = this.#queuedBytes >= streamHighWaterBytes
    this.#queuedBytes -= bytes
    if (wasFull && this.#queuedBytes < streamHighWaterBytes) this.#wake()
  }

  /** Called when the frame with the end has been written. */
  finSent(): void {
    this.#isFinSent = true
    this.#finishSending()
  }

  /** Called when the peer's handler has written or returned. */
  answered(): void {
    if (!this.#isUnanswered) return
    this.#isUnanswered = false
    this.#wake()
  }

  raiseSendLimit(limit: number): void {
    this.#sendCredit.raise(limit)
    if (this.hasOutput) this.#host.ready(this)
  }

  /** Returns the code of a violation, or undefined. */
  receive(payload: Uint8Array, isLast: boolean): SessionErrorCode | undefined {
    if (this.#isStopped) {
      this.#disposal.hasDropped ||= payload.length > 0
      this.#host.taken(this, payload.length, 0)
      return undefined
    }
    // Nothing may follow the end of a direction, whether it was a fin or a reset.
    if (this.#isReceiveDone) return 'SESSION_PROTOCOL'
    if (!this.#receiveCredit.receive(payload.length)) return 'SESSION_FLOW_CONTROL'
    if (this.#isExpected) this.#host.expected(payload.length)
    if (payload.length > 0) this.#inbox.push(payload)
    this.answered()
    if (isLast) {
      this.#isFinReceived = true
      this.#inbox.close()
      this.#finishReceiving()
    }
    return undefined
  }

  /** Called when the peer reads no more. */
  stoppedByPeer(code: number): void {
    // After its own reset, this side has nothing left that the peer could refuse.
    if (this.#sendState === 'done' && !this.#isFinSent) return
    this.#outcome.stopCode = code
    this.#outcome.hasLostBytes = this.#queuedBytes > 0
    this.reset(code)
    this.#wake()
  }

  /** Called when the peer has cancelled its direction. */
  resetByPeer(code: number): void {
    if (this.#isReceiveDone) return
    this.#outcome.resetCode = code
    this.#inbox.close()
    this.#finishReceiving()
  }

  /** Called when the session has ended. */
  fail(error: SessionError): void {
    if (this.#outcome.failure !== undefined || this.#isOver) return
    this.#outcome.failure = error
    this.#dropOutput()
    // Incomplete data is dropped. A slow reader would otherwise keep it in memory, session after
    // session.
    if (!this.#isReceiveDone) while (this.#inbox.size > 0) void this.#inbox.next()
    this.#inbox.close()
  }

  #dropOutput(): void {
    this.#disposal.settled()
    this.#chunks.length = 0
    this.#queuedBytes = 0
    this.#wake()
  }

  #finishSending(): void {
    this.#sendState = 'done'
    this.#settle()
  }

  #finishReceiving(): void {
    this.#isReceiveDone = true
    this.#settle()
    if (this.#isHandled) this.handled()
  }

  #settle(): void {
    if (this.#isOver) this.#host.finished(this)
    this.#wake()
  }
}
