// The network of a simulation. Links have a direction, so that one direction can fail alone. A byte
// stream stays complete and in order: a loss costs it time for a retransmission, and a long
// partition breaks the connection. Datagrams have no such guarantee.

import {
  type ByteStream,
  type DatagramTransport,
  type StreamTransport,
  splitPeer,
  TransportError,
} from '@myelin/transport'
import { type DatagramEndpoint, datagramTransportOn } from './datagrams.ts'
import type { LinkQuality } from './link-quality.ts'
import type { SeededRandom } from './seeded-random.ts'
import { SimulatedConnection, streamTimeoutMs } from './stream.ts'
import type { SimulatedMachine, SimulatedWorld } from './world.ts'

const dialTimeoutMs = 5_000
/** The longest time that a datagram is held back behind later ones, in ms. */
const reorderMsMax = 50

type Accept = (stream: ByteStream) => void

/** Matches the address of a simulated host: `/memory/<host>.<port>`. */
const addressForm = /^\/memory\/([a-z0-9-]+)\.([a-z0-9]+)$/

/** A simulated network between hosts. */
export class SimulatedNetwork {
  readonly #simulation: SimulatedWorld
  readonly #random: SeededRandom
  readonly #default: LinkQuality
  readonly #links = new Map<string, LinkQuality>()
  readonly #cut = new Set<string>()
  /** When links that hold everything back let it through, in ms of simulated time. */
  readonly #clogged = new Map<string, number>()
  readonly #listeners = new Map<
    string,
    { readonly host: SimulatedMachine; readonly accept: Accept }
  >()
  readonly #open = new Set<SimulatedConnection>()
  readonly #endpoints = new Map<string, DatagramEndpoint>()
  #connections = 0

  constructor(simulation: SimulatedWorld, link: LinkQuality) {
    this.#simulation = simulation
    this.#random = simulation.random('network')
    this.#default = link
  }

  /** The randomness of the network. */
  get random(): SeededRandom {
    return this.#random
  }

  /** Returns the properties of one direction of a link. */
  link(from: string, to: string): LinkQuality {
    return this.#links.get(`${from}>${to}`) ?? this.#default
  }

  /** Changes properties of one direction of a link. */
  setLink(from: string, to: string, quality: Partial<LinkQuality>): void {
    this.#links.set(`${from}>${to}`, { ...this.link(from, to), ...quality })
  }

  /** Cuts one direction of a link until you call `heal`. */
  cut(from: string, to: string): void {
    this.#cut.add(`${from}>${to}`)
    this.#simulation.trace.add(this.#simulation.nowMs, 'cut', from, to)
  }

  /** Restores one direction of a link. */
  heal(from: string, to: string): void {
    if (!this.#cut.delete(`${from}>${to}`)) return
    this.#simulation.trace.add(this.#simulation.nowMs, 'heal', from, to)
    for (const connection of [...this.#open]) connection.resume()
  }

  /** Cuts both directions between two hosts. */
  partition(a: string, b: string): void {
    this.cut(a, b)
    this.cut(b, a)
  }

  /** Holds back the datagrams in one direction of a link for a while, and then lets all of them through. */
  clog(from: string, to: string, ms: number): void {
    this.#clogged.set(`${from}>${to}`, this.#simulation.nowMs + ms)
    this.#simulation.trace.add(this.#simulation.nowMs, 'clog', from, to)
  }

  /** Restores all links. */
  healAll(): void {
    this.#clogged.clear()
    for (const link of [...this.#cut]) {
      const [from, to] = link.split('>') as [string, string]
      this.heal(from, to)
    }
  }

  /** Whether this direction of the link is cut. */
  isCut(from: string, to: string): boolean {
    return this.#cut.has(`${from}>${to}`)
  }

  /** Breaks one open connection, which the seed chooses. Returns false if there is none. */
  breakOne(): boolean {
    const open = [...this.#open]
    if (open.length === 0) return false
    this.#random.pick(open).break('reset by the network')
    return true
  }

  /** The number of open connections. */
  get connectionsOpen(): number {
    return this.#open.size
  }

  /** Returns the stream transport of a host. */
  streams(host: SimulatedMachine): StreamTransport {
    return {
      kind: 'stream',
      // The streams are those of the memory transport, with a simulated network between them.
      name: 'memory',
      handles: (address) => addressForm.test(splitPeer(address).address),
      dial: (address, options = {}) => this.#dial(host, address, options.signal),
      listen: async (address, accept) => {
        if (addressForm.exec(address)?.[1] !== host.name)
          throw new TransportError(
            'TRANSPORT_ADDRESS',
            `${address} is not an address of ${host.name}`,
          )
        if (this.#listeners.get(address)?.host.isUp === true)
          throw new TransportError('TRANSPORT_IN_USE', `${address} is in use`)
        const entry = { host, accept }
        this.#listeners.set(address, entry)
        const close = async () => {
          if (this.#listeners.get(address) === entry) this.#listeners.delete(address)
        }
        return { addresses: [address], close, [Symbol.asyncDispose]: close }
      },
    }
  }

  /**
   * Sends a datagram: calls `arrive` at the time of its arrival, once, twice or never. Returns how
   * many copies are on their way.
   */
  carry(from: string, to: string, arrive: () => void): number {
    const random = this.#random
    const { loss, duplication, reordering, delayMs, jitterMs } = this.link(from, to)
    let copies = random.chance(duplication) ? 2 : 1
    for (let copy = copies; copy > 0; copy -= 1) {
      if (this.isCut(from, to) || random.chance(loss)) {
        copies -= 1
        continue
      }
      const held = random.chance(reordering) ? random.between(1, reorderMsMax) : 0
      const ms = delayMs + (jitterMs > 0 ? random.exponential(jitterMs) : 0) + held
      const clogged = (this.#clogged.get(`${from}>${to}`) ?? 0) - this.#simulation.nowMs
      this.#simulation.schedule(Math.max(0, clogged) + ms, arrive)
    }
    return copies
  }

  /** Returns the datagram transport of a host. */
  datagrams(host: SimulatedMachine): DatagramTransport {
    return datagramTransportOn(host, {
      simulation: this.#simulation,
      network: this,
      endpoints: this.#endpoints,
    })
  }

  /** Breaks everything that a crashed host had open. */
  hostCrashed(host: SimulatedMachine): void {
    for (const [address, entry] of this.#listeners)
      if (entry.host === host) this.#listeners.delete(address)
    for (const [address, endpoint] of this.#endpoints)
      if (endpoint.host === host) this.#endpoints.delete(address)
    for (const connection of [...this.#open]) {
      if (connection.near.host === host || connection.far.host === host)
        connection.hostCrashed(host)
    }
  }

  /** Removes a connection that has ended. */
  forget(connection: SimulatedConnection): void {
    this.#open.delete(connection)
  }

  /**
   * Returns when a segment of `bytes` arrives if it leaves now; undefined while the link is cut.
   */
  transitMs(from: string, to: string, bytes: number): number | undefined {
    if (this.isCut(from, to)) return undefined
    const { delayMs, jitterMs, loss, bandwidth } = this.link(from, to)
    let ms = delayMs + (jitterMs > 0 ? this.#random.exponential(jitterMs) : 0) + bytes / bandwidth
    // Each loss costs a retransmission timeout that doubles, as TCP's does.
    for (
      let timeoutMs = 200;
      this.#random.chance(loss) && timeoutMs < streamTimeoutMs;
      timeoutMs *= 2
    )
      ms += timeoutMs
    return ms
  }

  #dial(
    host: SimulatedMachine,
    address: string,
    signal: AbortSignal | undefined,
  ): Promise<ByteStream> {
    const name = splitPeer(address).address
    const remote = addressForm.exec(name)?.[1]
    const { promise, resolve, reject } = Promise.withResolvers<ByteStream>()
    if (remote === undefined) {
      reject(new TransportError('TRANSPORT_ADDRESS', `${address} is no simulated address`))
      return promise
    }
    this.#connections += 1
    const local = `/memory/${host.name}.c${this.#connections}`
    const onAbort = () =>
      reject(
        new TransportError('TRANSPORT_ABORTED', 'the dial was aborted', { cause: signal?.reason }),
      )
    signal?.addEventListener('abort', onAbort, { once: true })
    if (signal?.aborted) onAbort()
    promise.catch(() => {}).finally(() => signal?.removeEventListener('abort', onAbort))
    const there = this.transitMs(host.name, remote, 60)
    const back = this.transitMs(remote, host.name, 60)
    if (there === undefined || back === undefined) {
      this.#simulation.schedule(dialTimeoutMs, () => {
        if (host.isUp)
          reject(
            new TransportError('TRANSPORT_TIMEOUT', `${address} does not answer`, {
              kind: 'recoverable',
            }),
          )
      })
      return promise
    }
    this.#simulation.schedule(there + back, () => {
      if (!host.isUp || signal?.aborted) return
      const entry = this.#listeners.get(name)
      if (entry === undefined || !entry.host.isUp) {
        reject(
          new TransportError('TRANSPORT_REFUSED', `there is no listener on ${address}`, {
            kind: 'recoverable',
          }),
        )
        return
      }
      const connection = new SimulatedConnection(
        this.#simulation,
        this,
        { host, address: local },
        { host: entry.host, address: name },
      )
      this.#open.add(connection)
      this.#simulation.trace.add(this.#simulation.nowMs, 'connect', local, name)
      entry.accept(connection.farStream)
      resolve(connection.nearStream)
    })
    return promise
  }
}
