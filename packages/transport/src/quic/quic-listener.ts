// Listens for QUIC: it accepts handshakes, sends greetings and passes on streams. Closing the
// listener refuses new connections and leaves its streams open. So the port is free when the last
// of them has ended.

import type { Logger } from '@myelin/base'
import type { UdpEndpoint } from '../address-place.ts'
import type { ByteStream, Listener } from '../ports.ts'
import { SparseLog } from '../sparse-log.ts'
import { addressesNow } from '../tcp/tcp-socket.ts'
import { QuicConnection } from './quic-connection.ts'
import type { EngineConnection, EngineServer, QuicEngine } from './quic-engine.ts'
import { encodeGreeting, quicAddress, readGreeting } from './quic-greeting.ts'
import { quicError } from './quic-native.ts'

export interface QuicBounds {
  readonly connectionsMax: number
  readonly handshakesPendingMax: number
  readonly handshakeTimeoutMs: number
  readonly lanesMax: number
  /** Whether connections from this multiaddr are allowed. */
  readonly admits: ((remoteAddress: string) => boolean) | undefined
}

export interface QuicListen {
  readonly engine: QuicEngine
  readonly address: string
  readonly endpoint: UdpEndpoint
  readonly bounds: QuicBounds
  readonly logger: Logger
  onStream(stream: ByteStream): void
}

/** Starts listening. Rejects if that is not possible. */
export async function listenQuic(options: QuicListen): Promise<Listener> {
  const { engine, address, endpoint } = options
  try {
    const { bounds, logger } = options
    const { handshakesPendingMax } = bounds
    const drops = new SparseLog(logger, 'transport_handshake_dropped', {
      what: address,
      handshakesPendingMax,
    })
    const server = await engine.listen(endpoint.host, endpoint.port, {
      admits: (host, port) => bounds.admits?.(quicAddress(host, port)) !== false,
      refused: () => drops.note(),
    })
    return new QuicListener(server, options)
  } catch (cause) {
    throw quicError(cause, `cannot listen on ${address}`)
  }
}

class QuicListener implements Listener {
  readonly #addresses: () => readonly string[]
  readonly #server: EngineServer
  readonly #options: QuicListen
  readonly #failures: SparseLog
  readonly #drops: SparseLog
  /** Connections from the beginning of their handshake to their end. */
  #connections = 0
  #isClosed = false
  #freed: Promise<void> | undefined

  constructor(server: EngineServer, options: QuicListen) {
    const { address: what, endpoint, bounds, logger } = options
    const { connectionsMax, handshakesPendingMax } = bounds
    this.#server = server
    this.#options = options
    const write = (reached: string) => reached.replace('/tcp/', '/udp/').concat('/quic-v1')
    this.#addresses = addressesNow(endpoint.host, write, server.port)
    this.#failures = new SparseLog(logger, 'transport_handshake_failed', { what })
    this.#drops = new SparseLog(logger, 'transport_connection_dropped', { what, connectionsMax })
    // Each call waits for one handshake. There are several, so that a slow peer does not keep
    // others out.
    for (let i = 0; i < handshakesPendingMax; i += 1) this.#takeHandshake()
  }

  get addresses(): readonly string[] {
    return this.#addresses()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#freeIfIdle()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #takeHandshake(): void {
    this.#server.accept().then(
      (connection) => {
        this.#takeHandshake()
        void this.#enter(connection)
      },
      (cause) => {
        // After `close` every call fails, so the loop has to end.
        // biome-ignore lint/plugin: the text is that of the QUIC package
        if (this.#freed !== undefined || /server closed/.test(String(cause))) return
        this.#failures.note({ reason: String(cause) })
        setImmediate(() => this.#takeHandshake())
      },
    )
  }

  async #enter(connection: EngineConnection): Promise<void> {
    const { bounds } = this.#options
    const isAdmitted = bounds.admits?.(quicAddress(connection.host, connection.port)) !== false
    if (this.#isClosed || !isAdmitted || this.#connections >= bounds.connectionsMax) {
      if (!this.#isClosed && isAdmitted) this.#drops.note()
      connection.link.abort()
      return
    }
    this.#connections += 1
    const timer = setTimeout(() => connection.link.abort(), bounds.handshakeTimeoutMs)
    try {
      await this.#greet(connection)
    } catch (cause) {
      connection.link.abort()
      this.#failures.note({ reason: String(cause) })
      this.#leave()
    } finally {
      clearTimeout(timer)
    }
  }

  async #greet(connection: EngineConnection): Promise<void> {
    const { endpoint, bounds } = this.#options
    const { link, host, port, channelBinding } = connection
    const stream = await link.inboundStream()
    const greeting = await readGreeting(stream)
    if (!greeting.ok) throw new Error(greeting.fault)
    await stream.write(encodeGreeting(host, port))
    if (this.#isClosed) throw new Error('the listener has closed')
    const isWildcard = endpoint.host === '0.0.0.0' || endpoint.host === '::'
    const names = {
      localAddress: isWildcard ? greeting.value : quicAddress(endpoint.host, this.#server.port),
      remoteAddress: quicAddress(host, port),
      channelBinding,
    }
    const { lanesMax } = bounds
    const parts = { link, names, lanesMax, gone: () => this.#leave() }
    this.#options.onStream(new QuicConnection(parts, stream).main)
  }

  #leave(): void {
    this.#connections -= 1
    if (this.#isClosed) void this.#freeIfIdle()
  }

  async #freeIfIdle(): Promise<void> {
    if (this.#connections === 0) this.#freed ??= this.#server.close()
    await this.#freed
  }
}
