// One stream of a session: a sequence of bytes in each direction, with its own flow control, so
// that a blocked stream does not slow down others. Read it with `for await`. `write` tells when to
// wait. The peer's reader sees a clean end only after `finish` and all bytes before it.

import type { SessionError, SessionErrorCode } from '../errors.ts'
import type { Lane } from './lane.ts'
import { bytesOfChunk } from './stream-chunk.ts'
import { StreamDisposal } from './stream-disposal.ts'
import type { SendProgress, StreamHost } from './stream-host.ts'
import { StreamInput } from './stream-input.ts'
import { endedHere, StreamOutcome } from './stream-outcome.ts'
import { StreamOutput } from './stream-output.ts'
import { readableOf, writableOf } from './web-streams.ts'

/** What a sender gets back for its bytes, as credit and acknowledgements, stays below this share. */
const returnedShare = 1 / 64

/** A stream of bytes in both directions within a session. */
export class SessionStream implements AsyncIterable<Uint8Array>, AsyncDisposable {
  readonly id: number
  /** The name with which the stream was opened. It selects the handler. */
  readonly type: string
  readonly #host: StreamHost<SessionStream>
  readonly #output = new StreamOutput()
  readonly #input: StreamInput
  readonly #outcome = new StreamOutcome()
  readonly #waiters: (() => void)[] = []
  readonly #disposal: StreamDisposal
  /** Whether this side has opened the stream, and nothing of the peer's handler has come yet. */
  #isUnanswered: boolean
  #isHandled = false
  #changed: (() => void) | undefined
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

  constructor(host: StreamHost<SessionStream>, id: number, type: string, isOpening: boolean) {
    this.#host = host
    this.id = id
    this.type = type
    this.isOpening = isOpening
    this.#isUnanswered = isOpening
    this.#isExpected = isOpening
    this.#disposal = new StreamDisposal(this, isOpening)
    this.#input = new StreamInput({
      window: host.window(),
      outcome: this.#outcome,
      disposal: this.#disposal,
      taken: (bytes, streamLimit) => host.taken(this, bytes, streamLimit),
    })
  }

  /** Bytes that were written and not yet sent. */
  get queuedBytes(): number {
    return this.#output.queuedBytes
  }

  /** What the peer writes, as a web stream. Cancelling it calls `stop`. */
  get readable(): ReadableStream<Uint8Array> {
    this.#readable ??= readableOf(
      async () => {
        const next = await this.#next()
        if (next.done && this.#input.isCut) throw endedHere('cancelled')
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
    if (this.#outcome.failure !== undefined || this.#output.state !== 'open') {
      this.#isWatched = true
      throw this.#outcome.writeError(this.#output.isFinishCalled)
    }
    this.#output.push(bytes)
    this.#host.ready(this)
    return !this.#output.isFull
  }

  /**
   * Resolves when the buffer is below its high-water mark, or was dropped by a reset. Rejects if
   * the session has ended, or the peer has stopped reading with a code other than 0.
   */
  async drained(): Promise<void> {
    while (this.#output.isFull) await this.#change()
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
    if (this.#output.finish()) this.#host.ready(this)
  }

  /**
   * Cancels the sending direction. The peer's reader gets `SESSION_STREAM_RESET` with `remoteCode`. `code` is a
   * number of the application, from 0 to 65,535.
   */
  reset(code = 0): void {
    if (this.#output.state === 'done') return
    this.#host.sendReset(this, code)
    this.#dropOutput()
    if (this.isOpening && !this.#input.isDone) {
      // The peer has never heard of the stream, so nothing will come back.
      this.#input.isDone = true
      this.#input.close()
    }
    this.#finishSending()
  }

  /** Asks the peer to stop sending. What still arrives is dropped. */
  stop(code = 0): void {
    const isReceiving = !this.#input.isDone
    this.#input.leave()
    if (isReceiving) {
      this.#host.sendStop(this, code)
      this.#input.isStopped = this.#outcome.failure === undefined
    }
    // This also applies after the end.
    this.#input.drop()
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
      if (this.#output.state === 'done') {
        const isReset = !this.#output.isFinSent && this.#outcome.stopCode === undefined
        if (isReset || (this.#isUnanswered && this.#input.isStopped)) throw endedHere('cancelled')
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
   * other call could report it. Without `finish`, the stream is reset, unless you have only read it, and
   * to its end. Then it is finished; in a handler, when that returns.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const isSilent = this.#isWatched || !this.#output.isFinishCalled
    if (this.#output.state === 'open') {
      if (this.#outcome.error !== undefined) this.reset()
      else this.#disposal.dispose(this.#waiters.length > 0)
    }
    this.stop()
    if (this.#disposal.awaitsHandler) return
    await this.closed().catch((error: unknown) => {
      const isLost = !this.#output.isFinSent || Boolean(this.#outcome.stopCode)
      if (isLost && !isSilent) throw error
    })
  }

  #next(): Promise<IteratorResult<Uint8Array>> {
    this.#isWatched = true
    return this.#input.next()
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  #wake(): void {
    this.#changed?.()
    if (this.#waiters.length > 0) for (const wake of this.#waiters.splice(0)) wake()
  }

  #report(): void {
    const { error } = this.#outcome
    if (error === undefined) return
    this.#isWatched = true
    throw error
  }

  get #isOver(): boolean {
    return this.#output.state === 'done' && this.#input.isDone
  }

  // The following members are for the stream table and the agent only.

  /** Whether the peer has reset its direction, or has stopped reading. */
  get isCancelledByPeer(): boolean {
    return (this.#outcome.resetCode ?? this.#outcome.stopCode) !== undefined
  }

  /** Calls `listener` whenever the sending direction may have come further. @internal */
  watchSending(listener: (progress: SendProgress) => void): void {
    this.#changed = () => {
      const { stopCode, hasLostBytes, resetError, failure } = this.#outcome
      listener({
        stopCode,
        hasLostBytes,
        isFinSent: this.#output.isFinSent,
        isAnswered: !this.#isUnanswered,
        readError: resetError ?? (this.#input.isDone ? undefined : failure),
      })
    }
    this.#changed()
  }

  /** Gives the codes of the peer a text in errors. */
  explainCodes(explain: (code: number) => string | undefined): this {
    this.#outcome.explain = explain
    return this
  }

  /** Runs the handler of the stream. If this rejects, the caller has to reset the stream. */
  async serve(handler: () => unknown): Promise<void> {
    await this.#disposal.run(handler)
    this.handled()
  }

  /**
   * Called when the handler has returned, which may have passed the stream on to write later. So
   * its direction stays open, and credit of 0 bytes tells the peer that its own has arrived.
   */
  handled(): void {
    this.#isHandled = true
    if (this.#input.isDone && this.#output.state === 'open' && this.#outcome.failure === undefined)
      this.#host.sendReceipt(this)
  }

  /** Whether there is something to send, if credit allows. */
  get hasOutput(): boolean {
    return this.#output.state !== 'done' && (this.isOpening || this.#output.isPending)
  }

  /** Bytes that the stream's own credit allows to send now. */
  get sendableBytes(): number {
    return this.#output.sendableBytes
  }

  /** Whether the peer has neither ended nor reset its direction, and this side still reads. */
  get isExpecting(): boolean {
    return !this.#input.isDone
  }

  get isFinishing(): boolean {
    return this.#output.state === 'finishing'
  }

  /** Copies the next `bytes` queued bytes into `target` at `offset`. */
  takeOutput(target: Uint8Array, offset: number, bytes: number): void {
    const wasFull = this.#output.isFull
    this.#output.take(target, offset, bytes)
    if (this.#isExpected) this.#host.expected(returnedShare * bytes)
    if (wasFull && !this.#output.isFull) this.#wake()
  }

  /** Called when the frame with the end has been written. */
  finSent(): void {
    this.#output.isFinSent = true
    this.#finishSending()
  }

  /** Called when the peer's handler has written or returned. */
  answered(): void {
    if (!this.#isUnanswered) return
    this.#isUnanswered = false
    this.#wake()
  }

  raiseSendLimit(limit: number): void {
    this.#output.raiseLimit(limit)
    if (this.hasOutput) this.#host.ready(this)
  }

  /** Returns the code of a violation, or undefined. */
  receive(payload: Uint8Array, isLast: boolean): SessionErrorCode | undefined {
    if (this.#input.isStopped) return void this.#input.skip(payload.length)
    const fault = this.#input.admit(payload.length)
    if (fault !== undefined) return fault
    if (this.#isExpected) this.#host.expected(payload.length)
    this.#input.push(payload)
    this.answered()
    if (isLast) {
      this.#input.finReceived()
      this.#finishReceiving()
    }
    return undefined
  }

  /** Called when the peer reads no more. */
  stoppedByPeer(code: number, hasLostBytes = false): void {
    // After its own reset, this side has nothing left that the peer could refuse.
    if (this.#output.state === 'done' && !this.#output.isFinSent) return
    this.#outcome.stopCode = code
    this.#outcome.hasLostBytes = hasLostBytes || this.#output.queuedBytes > 0
    this.reset(code)
    this.#wake()
  }

  /** Called when the peer has cancelled its direction. */
  resetByPeer(code: number): void {
    if (this.#input.isDone) return
    this.#outcome.resetCode = code
    this.#input.close()
    this.#finishReceiving()
  }

  /** Called when the session has ended. */
  fail(error: SessionError): void {
    if (this.#outcome.failure !== undefined || this.#isOver) return
    this.#outcome.failure = error
    this.#dropOutput()
    this.#input.fail()
  }

  #dropOutput(): void {
    this.#output.drop()
    this.#wake()
  }

  #finishSending(): void {
    this.#output.state = 'done'
    this.#settle()
  }

  #finishReceiving(): void {
    this.#input.isDone = true
    this.#settle()
    if (this.#isHandled) this.handled()
  }

  #settle(): void {
    if (this.#isOver) this.#host.finished(this)
    this.#wake()
  }
}
