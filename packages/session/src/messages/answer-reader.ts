// Reads a streamed answer, and gives its handler credit as the values are taken. The credit begins
// small, so that a handler does not work far ahead of a slow reader, and doubles while the reader has
// to wait. Only the end that the handler has sent is a clean one.
//
// A handler may be silent for long, as while a model calls a tool. So the default limit ends when the
// request has left. From then on the session's heartbeat notices a dead peer or a lost path.

import { AsyncQueue, type Clock, type Timer } from '@myelin/base'
import { setProgressTimer } from '@myelin/base/progress'
import { partCreditBytes, partsCreditFirst, partsCreditMax, requestTimeoutMs } from '../limits.ts'
import type { IncomingMessage } from './incoming.ts'
import { type PartSink, type RequestOptions, timeoutError } from './requests.ts'

export interface AnswerSource<Value> {
  readonly clock: Clock
  /** Sends the request with these options, and resolves at the end of the answer. */
  ask(limits: { signal: AbortSignal; timeoutMs: number }, sink: PartSink): Promise<void>
  decode(part: IncomingMessage): Value
}

/** The values of a streamed answer. The request leaves with the first call of `next`. */
export class AnswerReader<Value> implements AsyncIterableIterator<Value> {
  readonly #options: RequestOptions
  readonly #source: AnswerSource<Value>
  readonly #stop = new AbortController()
  /** The credit limits the number of parts. */
  readonly #queue = new AsyncQueue<IncomingMessage>(partsCreditMax, (part) => this.#taken(part))
  #grant: ((credit: number) => void) | undefined
  #window = partsCreditFirst
  #owed = 0
  #movedBytes = 0
  /** Undefined while the wait for a value has no limit of its own. */
  #stallMs: number | undefined
  #hasWaited = false
  #isAsked = false
  #isLeft = false

  constructor(options: RequestOptions, source: AnswerSource<Value>) {
    this.#options = options
    this.#source = source
    if (options.timeoutMs === undefined) this.#stallMs = options.stallMs ?? requestTimeoutMs
  }

  async next(): Promise<IteratorResult<Value>> {
    if (this.#isLeft) return this.return()
    const isWaiting = this.#queue.size === 0
    this.#hasWaited ||= isWaiting
    const timer = isWaiting ? this.#watch() : undefined
    try {
      this.#options.signal?.throwIfAborted()
      if (!this.#isAsked) this.#ask()
      const next = await this.#queue.next()
      return next.done ? this.return() : { done: false, value: this.#source.decode(next.value) }
    } catch (error) {
      void this.return()
      throw error
    } finally {
      timer?.cancel()
    }
  }

  /** Cancels the request, unless it has ended. */
  async return(): Promise<IteratorResult<Value>> {
    this.#isLeft = true
    this.#grant = undefined
    void this.#queue.return()
    this.#stop.abort()
    return { done: true, value: undefined }
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  #watch(): Timer | undefined {
    const stallMs = this.#stallMs
    if (stallMs === undefined) return undefined
    const terms = { clock: this.#source.clock, stallMs, progress: () => this.#movedBytes }
    return setProgressTimer(terms, () => {
      if (this.#stallMs !== undefined) this.#stop.abort(timeoutError(stallMs, 'stallMs'))
    })
  }

  #ask(): void {
    const { signal, timeoutMs = Infinity } = this.#options
    const abort = () => this.#stop.abort(signal?.reason)
    this.#isAsked = true
    signal?.addEventListener('abort', abort)
    const sink: PartSink = (part, grant) => {
      const { payload } = part
      // A short part may wait for long, and must not keep its whole record in memory.
      if (2 * payload.length < payload.buffer.byteLength) part.payload = new Uint8Array(payload)
      this.#grant = grant
      this.#queue.push(part)
    }
    sink.progress = (bytes) => {
      this.#movedBytes += bytes
    }
    sink.sent = () => {
      if (this.#options.stallMs === undefined) this.#stallMs = undefined
    }
    void this.#source
      .ask({ signal: this.#stop.signal, timeoutMs }, sink)
      .then(
        () => this.#queue.close(),
        (error: unknown) => this.#queue.close(error),
      )
      .finally(() => signal?.removeEventListener('abort', abort))
  }

  #taken({ payload }: IncomingMessage): void {
    this.#owed += partCreditBytes + payload.length
    if (2 * this.#owed < this.#window) return
    const more = this.#hasWaited && this.#window < partsCreditMax ? this.#window : 0
    this.#grant?.(this.#owed + more)
    this.#window += more
    this.#owed = 0
    this.#hasWaited = false
  }
}
