// A socket of node:net (TCP, Unix socket, named pipe) or node:tls as a ByteStream. Chunks are
// passed on as Node.js has read them. Each has its own memory, unless the receiver borrows them.
// All streams share their listeners.
//
// The streams are half-open on purpose. So Node.js reports a peer that has disconnected in the same
// way as one that has only ended its side. `destroy` therefore resets a TCP connection (RFC 9293
// §3.10.5). Unix sockets have no reset, so the other side sends an empty write: it fails with EPIPE
// if the peer has closed, and does nothing if the peer has only ended its side.

import { connect, type NetConnectOpts, type Socket } from 'node:net'
import { emptyBytes } from '@myelin/base'
import { attachedTwiceError } from '../errors.ts'
import { readBytesMax, socketHighWaterBytes, streamTurnMsMax } from '../limits.ts'
import type { ByteStream, ByteStreamHandlers } from '../ports.ts'
import { readBuffer } from '../read-buffer.ts'
import { transportErrorOf } from '../system-errors.ts'
import { setOnRead } from './socket-onread.ts'
import { socketPolling } from './socket-polling.ts'

/** Socket options for both ends of a connection. */
export const socketOptions = {
  allowHalfOpen: true,
  highWaterMark: socketHighWaterBytes,
} as const

/** This is looked up once, because it is called twice for each chunk. */
const nowMs = performance.now.bind(performance)

export interface NetStreamNames {
  readonly transport: string
  readonly localAddress: string
  readonly remoteAddress: string
  /** TCP can reset a connection, but pipes cannot. */
  readonly canReset: boolean
  /** The TCP socket below a TLS one, because only that can be reset. */
  readonly beneath?: Socket
  readonly channelBinding?: Uint8Array
  readonly peerCertificates?: readonly Uint8Array[]
}

const streams = new WeakMap<Socket, NetStream>()
/** Those that `NetStream.connect` has opened. */
const dialledSockets = new WeakSet<Socket>()

export class NetStream implements ByteStream {
  static readonly #listeners = Object.entries({
    error: listenerOf((stream, cause) => stream.#onError(cause)),
    drain: listenerOf((stream) => stream.#onDrain()),
    end: listenerOf((stream) => stream.#onEnd()),
    close: listenerOf((stream) => stream.#onClose()),
  })
  static readonly #dataListener = listenerOf<Uint8Array>((stream, chunk) => stream.#onData(chunk))
  readonly kind = 'stream' as const
  readonly transport: string
  readonly localAddress: string
  readonly remoteAddress: string
  // Only TLS has these, so the other streams get no fields for them.
  declare readonly channelBinding?: Uint8Array
  declare readonly peerCertificates?: readonly Uint8Array[]
  readonly #socket: Socket
  readonly #beneath: Socket
  readonly #canReset: boolean
  #handlers: ByteStreamHandlers | undefined
  #error: Error | undefined
  #isDestroyed = false
  #isClosed = false
  #isClosedTold = false
  #missedDrain = false
  #isPaused = false
  /**
   * How much of this turn the receiver has used, and whether the stream waits for the next turn.
   */
  #turnMs = 0
  #isTurnOver = false
  /** Bytes that a borrowing receiver has got in new memory. Quiet streams are not switched. */
  #borrowedBytes = 0

  /**
   * Opens a socket for a stream, with the option `onread` of node:net. Until it has a stream, such
   * as while a proxy answers, it emits `data` like any other.
   */
  static connect(options: NetConnectOpts): Socket {
    const callback = (bytes: number): boolean => {
      const stream = streams.get(socket)
      return stream === undefined
        ? socket.push(readBuffer().slice(0, bytes))
        : stream.#onRead(bytes)
    }
    const socket = connect({ ...options, onread: { buffer: readBuffer(), callback } })
    dialledSockets.add(socket)
    return socket
  }

  /** Takes ownership of the socket, and handles all its errors from then on. */
  constructor(socket: Socket, names: NetStreamNames) {
    this.transport = names.transport
    this.localAddress = names.localAddress
    this.remoteAddress = names.remoteAddress
    if (names.channelBinding !== undefined) this.channelBinding = names.channelBinding
    if (names.peerCertificates !== undefined) this.peerCertificates = names.peerCertificates
    this.#socket = socket
    this.#beneath = names.beneath ?? socket
    this.#canReset = names.canReset
    streams.set(socket, this)
    for (const [event, listener] of NetStream.#listeners) socket.on(event, listener)
  }

  get bufferedBytes(): number {
    return this.#isGone() ? 0 : this.#socket.writableLength
  }

  /** Node.js counts a write until it has finished. A destroyed socket may have dropped one. */
  get isHandedOver(): boolean {
    return !this.#isGone() && this.#socket.writableLength === 0
  }

  attach(handlers: ByteStreamHandlers): void {
    if (this.#handlers !== undefined) throw attachedTwiceError()
    this.#handlers = handlers
    if (this.#missedDrain || this.#isClosed) queueMicrotask(() => this.#catchUp())
    this.#socket.on('data', NetStream.#dataListener)
    if (!this.#isPaused) this.#socket.resume()
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isDestroyed || !this.#socket.writable) return false
    socketPolling.said(bytes.length)
    return this.#socket.write(bytes)
  }

  cork(): void {
    this.#socket.cork()
  }

  uncork(): void {
    this.#socket.uncork()
  }

  pause(): void {
    this.#isPaused = true
    this.#socket.pause()
  }

  resume(): void {
    this.#isPaused = false
    // Before `attach` there is no receiver, so a flowing socket would lose the bytes.
    if (this.#handlers !== undefined && !this.#isTurnOver) this.#socket.resume()
  }

  end(): void {
    if (!this.#isDestroyed && this.#socket.writable) this.#socket.end()
  }

  destroy(error?: Error): void {
    if (this.#isGone()) return
    this.#isDestroyed = true
    this.#error = error
    if (this.#canReset) this.#beneath.resetAndDestroy()
    else this.#socket.destroy()
  }

  /** A reset of the socket below a TLS one is noticed there one turn later. */
  #isGone(): boolean {
    return this.#isDestroyed || this.#socket.destroyed
  }

  #onData(chunk: Uint8Array): void {
    // After `destroy` in a handler, Node.js still emits what it has already read.
    if (this.#isDestroyed) return
    // The receiver may release the memory.
    const bytes = chunk.length
    const beganMs = nowMs()
    this.#handlers?.data(chunk)
    const doneMs = nowMs()
    this.#turnMs += doneMs - beganMs
    socketPolling.heard(bytes, beganMs, doneMs)
    if (this.#borrowedBytes < readBytesMax) this.#countBorrowed(bytes)
    if (this.#turnMs < streamTurnMsMax || this.#isTurnOver) return
    this.#isTurnOver = true
    this.#socket.pause()
    setImmediate(() => this.#takeTurn())
  }

  #countBorrowed(bytes: number): void {
    // TLS can deliver from within a write, while another stream uses the buffer.
    if (this.#handlers?.borrowsChunks !== true || 'encrypted' in this.#socket) return
    this.#borrowedBytes += bytes
    if (this.#borrowedBytes >= readBytesMax && !dialledSockets.has(this.#socket))
      setOnRead(this.#socket, readBuffer(), (read) => this.#onRead(read))
  }

  #onRead(bytes: number): boolean {
    const socket = this.#socket
    const chunk = readBuffer().subarray(0, bytes)
    // Node.js may read once more after a pause, and earlier chunks may still wait.
    if (socket.isPaused() || socket.readableLength > 0 || this.#handlers?.borrowsChunks !== true)
      return socket.push(chunk.slice())
    this.#onData(chunk)
    return true
  }

  #takeTurn(): void {
    this.#turnMs = 0
    this.#isTurnOver = false
    if (!this.#isPaused && !this.#isDestroyed) this.#socket.resume()
  }

  #onDrain(): void {
    if (this.#isDestroyed) return
    if (this.#handlers === undefined) this.#missedDrain = true
    else this.#handlers.drain()
  }

  #onEnd(): void {
    if (this.#isDestroyed) return
    if (!this.#canReset && this.#socket.writable) this.#socket.write(emptyBytes)
    this.#handlers?.end()
  }

  #onError(cause: Error): void {
    if (this.#isDestroyed) return
    this.#error ??= transportErrorOf(cause, `the stream to ${this.remoteAddress} broke`)
  }

  #onClose(): void {
    this.#isClosed = true
    this.#tellClosed()
  }

  /** Delivers what happened before `attach`, in a turn of its own. */
  #catchUp(): void {
    if (this.#isClosed) this.#tellClosed()
    else if (this.#missedDrain && !this.#isDestroyed) this.#handlers?.drain()
  }

  #tellClosed(): void {
    if (this.#handlers === undefined || this.#isClosedTold) return
    this.#isClosedTold = true
    this.#handlers.closed(this.#error)
  }
}

function listenerOf<Value = Error>(
  handle: (stream: NetStream, value: Value) => void,
): (value: Value) => void {
  return function (this: Socket, value) {
    handle(streams.get(this) as NetStream, value)
  }
}
