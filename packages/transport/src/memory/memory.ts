// Transports within one process, for agents that share it and for simulations, in which the
// simulator schedules the delivery and the same calls lead to the same run. There are no sockets
// and no timers.

import { memoryName, splitPeer } from '../address.ts'
import { addressError } from '../address-text.ts'
import { abortedError, TransportError } from '../errors.ts'
import { memoryEndpointsMax } from '../limits.ts'
import type { ByteStream, DatagramTransport, Listener, StreamTransport } from '../ports.ts'
import { transportErrorOf } from '../system-errors.ts'
import { MemoryDatagramSocket } from './memory-datagram.ts'
import { type Defer, MemoryStream } from './memory-stream.ts'

/** Options of a memory network. */
export interface MemoryNetworkOptions {
  /**
   * Schedules the delivery, in the order of the calls; use `clock.defer` in a simulation. The
   * default is `setImmediate`, so that two agents that talk without pause still let the process
   * handle its sockets and timers.
   */
  readonly defer?: Defer
}

/**
 * A network in memory. Transports with the same network can reach each other. Streams and datagrams
 * have separate names.
 */
export class MemoryNetwork {
  readonly defer: Defer
  /** Listeners by address. Only the transports change this map. */
  readonly listeners = new Map<string, MemoryListener>()
  readonly sockets = new Map<string, MemoryDatagramSocket>()
  #clients = 0

  constructor(options: MemoryNetworkOptions = {}) {
    this.defer = options.defer ?? ((callback) => void setImmediate(callback))
  }

  /**
   * Returns a new address for the dialling end. Listeners cannot have names that begin with `~`.
   */
  clientAddress(): string {
    this.#clients += 1
    return `/memory/~${this.#clients}`
  }
}

/** One listener. */
export interface MemoryListener {
  onStream(stream: ByteStream): void
}

/** Options of the memory transports. */
export interface MemoryOptions {
  /** The network. By default all agents of the process share one. */
  readonly network?: MemoryNetwork
}

const processNetwork = new MemoryNetwork()

/** Makes a transport for streams over /memory/<name>. */
export function memory({ network = processNetwork }: MemoryOptions = {}): StreamTransport {
  return {
    kind: 'stream',
    name: 'memory',
    handles: (address) => memoryName(address).ok,
    dial: async (address, options = {}) =>
      dialMemory(network, nameOf(address), `cannot dial ${address}`, options.signal),
    listen: async (address, onStream): Promise<Listener> => {
      const name = claim(network.listeners, address)
      const waiting: MemoryListener = { onStream }
      network.listeners.set(name, waiting)
      const close = async () => {
        // Another listener may have the name by now.
        if (network.listeners.get(name) === waiting) network.listeners.delete(name)
      }
      return { addresses: [name], close, [Symbol.asyncDispose]: close }
    },
  }
}

/**
 * Makes a transport for datagrams over /memory/<name>. Datagrams are only lost if the receiver's
 * queue is full.
 */
export function memoryDatagram({
  network = processNetwork,
}: MemoryOptions = {}): DatagramTransport {
  return {
    kind: 'datagram',
    name: 'memory',
    handles: (address) => memoryName(address).ok,
    bind: async (address) => {
      const name = claim(network.sockets, address)
      const socket = new MemoryDatagramSocket(name, {
        defer: network.defer,
        find: (to) => network.sockets.get(to) ?? network.sockets.get(splitPeer(to).address),
        forget: () => network.sockets.delete(name),
      })
      network.sockets.set(name, socket)
      return socket
    },
  }
}

function dialMemory(
  network: MemoryNetwork,
  name: string,
  what: string,
  signal: AbortSignal | undefined,
): Promise<ByteStream> {
  if (signal?.aborted) return Promise.reject(abortedError(what, signal.reason))
  return new Promise((resolve, reject) => {
    network.defer(() => {
      if (signal?.aborted) return reject(abortedError(what, signal.reason))
      const waiting = network.listeners.get(name)
      if (waiting === undefined) return reject(transportErrorOf(refusal, what))
      const clientAddress = network.clientAddress()
      const { client, server } = MemoryStream.pair(clientAddress, name, network.defer)
      waiting.onStream(server)
      resolve(client)
    })
  })
}

/** This is the error that a socket would report, so the message is the same. */
const refusal: Error = Object.assign(new Error('no listener'), { code: 'ECONNREFUSED' })

function claim(table: ReadonlyMap<string, unknown>, address: string): string {
  const name = nameOf(address)
  if (name.startsWith('/memory/~')) throw addressError(address, 'address_name')
  if (table.has(name)) {
    const message = `${address} has a listener already; choose another name, or close that listener`
    throw new TransportError('TRANSPORT_IN_USE', message, { kind: 'usage' })
  }
  if (table.size >= memoryEndpointsMax) {
    const message = `the memory network has ${memoryEndpointsMax} endpoints, which is the maximum; close one first`
    throw new TransportError('TRANSPORT_EXHAUSTED', message, { kind: 'recoverable' })
  }
  return name
}

/** Returns the canonical address, which is the key in the network. */
function nameOf(address: string): string {
  const name = memoryName(address)
  if (!name.ok) throw addressError(address, name.fault)
  return `/memory/${name.value}`
}
