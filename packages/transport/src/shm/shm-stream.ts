// A shared-memory stream: two rings, and the Unix socket over which they were set up. Data goes
// only through the rings. The socket wakes a sleeping side (with one byte of any value) and reports
// when the other process is gone: if the socket ends, so does the stream.
//
// While a stream is awake, the poller checks it in each turn of the event loop and calls its
// handlers. After some time without data, which polling-window.ts determines, it sleeps.
//
// After `isOver` the rings are not used any more. The memory is unmapped when the socket has
// closed.

import type { Socket } from 'node:net'
import { BoundedQueue } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { attachedTwiceError, resetError, TransportError } from '../errors.ts'
import {
  memoryChunksMax,
  shmChunkBytesMax,
  socketHighWaterBytes,
  streamTurnMsMax,
} from '../limits.ts'
import type { ByteStream, ByteStreamHandlers } from '../ports.ts'
import { readBuffer } from '../read-buffer.ts'
import type { Segment } from '../shm-native.ts'
import { type Pollable, poller, pollingVeto } from '../shm-poller.ts'
import { PollingWindow } from './polling-window.ts'
import type { SharedRings } from './shm-handshake.ts'
import type { RingReader, RingWriter } from './shm-ring.ts'
import { Thrift } from './shm-thrift.ts'

/** The stream owns the segment, which contains both rings. */
export interface ShmStreamParts extends SharedRings {
  /** The connected socket, after the handshake and without listeners. */
  readonly socket: Socket
  readonly localAddress: string
  readonly remoteAddress: string
  /** How long to wait for data within one turn, in microseconds. */
  readonly spinUs: number
  /** How long to stay awake without data, in microseconds. */
  readonly pollUs: number
  readonly isThrifty?: boolean
}

const wakeByte = Uint8Array.of(1)

export class ShmStream implements ByteStream, Pollable {
  readonly kind = 'stream' as const
  readonly transport = 'shm'
  readonly localAddress: string
  readonly remoteAddress: string
  readonly #socket: Socket
  readonly #segment: Segment
  readonly #inbound: RingReader
  readonly #outbound: RingWriter
  readonly #spinUs: number
  readonly #polling: PollingWindow
  readonly #thrift: Thrift | undefined
  #handlers: ByteStreamHandlers | undefined
  #error: Error | undefined

  /** Chunks that wait for room or for `uncork`. `#offset` bytes of the first are in the ring. */
  readonly #queue = new BoundedQueue<Uint8Array>(memoryChunksMax)
  #offset = 0
  #queuedBytes = 0
  #corks = 0
  #isBlocked = false
  #wantsDrain = false

  #isPaused = false
  /** `end` was called; the other side can see it; the other side's end was reported here. */
  #isEnding = false
  #isEndPublished = false
  #isEndTold = false
  /** Whether the other process has closed its socket, and whether it had received everything. */
  #isPeerGone = false
  #isCutOff = false
  /** Only `closed` has to be reported; the socket has closed; `closed` was reported. */
  #isOver = false
  #isSocketClosed = false
  #isClosedTold = false

  #isAsleep = false
  #wakesSent = 0
  #wakesReceived = 0
  #turnCount = 0

  constructor(parts: ShmStreamParts) {
    const { socket } = parts
    this.localAddress = parts.localAddress
    this.remoteAddress = parts.remoteAddress
    this.#socket = socket
    this.#segment = parts.segment
    this.#inbound = parts.inbound
    this.#outbound = parts.outbound
    this.#spinUs = parts.spinUs
    this.#thrift = parts.isThrifty ? new Thrift() : undefined
    this.#polling = new PollingWindow(parts.pollUs)
    // An error of the socket is followed by its close, and says no more than that.
    socket.on('error', () => {})
    socket.on('data', this.#onWake)
    socket.on('end', this.#onPeerGone)
    socket.on('close', this.#onSocketClose)
  }

  get bufferedBytes(): number {
    return this.#queuedBytes
  }

  /** Bytes in the ring were copied, and reach the other side even if this process dies. */
  get isHandedOver(): boolean {
    return !this.#isOver && !this.#isPeerGone && this.#queuedBytes === 0
  }

  /**
   * How often each side has woken the other, and how often the stream was polled. While it is idle,
   * none of these numbers grows.
   */
  get counts(): { wakesSent: number; wakesReceived: number; turns: number } {
    const [wakesSent, wakesReceived] = [this.#wakesSent, this.#wakesReceived]
    return { wakesSent, wakesReceived, turns: this.#turnCount }
  }

  get isAsleep(): boolean {
    return this.#isAsleep
  }

  attach(handlers: ByteStreamHandlers): void {
    if (this.#handlers !== undefined) throw attachedTwiceError()
    this.#handlers = handlers
    this.#rouse()
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isEnding || this.#isOver) return false
    if (this.#isPeerGone) {
      this.destroy(this.#goneError())
      return false
    }
    if (bytes.length > 0) this.#accept(bytes)
    if (this.#queuedBytes < socketHighWaterBytes) return !this.#isOver
    this.#wantsDrain = true
    return false
  }

  cork(): void {
    this.#corks += 1
  }

  uncork(): void {
    if (this.#corks === 0) return
    this.#corks -= 1
    if (this.#corks === 0) this.#flush()
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    if (this.#handlers !== undefined) this.#rouse()
  }

  end(): void {
    if (this.#isEnding || this.#isOver) return
    this.#isEnding = true
    this.#corks = 0
    this.#flush()
  }

  destroy(error?: Error): void {
    if (this.#isOver) return
    this.#error = error
    this.#close()
  }

  get spinUs(): number {
    if (pollingVeto.isRaised) return 0
    return this.#polling.isNone || this.#thrift?.isInTransfer ? 0 : this.#spinUs
  }

  get isReady(): boolean {
    if (this.#isOver)
      return this.#isSocketClosed && this.#handlers !== undefined && !this.#isClosedTold
    if (this.#isBlocked && this.#corks === 0 && this.#outbound.hasRoom) return true
    if (this.#outbound.isBroken || this.#inbound.isBroken) return true
    if (this.#handlers === undefined) return false
    if (this.#wantsDrain && this.#queuedBytes === 0) return true
    if (this.#isPaused) return false
    return this.#inbound.waiting > 0 || this.#isPeerGone || this.#hasNewEnd()
  }

  turn(nowMs: number): boolean {
    this.#turnCount += 1
    if (this.isReady) {
      this.#work()
      this.#polling.restart()
      return !this.#isOver || this.isReady
    }
    if (this.#isOver) return false
    const isDone = this.#polling.isOver(nowMs) || this.#thrift?.isInTransfer || pollingVeto.isRaised
    return !isDone || !this.#sleep()
  }

  #hasNewEnd(): boolean {
    return !this.#isEndTold && this.#inbound.isFinished
  }

  #work(): void {
    if (this.#isBlocked && this.#corks === 0) this.#flush()
    const handlers = this.#handlers
    if (handlers === undefined) this.#checkRings()
    else if (this.#isOver) this.#tellClosed(handlers)
    else {
      if (this.#wantsDrain && this.#queuedBytes === 0) {
        this.#wantsDrain = false
        handlers.drain()
      }
      this.#deliver(handlers)
    }
  }

  #deliver(handlers: ByteStreamHandlers): void {
    const beganMs = systemClock.monotonicMs()
    // Only data that is there now is delivered. What handlers cause is handled later.
    let left = this.#isOver ? 0 : this.#inbound.waiting
    if (left > 0) this.#polling.heard()
    this.#thrift?.heard(left)
    while (left > 0 && !this.#isPaused && !this.#isOver) {
      const target = handlers.borrowsChunks === true ? readBuffer() : undefined
      const chunk = this.#inbound.pull(Math.min(left, target?.length ?? shmChunkBytesMax), target)
      if (chunk === undefined) break
      left -= chunk.length
      if (this.#inbound.isAwaited) this.#wake()
      handlers.data(chunk)
      if (systemClock.monotonicMs() - beganMs >= streamTurnMsMax) break
    }
    this.#checkRings()
    if (!this.#isPaused && !this.#isOver && this.#hasNewEnd()) {
      this.#isEndTold = true
      handlers.end()
    }
    this.#closeWhenDone()
  }

  /**
   * The stream ends normally when both sides have ended. Otherwise it ends when the other side is
   * gone and everything from it was read.
   */
  #closeWhenDone(): void {
    if (this.#isOver) return
    if (this.#isEndTold && this.#isEndPublished) {
      if (this.#isCutOff) this.#error = this.#goneError()
      this.#close()
    } else if (this.#isPeerGone && !this.#isPaused && this.#inbound.waiting === 0)
      this.destroy(this.#goneError())
  }

  #accept(bytes: Uint8Array): void {
    this.#thrift?.said(bytes.length)
    let count = 0
    if (this.#corks === 0 && this.#queue.size === 0) {
      count = this.#outbound.push(bytes)
      if (count > 0) this.#publish()
    }
    if (count < bytes.length) {
      if (this.#queue.size === 0) this.#offset = count
      if (!this.#queue.push(bytes)) {
        const message = `${memoryChunksMax} chunks are unread; wait for drain when write returns false`
        this.destroy(new TransportError('TRANSPORT_EXHAUSTED', message, { kind: 'usage' }))
        return
      }
      this.#queuedBytes += bytes.length - count
      if (this.#corks === 0) this.#setBlocked(true)
      this.#rouse()
    }
    if (this.#polling.spoke(this.#isAsleep)) this.#rouse()
  }

  /** Moves as much as fits into the ring, and publishes it at once. */
  #flush(): void {
    if (this.#isOver || this.#isPeerGone) return
    let moved = 0
    for (let bytes = this.#queue.peek(); bytes !== undefined; bytes = this.#queue.peek()) {
      const count = this.#outbound.push(bytes, this.#offset)
      moved += count
      this.#offset += count
      if (this.#offset < bytes.length) break
      this.#queue.shift()
      this.#offset = 0
    }
    this.#queuedBytes -= moved
    if (moved > 0) this.#publish()
    this.#setBlocked(this.#queue.size > 0)
    if (this.#isEnding && !this.#isEndPublished && this.#queue.size === 0) {
      this.#outbound.finish()
      this.#isEndPublished = true
      this.#wake()
    }
    this.#rouse()
  }

  #publish(): void {
    this.#outbound.publish()
    this.#wake()
  }

  #setBlocked(isBlocked: boolean): void {
    if (this.#isBlocked === isBlocked) return
    this.#isBlocked = isBlocked
    this.#outbound.setBlocked(isBlocked)
  }

  /** Wakes the other side if it sleeps. One wake-up in transit is enough. */
  #wake(): void {
    if (!this.#outbound.takeSleeper() || this.#socket.writableLength > 0) return
    this.#wakesSent += 1
    this.#socket.write(wakeByte)
  }

  #rouse(): void {
    if (this.#isAsleep) {
      this.#isAsleep = false
      if (!this.#isOver) this.#inbound.setAsleep(false)
    }
    poller.add(this)
  }

  /** Returns false if there is something to do after all. */
  #sleep(): boolean {
    // A side that neither reads nor waits for room need not be woken: `resume` and `write` check
    // for themselves.
    const isListening = this.#handlers !== undefined && !this.#isPaused
    if (!isListening && !this.#isBlocked) return true
    this.#inbound.setAsleep(true)
    if (this.isReady) {
      this.#inbound.setAsleep(false)
      this.#polling.restart()
      return false
    }
    this.#isAsleep = true
    return true
  }

  readonly #onWake = (): void => {
    this.#wakesReceived += 1
    if (this.#isOver || !this.#isAsleep) return
    this.#polling.woken(systemClock.monotonicMs())
    this.#rouse()
  }

  readonly #onPeerGone = (): void => {
    if (this.#isPeerGone || this.#isOver) return
    this.#isPeerGone = true
    this.#inbound.freeze()
    const hasAll = this.#isEndPublished && this.#outbound.unread === 0
    this.#isCutOff = !hasAll || this.#outbound.isBroken
    this.#drop()
    this.#rouse()
  }

  readonly #onSocketClose = (): void => {
    this.#isSocketClosed = true
    this.#onPeerGone()
    if (!this.#isOver) return
    this.#segment.unmap()
    poller.add(this)
  }

  /** If an index is impossible, the other side cannot be trusted. */
  #checkRings(): void {
    if (this.#isOver || !(this.#inbound.isBroken || this.#outbound.isBroken)) return
    const message = `the stream to ${this.remoteAddress} broke: its shared memory contains impossible indices`
    this.destroy(new TransportError('TRANSPORT_PROTOCOL', message, { kind: 'protocol' }))
  }

  #goneError(): TransportError {
    return resetError(`the stream to ${this.remoteAddress} broke`)
  }

  #close(): void {
    this.#isOver = true
    this.#drop()
    if (!this.#isSocketClosed) this.#socket.destroy()
    else {
      setImmediate(() => this.#segment.unmap())
      poller.add(this)
    }
  }

  #drop(): void {
    this.#queue.clear()
    this.#queuedBytes = 0
    this.#isBlocked = false
  }

  #tellClosed(handlers: ByteStreamHandlers): void {
    this.#isClosedTold = true
    handlers.closed(this.#error)
  }
}
