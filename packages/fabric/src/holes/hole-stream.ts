// A reliable byte stream through a hole, on which a session runs. It needs nothing but UDP, so it
// works on every system and without QUIC (docs/decisions/0028-hole-punching.md).

import type { Clock, Timer } from '@myelin/base'
import {
  type ByteStream,
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  TransportError,
  type TransportErrorCode,
} from '@myelin/transport'
import { holeTransportName } from '../connections/detours.ts'
import type { Hole } from './hole.ts'
import type { StreamFrame } from './hole-frames.ts'
import { keepAliveMs, lingerMs, resendMsMin, silenceMsMax } from './limits.ts'
import { SegmentReceiver } from './segment-receiver.ts'
import { SegmentSender } from './segment-sender.ts'

const inOrder = 1_000
const broken = 1_006

/** Takes over a hole that is open. */
export function holeStream(hole: Hole, clock: Clock): ByteStream {
  const names = {
    transport: holeTransportName,
    localAddress: hole.path?.port.socket.localAddress ?? '',
    remoteAddress: hole.path?.address ?? '',
  }
  return new MessageStream(names, (events) => new HoleSocket(hole, clock, events))
}

class HoleSocket implements MessageSocket {
  readonly #hole: Hole
  readonly #clock: Clock
  readonly #events: MessageEvents
  readonly #sender: SegmentSender
  readonly #receiver = new SegmentReceiver()
  #timer: Timer
  #heardMs: number
  #isPaused = true
  #isTurnDue = false
  #isOver = false
  #isReset = false

  constructor(hole: Hole, clock: Clock, events: MessageEvents) {
    this.#hole = hole
    this.#clock = clock
    this.#events = events
    this.#sender = new SegmentSender(
      clock,
      (frame) => hole.send(frame),
      () => events.sent(),
    )
    this.#heardMs = clock.monotonicMs()
    this.#timer = clock.setTimer(keepAliveMs, () => this.#keepAlive())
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

  terminate(): void {
    if (this.#isOver) return
    this.#end()
    this.#isReset = true
    this.#repeatReset(resendMsMin)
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

  #keepAlive(): void {
    this.#timer = this.#clock.setTimer(keepAliveMs, () => this.#keepAlive())
    if (this.#clock.monotonicMs() - this.#heardMs < silenceMsMax)
      this.#hole.send(this.#receiver.ack())
    else this.#fail('TRANSPORT_TIMEOUT', 'the peer has stopped answering; dial again')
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
    this.terminate()
    this.#events.closed(broken, new TransportError(code, message, { kind }))
  }

  #end(): void {
    this.#isOver = true
    this.#timer.cancel()
    this.#sender[Symbol.dispose]()
  }
}
