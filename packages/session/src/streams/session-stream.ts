// One stream of a session: a sequence of bytes in each direction, with its own flow control, so
// that a blocked stream does not slow down others. Read it with `for await`. `write` tells when to
// wait.

import { AsyncQueue } from '@myelin/base'
import { SessionError, type SessionErrorCode } from '../errors.ts'
import { dataWindowBytes, streamHighWaterBytes } from '../limits.ts'
import { ReceiveCredit, SendCredit } from '../messages/credit.ts'
import type { AdaptiveWindow } from '../messages/window.ts'
import type { Lane } from './lane.ts'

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
  /** Called when both directions have ended. */
  finished(stream: SessionStream): void
  /** Returns the window for the received bytes. */
  window(): AdaptiveWindow
}

interface Waiter {
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

// There is one chunk per frame, with at least one byte. The flow control limits the bytes.
const chunksMax = dataWindowBytes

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
  #drainWaiters: Waiter[] = []
  #closeWaiters: Waiter[] = []
  #sendState: 'open' | 'finishing' | 'done' = 'open'
  #isReceiveDone = false
  #failure: SessionError | undefined
  #isStopped = false
  /** The code with which the peer has stopped reading. */
  #peerStopCode: number | undefined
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

  /**
   * Queues bytes, which belong to the stream from then on. Returns false if the buffer is above its
   * high-water mark; then wait for `drained()`. Throws `SESSION_STREAM_STATE` after `finish` and
   * when the peer has stopped reading, or the error that has ended the stream.
   */
  write(bytes: Uint8Array): boolean {
    if (this.#failure !== undefined) throw this.#failure
    if (this.#peerStopCode !== undefined) {
      const message = `the peer has cancelled the stream with code ${this.#peerStopCode}, and reads no more`
      throw new SessionError('SESSION_STREAM_STATE', message, { kind: 'recoverable' })
    }
    if (this.#sendState !== 'open') {
      throw new SessionError(
        'SESSION_STREAM_STATE',
        'the stream is finished; open another to send more',
        { kind: 'usage' },
      )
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
   * the session ends before.
   */
  drained(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (this.#queuedBytes < streamHighWaterBytes) return Promise.resolve()
    return new Promise((resolve, reject) => this.#drainWaiters.push({ resolve, reject }))
  }

  /** Ends the sending direction. What is queued is still sent. */
  finish(): void {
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
    if (isReceiving) {
      this.#host.sendStop(this, code)
      this.#isStopped = true
    }
    // This also applies after the end: bytes that will not be read must not use up the session's
    // credit.
    void this.#inbox.return()
    if (isReceiving) this.#finishReceiving()
  }

  /** Resolves when both directions have ended. Rejects if the stream or its session has failed. */
  closed(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (this.#isOver) return Promise.resolve()
    return new Promise((resolve, reject) => this.#closeWaiters.push({ resolve, reject }))
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return {
      next: () => this.#inbox.next(),
      return: () => {
        this.stop()
        return Promise.resolve({ done: true, value: undefined })
      },
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.finish()
    this.stop()
    await this.closed().catch(() => {})
  }

  get #isOver(): boolean {
    return this.#sendState === 'done' && this.#isReceiveDone
  }

  // The following members are for the stream table only.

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
    this.#queuedBytes -= bytes
    if (this.#queuedBytes < streamHighWaterBytes && this.#drainWaiters.length > 0) {
      for (const waiter of this.#drainWaiters.splice(0)) waiter.resolve()
    }
  }

  /** Called when the frame with the end has been written. */
  finSent(): void {
    this.#finishSending()
  }

  raiseSendLimit(limit: number): void {
    this.#sendCredit.raise(limit)
    if (this.hasOutput) this.#host.ready(this)
  }

  /** Returns the code of a violation, or undefined. */
  receive(payload: Uint8Array, isLast: boolean): SessionErrorCode | undefined {
    if (this.#isStopped) {
      this.#host.taken(this, payload.length, 0)
      return undefined
    }
    // Nothing may follow the end of a direction, whether it was a fin or a reset.
    if (this.#isReceiveDone) return 'SESSION_PROTOCOL'
    if (!this.#receiveCredit.receive(payload.length)) return 'SESSION_FLOW_CONTROL'
    if (payload.length > 0) this.#inbox.push(payload)
    if (isLast) {
      this.#inbox.close()
      this.#finishReceiving()
    }
    return undefined
  }

  /** Called when the peer reads no more. */
  stoppedByPeer(code: number): void {
    if (this.#sendState === 'open') this.#peerStopCode = code
    this.reset(code)
  }

  /** Called when the peer has cancelled its direction. */
  resetByPeer(code: number): void {
    if (this.#isReceiveDone) return
    const message = `the peer reset the stream with code ${code}`
    const error = new SessionError('SESSION_STREAM_RESET', message, { kind: 'recoverable' })
    this.#inbox.close(Object.assign(error, { remoteCode: code }))
    this.#finishReceiving()
  }

  /** Called when the session has ended. */
  fail(error: SessionError): void {
    if (this.#failure !== undefined || this.#isOver) return
    this.#failure = error
    // This comes before the output is dropped, which lets waiting writers continue.
    for (const waiter of [...this.#drainWaiters.splice(0), ...this.#closeWaiters.splice(0)])
      waiter.reject(error)
    this.#dropOutput()
    // Incomplete data is dropped. A slow reader would otherwise keep it in memory, session after
    // session.
    if (!this.#isReceiveDone) while (this.#inbox.size > 0) void this.#inbox.next()
    this.#inbox.close(error)
  }

  #dropOutput(): void {
    this.#chunks.length = 0
    this.#queuedBytes = 0
    for (const waiter of this.#drainWaiters.splice(0)) waiter.resolve()
  }

  #finishSending(): void {
    this.#sendState = 'done'
    this.#settle()
  }

  #finishReceiving(): void {
    this.#isReceiveDone = true
    this.#settle()
  }

  #settle(): void {
    if (!this.#isOver) return
    this.#host.finished(this)
    for (const waiter of this.#closeWaiters.splice(0)) waiter.resolve()
  }
}
