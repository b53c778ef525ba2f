// The convergence layers of a bundle node over sockets: listeners for other nodes, and neighbours
// that are contacted whenever they can be reached.

import { createSocket, type Socket as DatagramSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, isIPv6, type Socket } from 'node:net'
import {
  backoffBoundMs,
  backoffMs,
  type Clock,
  describeError,
  type Logger,
  silentLogger,
} from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import type { Endpoint } from '../../bundle/endpoint.ts'
import type { TcpclSession } from '../../layers/tcpcl-session.ts'
import { bundleBytesMax } from '../../limits.ts'
import type { BundleNode } from '../../node/bundle-node.ts'
import type { BundleTlsOptions } from './bundle-tls.ts'
import {
  type LayerAddress,
  layerAddressText,
  parseLayerAddress,
  strangerAt,
} from './layer-address.ts'
import { mtcpLink, takeMtcp } from './mtcp-contact.ts'
import { runTcpcl } from './tcpcl-contact.ts'

/** Connections to one listener. Each may hold one incomplete bundle. */
const connectionsMax = 64
/** Pauses between attempts to reach a neighbour. */
const retries = { firstMs: 1_000, maxMs: 60_000, jitter: 0.25 } as const
/** On layers without confirmations, bundles are sent again after this time, then after twice as long, and so on. */
const repeats = { firstMs: 30_000, maxMs: 3_600_000 } as const
/** Size of a datagram that most paths carry without fragmentation. */
const datagramBytesMax = 1_400

export interface BundleNetworkOptions {
  readonly node: BundleNode
  readonly clock: Clock
  readonly logger?: Logger
  /** For TCPCL. Without it, the names that neighbours give themselves are accepted. */
  readonly tls?: BundleTlsOptions | undefined
}

export class BundleNetwork implements AsyncDisposable {
  readonly #options: BundleNetworkOptions
  readonly #logger: Logger
  readonly #addresses: string[] = []
  readonly #opened = new AsyncDisposableStack()
  readonly #ending = new AbortController()
  readonly #sockets = new Set<Socket>()
  readonly #sessions = new Map<Socket, TcpclSession>()
  /** Names of neighbours by the address from which their datagrams come. */
  readonly #names = new Map<string, Endpoint>()

  constructor(options: BundleNetworkOptions) {
    this.#options = options
    this.#logger = options.logger ?? silentLogger
  }

  /** The addresses on which the node listens, with their actual ports. */
  get addresses(): readonly string[] {
    return this.#addresses
  }

  /** Starts to listen. Resolves with the address. Throws `NODE_BUNDLES` if that is not possible. */
  async listen(text: string): Promise<string> {
    const address = requireAddress(text)
    const { layer, host } = address
    try {
      const port = layer === 'udpcl' ? await this.#bind(address) : await this.#serve(address)
      const opened = layerAddressText(layer, host, port)
      this.#addresses.push(opened)
      return opened
    } catch (cause) {
      const message = `cannot listen on ${text}: ${describeError(cause)}`
      throw new NodeError('NODE_BUNDLES', message, { kind: 'usage', cause })
    }
  }

  /** Contacts a neighbour from now on. Throws `NODE_BUNDLES` for an unusable address. */
  keep(text: string): void {
    const address = requireAddress(text)
    if (address.layer !== 'tcpcl' && address.neighbour === undefined) {
      throw addressError(`${text} does not name the node; add /dtn/NAME`)
    }
    if (address.layer === 'udpcl') this.#keepDatagrams(address)
    else void this.#keepConnected(address)
  }

  /** Ends all contacts in an orderly way, within a second. */
  async close(): Promise<void> {
    this.#ending.abort()
    for (const socket of this.#sockets) {
      const session = this.#sessions.get(socket)
      if (session === undefined) socket.destroySoon()
      else session.close()
    }
    const ended = Promise.all(
      [...this.#sockets].map((socket) => once(socket, 'close').catch(() => {})),
    )
    const timer = this.#options.clock.setTimer(1_000, () => {
      for (const socket of this.#sockets) socket.destroy()
    })
    await Promise.all([ended, this.#opened.disposeAsync()])
    timer.cancel()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #serve({ layer, host, port }: LayerAddress): Promise<number> {
    const server = createServer((socket) => {
      this.#own(socket)
      const from = strangerAt(socket.remoteAddress)
      if (layer === 'mtcp') takeMtcp(socket, this.#options.node, from)
      else void this.#speak(socket, { isActive: false, neighbour: undefined })
    })
    server.maxConnections = connectionsMax
    server.listen({ host, port })
    await once(server, 'listening')
    this.#opened.defer(() => {
      server.close()
    })
    return (server.address() as AddressInfo).port
  }

  async #speak(
    socket: Socket,
    contact: { readonly isActive: boolean; readonly neighbour: Endpoint | undefined },
  ): Promise<boolean> {
    const { node, clock, tls } = this.#options
    const parts = { node, clock, tls, logger: this.#logger }
    const { session, ended } = runTcpcl(socket, contact, parts)
    this.#sessions.set(socket, session)
    const wasOpen = await ended
    this.#sessions.delete(socket)
    return wasOpen
  }

  async #keepConnected(address: LayerAddress): Promise<void> {
    for (let attempt = 1; !this.#ending.signal.aborted; attempt += 1) {
      const wasOpen = await this.#contact(address).catch((error) => {
        this.#logger.log('debug', 'bundle-neighbour-away', { reason: describeError(error) })
        return false
      })
      if (wasOpen) attempt = 1
      await this.#pause(backoffMs(attempt, systemRandom, retries))
    }
  }

  /** One contact, from its start to its end. */
  async #contact({ layer, host, port, neighbour }: LayerAddress): Promise<boolean> {
    const { signal } = this.#ending
    const socket = connect({ host, port })
    this.#own(socket)
    await once(socket, 'connect', { signal })
    if (layer === 'tcpcl') return await this.#speak(socket, { isActive: true, neighbour })
    using _ = this.#options.node.attach(mtcpLink(socket, neighbour as Endpoint, bundleBytesMax))
    // Nothing comes back on this layer, but reading shows when the neighbour has closed the connection.
    socket.resume()
    await once(socket, 'close', { signal })
    return true
  }

  async #bind({ host, port }: LayerAddress): Promise<number> {
    const socket = this.#datagramSocket(host)
    socket.bind(port, host)
    await once(socket, 'listening')
    return socket.address().port
  }

  #datagramSocket(host: string): DatagramSocket {
    const { node } = this.#options
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
    socket.on('message', (bytes, { address }) => {
      const plain = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
      node.take(plain, this.#names.get(address) ?? strangerAt(address)).catch(() => {})
    })
    socket.on('error', (error) => {
      this.#logger.log('warn', 'bundle-datagrams-failed', { reason: error.message })
    })
    this.#opened.defer(() => {
      socket.close()
    })
    return socket
  }

  /** It is not known whether a datagram neighbour is available, so a contact is started again and again. */
  #keepDatagrams({ host, port, neighbour }: LayerAddress): void {
    const { node } = this.#options
    const socket = this.#datagramSocket(host)
    this.#names.set(host, neighbour as Endpoint)
    const send = (bundle: Uint8Array) =>
      new Promise<'sent'>((resolve, reject) => {
        socket.send(bundle, port, host, (error) => (error ? reject(error) : resolve('sent')))
      })
    const link = { neighbour: neighbour as Endpoint, bundleBytesMax: datagramBytesMax, send }
    const repeat = async () => {
      for (let round = 1; !this.#ending.signal.aborted; round += 1) {
        using _ = node.attach(link)
        await this.#pause(backoffBoundMs(round, repeats))
      }
    }
    repeat().catch((error) => {
      this.#logger.log('warn', 'bundle-neighbour-lost', { reason: describeError(error) })
    })
  }

  #own(socket: Socket): void {
    socket.setNoDelay(true)
    this.#sockets.add(socket)
    socket.on('error', () => {})
    socket.once('close', () => this.#sockets.delete(socket))
  }

  /** Ends early when everything is closed. */
  #pause(ms: number): Promise<void> {
    const { signal } = this.#ending
    return new Promise((resolve) => {
      if (signal.aborted) return resolve()
      const done = () => {
        timer.cancel()
        signal.removeEventListener('abort', done)
        resolve()
      }
      const timer = this.#options.clock.setTimer(ms, done)
      signal.addEventListener('abort', done)
    })
  }
}

function requireAddress(text: string): LayerAddress {
  const address = parseLayerAddress(text)
  if (address !== undefined) return address
  throw addressError(
    `${text} is not an address for bundles; write it like /ip4/192.0.2.1/tcp/4556/tcpcl`,
  )
}

function addressError(message: string): NodeError {
  return new NodeError('NODE_BUNDLES', message, { kind: 'usage' })
}
