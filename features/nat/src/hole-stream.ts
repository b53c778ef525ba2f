// A reliable byte stream through a hole, on which a session runs. It needs nothing but UDP, so it
// works on every system and without QUIC (design/decisions/0028-hole-punching.md).

import type { Clock, Timer } from '@myelin/base'
import { holeTransportName } from '@myelin/connections'
import {
  type ByteStream,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  TransportError,
  type TransportErrorCode,
} from '@myelin/transport'
import type { Hole } from './hole.ts'
import type { StreamFrame } from './hole-frames.ts'
import { keepAliveMs, lingerMs, resendMsMin, silenceMsMax, stallProbeMs } from './limits.ts'
import { SegmentReceiver } from './segment-receiver.ts'
import { SegmentSender } from './segment-sender.ts'

const inOrder = 1_000
const broken = 1_006

export interface HoleStreamOptions {
  /** How long the failure of the path is kept from the owner, whose session may move meanwhile. */
  readonly graceMs?: number
  /** Called at once when the stream fails, or when its owner breaks it off. */
  readonly failed?: (reason: string) => void
}

/** Takes over a hole that is open. */
export function holeStream(hole: Hole, clock: Clock, options: HoleStreamOptions = {}): ByteStream {
  const names = {
    transport: holeTransportName,
    localAddress: hole.path?.port.socket.localAddress ?? '',
    remoteAddress: hole.path?.address ?? '',
  }
  return new MessageStream(names, (events) => new HoleSocket({ ...options, hole, clock }, events))
}

class HoleSocket implements MessageSocket {
  readonly #hole: Hole
  readonly #clock: Clock
  readonly #events: MessageEvents
  readonly #sender: SegmentSender
  readonly #receiver = new SegmentReceiver()
  readonly #options: HoleStreamOptions
  #timer: Timer
  #grace: Timer | undefined
  /** When this process last ran again after it was blocked. */
  #wokenMs = Number.NEGATIVE_INFINITY
  #heardMs: number
  #isPaused = true
  #isTurnDue = false
  #isOver = false
  #isReset = false

  constructor(
    { hole, clock, ...options }: HoleStreamOptions & { hole: Hole; clock: Clock },
    events: MessageEvents,
  ) {
    this.#options = options
    this.#hole = hole
    this.#clock = clock
    this.#events = events
    this.#sender = new SegmentSender(
      clock,
      (frame) => hole.send(frame),
      () => events.sent(),
    )
    this.#heardMs = clock.monotonicMs()
    this.#timer = this.#checkAfter(keepAliveMs)
    // The stream gets its events once it is constructed.
    queueMicrotask(() => {
      hole.attach({ frame: (frame) => this.#take(frame), moved: () => this.#sender.moved() })
      // The responder learns the path from the first frame.
      hole.send({ kind: 'ping' })
    })
  }

  get bufferedAmount(): number {
    return this.#sender.waitingBytes
  }

  send(bytes: Uint8Array): void {
    this.#sender.write(bytes)
  }

  watchBuffer(): void {
    // The sender tells by itself when there is room.
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (this.#isPaused) this.#turnSoon()
    this.#isPaused = false
  }

  close(): void {
    // The stream ends by itself when both ends are acknowledged.
  }

  terminate(reason = 'the session has left the hole'): void {
    this.#grace?.cancel()
    if (this.#isOver) return
    this.#end()
    this.#isReset = true
    this.#repeatReset(resendMsMin)
    this.#options.failed?.(reason)
  }

  defer(callback: () => void): void {
    this.#clock.setTimer(0, callback)
  }

  #take(frame: StreamFrame): void {
    this.#heardMs = this.#clock.monotonicMs()
    if (frame.kind === 'reset') {
      // The reset that this sends confirms that of the peer.
      this.#fail('TRANSPORT_RESET', 'the peer broke it off; dial again')
      this.#timer.cancel()
      this.#hole[Symbol.dispose]()
    } else if (this.#isReset) return
    else if (frame.kind === 'ack') {
      if (this.#sender.acknowledge(frame)) this.#closeIfDone()
      else this.#fail('TRANSPORT_PROTOCOL', 'the peer acknowledged what was never sent')
    } else if (frame.kind === 'data' && !this.#receiver.take(frame))
      this.#fail('TRANSPORT_PROTOCOL', 'the peer sent more than it was allowed to')
    else this.#turnSoon()
  }

  /** All packets that arrive together are passed on and acknowledged together. */
  #turnSoon(): void {
    if (this.#isTurnDue) return
    this.#isTurnDue = true
    this.#clock.defer(() => {
      this.#isTurnDue = false
      while (!this.#isPaused && !this.#isOver) {
        const bytes = this.#receiver.read()
        if (bytes === undefined) break
        this.#events.message(bytes)
      }
      this.#hole.send(this.#receiver.ack())
      this.#closeIfDone()
    })
  }

  #repeatReset(waitMs: number): void {
    this.#hole.send({ kind: 'reset' })
    if (waitMs > lingerMs) this.#hole[Symbol.dispose]()
    else this.#timer = this.#clock.setTimer(waitMs, () => this.#repeatReset(2 * waitMs))
  }

  #checkAfter(waitMs: number): Timer {
    const dueMs = this.#clock.monotonicMs() + waitMs
    return this.#clock.setTimer(Math.ceil(waitMs), () => this.#check(dueMs))
  }

  /** A path that drops only large packets still carries pings, so progress counts too. */
  #check(dueMs: number): void {
    const nowMs = this.#clock.monotonicMs()
    // A process that was blocked has neither read nor sent, which says nothing about the path.
    if (nowMs > dueMs + keepAliveMs) this.#wokenMs = nowMs
    const silentMs = nowMs - this.#heardMs
    const waitedMs = Math.max(silentMs, this.#sender.stalledMs)
    if (Math.min(waitedMs, nowMs - this.#wokenMs) >= silenceMsMax + 2 * this.#sender.tripMs) {
      const fault =
        silentMs > 2 * keepAliveMs ? 'the peer has stopped answering' : 'the path drops its data'
      this.#fail('TRANSPORT_TIMEOUT', `${fault}; dial again`)
      return
    }
    if (silentMs >= keepAliveMs) this.#hole.send({ kind: 'ping' })
    this.#timer = this.#checkAfter(Math.max(stallProbeMs, keepAliveMs - waitedMs))
  }

  #closeIfDone(): void {
    if (this.#isOver || !this.#sender.isDone || !this.#receiver.hasEnded) return
    this.#end()
    // The peer sends its end again if the acknowledgement is lost.
    this.#timer = this.#clock.setTimer(lingerMs, () => this.#hole[Symbol.dispose]())
    this.#events.closed(inOrder)
  }

  #fail(code: TransportErrorCode, reason: string): void {
    if (this.#isOver) return
    const message = `the stream to ${this.#hole.path?.address} broke: ${reason}`
    const kind = code === 'TRANSPORT_PROTOCOL' ? 'protocol' : 'recoverable'
    this.terminate(message)
    const error = new TransportError(code, message, { kind })
    const { graceMs } = this.#options
    const report = () => this.#events.closed(broken, error)
    if (graceMs === undefined || kind === 'protocol') report()
    else this.#grace = this.#clock.setTimer(graceMs, report)
  }

  #end(): void {
    this.#isOver = true
    this.#timer.cancel()
    this.#sender[Symbol.dispose]()
  }
}
