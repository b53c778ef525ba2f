// HTTP clients that read server-sent events. Senders wait for the readers that are reading. One that stands
// still holds up no other: its events are kept for a while, and then it loses its stream.

import type { ServerResponse } from 'node:http'
import type { Clock, Timer } from '@myelin/base'
import type { BridgeState } from './bridge-state.ts'
import { bridgeError } from './crossing.ts'
import * as limits from './limits.ts'

export class EventReaders implements Disposable {
  readonly #clock: Clock
  readonly #state: BridgeState
  readonly #readers = new Set<Reader>()
  #beat: Timer | undefined

  constructor(clock: Clock, state: BridgeState) {
    this.#clock = clock
    this.#state = state
  }

  get size(): number {
    return this.#readers.size
  }

  /** Begins a stream for the events of a kind. */
  add(kind: string, response: ServerResponse): void {
    if (this.#readers.size >= limits.readersMax)
      throw bridgeError(`at most ${limits.readersMax} programs can read events at once`)
    const reader = new Reader(kind, response, this.#clock, this.#state)
    this.#readers.add(reader)
    response.once('close', () => this.#readers.delete(reader))
    response.writeHead(200, {
      'content-type': 'text/event-stream',
      'cache-control': 'no-cache, no-transform',
      'x-accel-buffering': 'no',
    })
    response.write(':\n\n')
    this.#beat ??= this.#clock.setTimer(limits.streamBeatMs, () => this.#keep())
  }

  /** Resolves when the event is written to the connection of a reader. Rejects if all have gone before. */
  async tell(kind: string, event: object): Promise<void> {
    const writes = this.#write(kind, event, true)
    await Promise.all(writes.map(({ waited }) => waited))
    await Promise.any(writes.map(({ written }) => written)).catch(() => {
      throw bridgeError('no program reads the messages of this bridge')
    })
  }

  /** For an event that nothing confirms. */
  async offer(kind: string, event: object): Promise<void> {
    await Promise.all(this.#write(kind, event, false).map(({ waited }) => waited))
  }

  [Symbol.dispose](): void {
    this.#beat?.cancel()
    for (const { response } of this.#readers) response.end()
    this.#readers.clear()
  }

  #write(kind: string, event: object, needsOne: boolean): Write[] {
    const readers = [...this.#readers].filter((one) => one.kind === kind)
    const bytes = Buffer.from(`data: ${JSON.stringify(event)}\n\n`)
    // While senders wait for a reader, they limit how far it falls behind.
    if (!needsOne || readers.some((one) => !one.isLagging))
      for (const reader of readers) reader.cutIfFarBehind()
    return readers.map((reader) => reader.write(bytes))
  }

  #keep(): void {
    this.#beat = undefined
    for (const { response } of this.#readers) response.write(':\n\n')
    if (this.#readers.size > 0)
      this.#beat = this.#clock.setTimer(limits.streamBeatMs, () => this.#keep())
  }
}

interface Write {
  /** Rejects if the stream ends first. */
  readonly written: Promise<void>
  /** Resolves when `written` is settled, or the reader lags. */
  readonly waited: Promise<void>
}

class Reader {
  readonly kind: string
  readonly response: ServerResponse
  /** From a pause in its reading until it has caught up. */
  isLagging = false
  readonly #clock: Clock
  readonly #state: BridgeState
  readonly #pending = new Set<{ release(): void; fail(): void }>()
  #timer: Timer | undefined

  constructor(kind: string, response: ServerResponse, clock: Clock, state: BridgeState) {
    this.kind = kind
    this.response = response
    this.#clock = clock
    this.#state = state
    response.once('close', () => {
      this.#timer?.cancel()
      for (const { fail } of this.#pending) fail()
    })
  }

  write(bytes: Uint8Array): Write {
    const [written, waited] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    written.promise.then(waited.resolve, () => waited.resolve())
    if (this.isLagging) waited.resolve()
    const pending = { release: waited.resolve, fail: written.reject }
    this.#pending.add(pending)
    if (this.#pending.size === 1) this.#watch()
    this.response.write(bytes, (error) => {
      this.#pending.delete(pending)
      if (error || this.response.socket?.destroyed !== false) return written.reject(error)
      written.resolve()
      this.#watch()
    })
    return { written: written.promise, waited: waited.promise }
  }

  cutIfFarBehind(): void {
    if (this.isLagging && this.response.writableLength > limits.readerBehindBytesMax) this.#cut()
  }

  #watch(): void {
    this.#timer?.cancel()
    if (this.#pending.size === 0) this.isLagging = false
    else this.#timer = this.#clock.setTimer(limits.readerLagMs, () => this.#lag())
  }

  #lag(): void {
    this.isLagging = true
    for (const { release } of this.#pending) release()
    this.#timer = this.#clock.setTimer(limits.readerStallMs - limits.readerLagMs, () => this.#cut())
  }

  #cut(): void {
    if (this.response.destroyed) return
    this.response.destroy()
    const says = 'a program that had stopped reading events has lost its stream'
    this.#state.lose('readers-cut', 'bridge-reader-cut', says, 'let it read on, and connect again')
  }
}
