// One stream of an HTX connection as the byte stream of a session.

import type { Clock, Random, Timer } from '@myelin/base'
import { type HtxConfig, HtxSession, IdlePadding, PingSchedule } from '@myelin/privacy'
import {
  type ByteStream,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
} from '@myelin/transport'
import type { Carrier } from './carriers.ts'
import { carriedBytesMax, farewellMsMax, frameBytesMax, windowBytes } from './limits.ts'
import { giveRoom, takeRoom } from './rooms.ts'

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
  return new MessageStream(names, (events) => new HtxSocket(passage, parts, events))
}

class HtxSocket implements MessageSocket {
  readonly #carrier: Carrier
  readonly #session: HtxSession
  readonly #events: MessageEvents
  readonly #clock: Clock
  /** To send, when the window allows it. An empty part is the end. */
  readonly #waiting: Uint8Array[] = []
  /** Received while the reader pauses. */
  readonly #held: Uint8Array[] = []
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
    parts: HtxStreamParts,
    events: MessageEvents,
  ) {
    const { clock, random } = parts
    this.#carrier = carrier
    this.#events = events
    this.#clock = clock
    const bounds = { windowBytes, frameBytesMax, streamsMax: keys.role === 'server' ? 1 : 0 }
    this.#session = new HtxSession(
      { ...keys, ...bounds, random, monotonicMs: () => clock.monotonicMs() },
      {
        room: takeRoom,
        write: (bytes) => this.#carry(bytes),
        opened: () => this.#opened(parts),
        data: (stream, bytes) => this.#take(stream, bytes),
        writable: () => this.#flush(),
        closed: ({ fault }) => this.#peerClosed(fault === undefined),
      },
    )
    this.#session.start()
    carrier.inlet.attach({
      data: (chunk) => this.#session.receive(chunk),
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
    this.#deliver()
  }

  close(): void {
    this.#isClosing = true
    this.#flush()
  }

  terminate(): void {
    this.#carrier.destroy()
  }

  defer(callback: () => void): void {
    setImmediate(callback)
  }

  #opened({ clock, random, padding }: HtxStreamParts): void {
    const session = this.#session
    if (padding)
      this.#padding = new IdlePadding({ clock, random, pad: (bytes) => session.pad(bytes) })
    if (session.config.role === 'server') return
    const carrier = this.#carrier
    const ping = () => (carrier.ping === undefined ? session.pad() : carrier.ping())
    this.#pings = new PingSchedule({ clock, random, ping })
    session.openStream()
    this.#flush()
  }

  #carry(bytes: Uint8Array): void {
    const { length } = bytes
    this.#carriedBytes += length
    this.#carrier.write(bytes, (error) => {
      if (!error) giveRoom(bytes)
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
    queueMicrotask(() => this.#events.sent())
  }

  #take(stream: number, bytes: Uint8Array): void {
    if (stream !== streamId) this.#carrier.destroy()
    else this.#held.push(bytes)
    this.#deliver()
  }

  #deliver(): void {
    while (!this.#isPaused && this.#held.length > 0) {
      const next = this.#held.shift() as Uint8Array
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
    queueMicrotask(() => this.#deliver())
  }
}
