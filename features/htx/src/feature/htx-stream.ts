// One stream of an HTX connection as the byte stream of a session.

import { type Clock, describeError, type Random, type Timer } from '@myelin/base'
import {
  type ByteStream,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  TransportError,
} from '@myelin/transport'
import { IdlePadding } from '../protocol/idle-padding.ts'
import { PingSchedule } from '../protocol/ping-schedule.ts'
import { type HtxConfig, HtxSession } from '../protocol/session.ts'
import { returnBuffer, takeBuffer } from './buffer-pool.ts'
import type { Carrier } from './carriers.ts'
import { contained } from './contained.ts'
import { carriedBytesMax, farewellMsMax, frameBytesMax, windowBytes } from './limits.ts'

const inOrder = 1_000
const broken = 1_006
/** The only stream, which the client opens. */
const streamId = 1

/** An outer connection whose ticket was accepted. */
export interface Passage extends Pick<HtxConfig, 'role' | 'exporter' | 'key' | 'serverKey'> {
  readonly carrier: Carrier
  readonly ends: Pick<ByteStream, 'localAddress' | 'remoteAddress'>
}

export interface HtxStreamParts {
  readonly clock: Clock
  readonly random: Random
  /** Whether to fill silence with random bytes. */
  readonly padding?: boolean | undefined
}

export function htxStream(passage: Passage, parts: HtxStreamParts): ByteStream {
  const names = { transport: 'htx', ...passage.ends }
  const failed = (cause: unknown) => {
    const message = `the stream to ${names.remoteAddress} broke: ${describeError(cause)}`
    const error = new TransportError('TRANSPORT_PROTOCOL', message, { kind: 'protocol', cause })
    // This may happen while the stream is being constructed.
    queueMicrotask(() => stream.destroy(error))
  }
  const stream = new MessageStream(
    names,
    (events) => new HtxSocket(passage, { ...parts, failed }, events),
  )
  return stream
}

class HtxSocket implements MessageSocket {
  readonly #carrier: Carrier
  readonly #session: HtxSession
  readonly #events: MessageEvents
  readonly #clock: Clock
  /** Ends this connection because a handler has thrown. */
  readonly #fail: (cause: unknown) => void
  /** To send, when the window allows it. An empty part is the end. */
  readonly #waiting: Uint8Array[] = []
  /** Received while the reader pauses. A window of tiny frames is too many for `shift`. */
  readonly #held: Uint8Array[] = []
  #heldTaken = 0
  #padding: IdlePadding | undefined
  #pings: PingSchedule | undefined
  #farewell: Timer | undefined
  #waitingBytes = 0
  #carriedBytes = 0
  #isPaused = true
  #isClosing = false
  #isInOrder = false
  #isWatched = false
  #endCode: number | undefined

  constructor(
    { carrier, ends: _, ...keys }: Passage,
    parts: HtxStreamParts & { failed(cause: unknown): void },
    events: MessageEvents,
  ) {
    const { clock, random } = parts
    this.#carrier = carrier
    this.#events = events
    this.#clock = clock
    this.#fail = (cause) => {
      this.#session[Symbol.dispose]()
      parts.failed(cause)
    }
    const bounds = { windowBytes, frameBytesMax, streamsMax: keys.role === 'server' ? 1 : 0 }
    this.#session = new HtxSession(
      { ...keys, ...bounds, random, monotonicMs: () => clock.monotonicMs() },
      {
        room: takeBuffer,
        write: (bytes) => this.#carry(bytes),
        opened: () => this.#opened(parts),
        data: (stream, bytes) => this.#take(stream, bytes),
        writable: () => this.#flush(),
        closed: ({ fault }) => this.#peerClosed(fault === undefined),
      },
    )
    this.#session.start()
    carrier.incoming.attach({
      data: contained((chunk: Uint8Array) => this.#session.receive(chunk), this.#fail),
      closed: () => this.#closed(),
    })
  }

  get bufferedAmount(): number {
    return this.#waitingBytes + Math.max(0, this.#carriedBytes - carriedBytesMax)
  }

  send(bytes: Uint8Array): void {
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
    this.#flush()
  }

  watchBuffer(): void {
    this.#isWatched = true
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    contained(() => this.#deliver(), this.#fail)()
  }

  close(): void {
    this.#isClosing = true
    this.#flush()
  }

  terminate(): void {
    this.#carrier.destroy()
  }

  defer(callback: () => void): void {
    setImmediate(contained(callback, this.#fail))
  }

  #opened({ clock, random, padding }: HtxStreamParts): void {
    const session = this.#session
    const pad = contained((bytes: number) => session.pad(bytes), this.#fail)
    if (padding) this.#padding = new IdlePadding({ clock, random, pad })
    if (session.config.role === 'server') return
    const carrier = this.#carrier
    const ping = () => (carrier.ping === undefined ? session.pad() : carrier.ping())
    this.#pings = new PingSchedule({ clock, random, ping: contained(ping, this.#fail) })
    session.openStream()
    this.#flush()
  }

  #carry(bytes: Uint8Array): void {
    const { length } = bytes
    this.#carriedBytes += length
    this.#carrier.write(bytes, (error) => {
      if (!error) returnBuffer(bytes)
      this.#carriedBytes -= length
      this.#tellSent()
    })
  }

  #flush(): void {
    const session = this.#session
    if (session.state !== 'open') return
    for (let [next] = this.#waiting; next !== undefined; [next] = this.#waiting) {
      // The client may not have opened the stream yet.
      if (next.length === 0 && !session.streams.includes(streamId)) break
      const sent = session.send(streamId, next)
      this.#padding?.sent()
      this.#waitingBytes -= sent
      if (sent < next.length) {
        this.#waiting[0] = next.subarray(sent)
        break
      }
      this.#waiting.shift()
      if (next.length === 0) session.end(streamId)
    }
    if (this.#waiting.length === 0 && this.#isClosing) {
      this.#isInOrder = true
      session.close()
      this.#carrier.end()
    }
    this.#tellSent()
  }

  #tellSent(): void {
    if (!this.#isWatched) return
    this.#isWatched = false
    // The caller of `send` does not expect this event within the call.
    queueMicrotask(contained(() => this.#events.sent(), this.#fail))
  }

  #take(stream: number, bytes: Uint8Array): void {
    if (stream !== streamId) this.#carrier.destroy()
    else this.#held.push(bytes)
    this.#deliver()
  }

  #deliver(): void {
    while (!this.#isPaused && this.#held.length > 0) {
      const next = this.#held[this.#heldTaken] as Uint8Array
      this.#heldTaken += 1
      if (2 * this.#heldTaken >= this.#held.length) {
        this.#held.splice(0, this.#heldTaken)
        this.#heldTaken = 0
      }
      this.#session.consumed(streamId, next.length)
      this.#events.message(next)
    }
    const code = this.#endCode
    if (this.#held.length > 0 || code === undefined) return
    this.#endCode = undefined
    this.#events.closed(code)
  }

  #peerClosed(isInOrder: boolean): void {
    this.#isInOrder = isInOrder
    this.#farewell = this.#clock.setTimer(farewellMsMax, () => this.#carrier.destroy())
    this.#carrier.end()
  }

  #closed(): void {
    for (const part of [this.#padding, this.#pings, this.#session]) part?.[Symbol.dispose]()
    this.#farewell?.cancel()
    this.#endCode = this.#isInOrder ? inOrder : broken
    // This may happen while the stream above is being constructed.
    queueMicrotask(contained(() => this.#deliver(), this.#fail))
  }
}
