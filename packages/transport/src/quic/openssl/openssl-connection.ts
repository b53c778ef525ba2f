// One QUIC connection in OpenSSL, with a listener and a pair of buffers of its own. A listener works
// through all of its connections whenever one of them receives a packet, so with one for each, a
// turn costs what one connection costs.
//
// OpenSSL does nothing by itself. After packets have arrived, after calls that may send, and when
// its timer is due, the connection takes a turn: it lets OpenSSL work until nothing moves, and
// sends what comes out.

import { quicShutdownMs } from '../../limits.ts'
import type { EngineStream } from '../quic-engine.ts'
import { type BioMemory, connectBio } from './bio-pair.ts'
import { closeReasonOf } from './close-reason.ts'
import { prepareConnection, startHandshake, streamsLeftOf } from './connection-settings.ts'
import { EventTimer } from './event-timer.ts'
import { noAddress, type OpensslCalls } from './openssl-calls.ts'
import { OpensslStream, type StreamConnection } from './openssl-stream.ts'
import type { TlsContexts } from './tls-contexts.ts'

/** What a connection needs from its place at a port. */
export interface ConnectionPlace {
  readonly openssl: OpensslCalls
  readonly memory: BioMemory
  /** Sends the first packets of the ring. */
  transmit(count: number): void
  /** The handshake is done. */
  opened(): void
  /** This side closes. */
  closing(): void
  /** The connection has ended with this reason, and is released. */
  ended(reason: string): void
}

// From ssl.h.
const withoutRetry = 2n
const noBlock = 1n
/** NO_BLOCK and ADVANCE: beyond the peer's limit a stream is opened, and its data waits. */
const openAhead = 6n
/** RAPID, NO_STREAM_FLUSH and NO_BLOCK. */
const closeAtOnce = 7n
/** Rounds of one turn, after which other connections get theirs. */
const roundsMax = 64

export class OpensslConnection implements StreamConnection {
  readonly openssl: OpensslCalls
  readonly isServer: boolean
  readonly #place: ConnectionPlace
  readonly #listener: bigint
  readonly #bio: bigint
  #connection = noAddress
  readonly #timer: EventTimer
  readonly #streams = new Set<OpensslStream>()
  readonly #awaited: PromiseWithResolvers<EngineStream>[] = []
  #isOpen = false
  #isTurnDue = false
  #isClosing = false
  #isReleased = false
  /** Why the connection has ended. */
  #reason: string | undefined

  private constructor(place: ConnectionPlace, context: bigint, isServer: boolean) {
    this.#place = place
    this.openssl = place.openssl
    this.isServer = isServer
    const { openssl } = place
    this.#listener = openssl.SSL_new_listener(context, withoutRetry)
    if (this.#listener === noAddress)
      throw new Error(`OpenSSL has no memory for a connection: ${openssl.failure()}`)
    this.#bio = connectBio(openssl, this.#listener)
    this.#timer = new EventTimer(openssl, this.#listener, this.turn)
    openssl.SSL_set_blocking_mode(this.#listener, 0)
    if (openssl.SSL_listen(this.#listener) !== 1)
      throw new Error(`OpenSSL does not listen: ${openssl.failure()}`)
  }

  /** Waits for the first packet of a client. */
  static accept(place: ConnectionPlace, { server }: TlsContexts): OpensslConnection {
    return new OpensslConnection(place, server, true)
  }

  /** Sends the first packets of a handshake. */
  static dial(
    place: ConnectionPlace,
    { client }: TlsContexts,
    idleTimeoutMs: number,
  ): OpensslConnection {
    const self = new OpensslConnection(place, client, false)
    const { openssl } = self
    self.#connection = openssl.SSL_new_from_listener(self.#listener, 0n)
    prepareConnection(openssl, self.#connection)
    startHandshake(openssl, self.#connection, { peer: place.memory.peer, idleTimeoutMs })
    return self
  }

  /** The connection inside OpenSSL, for its facts. */
  get handle(): bigint {
    return this.#connection
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get streamsLeft(): number {
    if (this.#reason !== undefined) return Number.POSITIVE_INFINITY
    return streamsLeftOf(this.openssl, this.#connection)
  }

  /** Gives a received packet to OpenSSL, which reads it in the next turn. */
  receive(packet: bigint, length: number): boolean {
    if (this.#isReleased) return false
    return this.#place.memory.give(this.openssl, this.#bio, packet, length)
  }

  inboundStream(): Promise<EngineStream> {
    if (this.#reason !== undefined) return Promise.reject(this.lostError())
    const awaited = Promise.withResolvers<EngineStream>()
    this.#awaited.push(awaited)
    this.soon()
    return awaited.promise
  }

  async outboundStream(): Promise<EngineStream> {
    if (this.#reason !== undefined) throw this.lostError()
    const stream = this.openssl.SSL_new_stream(this.#connection, openAhead)
    if (stream === noAddress) throw new Error(`no stream: ${this.openssl.failure()}`)
    return this.#add(stream)
  }

  /** Whether the next packets say goodbye. */
  get isClosing(): boolean {
    return this.#isClosing
  }

  /**
   * Closes at once, and tells the peer. OpenSSL cannot send that while the network is full of
   * earlier packets, so the place says it beside QUIC as well.
   */
  abort(): void {
    if (this.#isReleased || this.#isClosing) return
    this.#isClosing = true
    this.#fail('closed')
    if (this.#connection === noAddress) {
      this.end('closed')
      return
    }
    const { scratch } = this.openssl
    scratch.bytes.fill(0, 0, 16)
    this.openssl.SSL_shutdown_ex(this.#connection, closeAtOnce, scratch.address, 16n)
    this.#timer.clear()
    this.#place.closing()
    setTimeout(() => this.end('closed'), quicShutdownMs).unref()
    this.turn()
  }

  /** Releases everything without a word to the peer. `reason` is for those who wait. */
  end(reason: string): void {
    if (this.#isReleased) return
    this.#isReleased = true
    this.#fail(reason)
    this.#timer.clear()
    if (this.#connection !== noAddress) this.openssl.SSL_free(this.#connection)
    this.openssl.SSL_free(this.#listener)
    this.openssl.BIO_free(this.#bio)
    this.openssl.ERR_clear_error()
    this.#place.ended(reason)
  }

  lostError(): Error {
    return new Error(this.#reason ?? 'reset by peer')
  }

  released(stream: OpensslStream): void {
    this.#streams.delete(stream)
  }

  readonly soon = (): void => {
    if (this.#isTurnDue || this.#isReleased) return
    this.#isTurnDue = true
    queueMicrotask(this.turn)
  }

  /** Lets OpenSSL work until nothing moves. */
  readonly turn = (): void => {
    this.#isTurnDue = false
    if (this.#isReleased) return
    if (this.#isClosing) {
      // A closing connection has no more to send than one packet.
      if (this.#work()) this.end('closed')
      return
    }
    let hasMoved = true
    for (let round = 0; hasMoved && round < roundsMax; round += 1) {
      this.#work()
      hasMoved = this.#advance()
      if (this.#isReleased) return
    }
    if (hasMoved) setImmediate(this.turn)
    else this.#timer.update()
  }

  #add(handle: bigint): OpensslStream {
    const stream = new OpensslStream(this, handle)
    this.#streams.add(stream)
    return stream
  }

  /** Handles packets and timers, and sends what comes out. Returns whether anything did. */
  #work(): boolean {
    const { openssl } = this
    openssl.SSL_handle_events(this.#listener)
    openssl.ERR_clear_error()
    for (let hasSent = false; ; hasSent = true) {
      const count = this.#place.memory.take(openssl, this.#bio)
      if (count === 0) return hasSent
      this.#place.transmit(count)
    }
  }

  /** Ends all streams, and whoever waits for one. */
  #fail(reason: string): void {
    this.#reason ??= reason
    for (const stream of [...this.#streams]) stream.release()
    for (const { reject } of this.#awaited.splice(0)) reject(this.lostError())
  }

  /** Returns whether something moved, so that OpenSSL may have more to send. */
  #advance(): boolean {
    if (this.#connection === noAddress) {
      const connection = this.openssl.SSL_accept_connection(this.#listener, noBlock)
      if (connection === noAddress) {
        // The first packet was no QUIC, though it looked like it.
        this.end('closed')
        return false
      }
      this.#connection = connection
      prepareConnection(this.openssl, connection)
    }
    if (this.#endIfClosed()) return false
    if (!this.#isOpen) {
      if (this.openssl.SSL_is_init_finished(this.#connection) !== 1) return false
      this.#isOpen = true
      this.#place.opened()
    }
    this.#acceptStreams()
    let hasMoved = false
    for (const stream of this.#streams) hasMoved = stream.advance() || hasMoved
    return hasMoved
  }

  #acceptStreams(): void {
    while (!this.#isReleased && this.#awaited.length > 0) {
      const handle = this.openssl.SSL_accept_stream(this.#connection, noBlock)
      if (handle === noAddress) return
      this.#awaited.shift()?.resolve(this.#add(handle))
    }
  }

  #endIfClosed(): boolean {
    const reason = closeReasonOf(this.openssl, this.#connection)
    if (reason !== undefined) this.end(reason)
    return reason !== undefined
  }
}
