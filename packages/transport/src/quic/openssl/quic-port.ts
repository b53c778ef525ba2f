// One UDP port with any number of QUIC connections, in both directions. Packets find their
// connection by its id and not by their address.

import { quicSocketBufferBytes } from '../../limits.ts'
import { PacketRing } from '../../udp/packet-ring.ts'
import { decodeSocketName, encodeSocketName, type SocketName } from '../../udp/socket-name.ts'
import { type OpenPort, type OwnedPort, openUdpPort, type PortOwner } from '../../udp/udp-port.ts'
import type { EngineAdmission, EngineSettings } from '../quic-engine.ts'
import { AddressCookies } from './address-cookies.ts'
import { BioMemory } from './bio-pair.ts'
import type { ConnectionFacts } from './connection-facts.ts'
import { DialCookies } from './dial-cookies.ts'
import type { OpensslCalls } from './openssl-calls.ts'
import {
  destinationKeyAt,
  isLongHeader,
  isQuicPacket,
  type RouteKey,
  routeKeyAt,
} from './packet-header.ts'
import { cookieOfMark, decodePortMessage, markBytes, portMessageByte } from './port-messages.ts'
import { type LimiterCounts, QuicLimiter } from './quic-limiter.ts'
import { QuicRoute, type RoutePort } from './quic-route.ts'
import { RouteTable } from './route-table.ts'
import type { TlsContexts } from './tls-contexts.ts'

const received = { slots: 32, slotBytes: 2_048 }
/** A shorter packet has no complete id. */
const packetBytesMin = 9

export interface PortEvents {
  /** The handshake of a connection that a peer has dialled is done. */
  accepted(route: QuicRoute, facts: ConnectionFacts): void
  readonly admission?: EngineAdmission
}

export interface QuicPortOptions {
  readonly openssl: OpensslCalls
  readonly contexts: TlsContexts
  readonly settings: EngineSettings
  readonly host: string
  readonly port: number
  readonly family: 4 | 6
  /** Binds the UDP port. The default is a socket of the system. */
  readonly openPort?: OpenPort | undefined
  /** Without them no connection is accepted. */
  readonly events?: PortEvents
}

interface Dialling {
  resolve(facts: ConnectionFacts): void
  reject(error: Error): void
}

/** What the port has refused, lost or done. */
export interface QuicPortCounts extends LimiterCounts {
  /** Packets that OpenSSL had no room for. */
  lost: number
  /** Peers that were followed to another address. */
  moves: number
}

export class QuicPort implements PortOwner, RoutePort {
  readonly counts: QuicPortCounts = {
    strangers: 0,
    cookies: 0,
    refused: 0,
    failed: 0,
    lost: 0,
    moves: 0,
  }
  readonly openssl: OpensslCalls
  readonly contexts: TlsContexts
  readonly memory: BioMemory
  readonly questions = new AddressCookies()
  readonly idleTimeoutMs: number
  readonly keepAliveMs: number
  readonly #events: PortEvents | undefined
  readonly #limiter: QuicLimiter
  readonly #cookies = new DialCookies()
  readonly #routes = new RouteTable()
  readonly #dialling = new Map<QuicRoute, Dialling>()
  readonly #awake = new Set<QuicRoute>()
  /** Resolves when the last connection has ended after the last user has left. */
  readonly #idle = Promise.withResolvers<void>()
  #users = 1
  #udp: OwnedPort | undefined
  #isRefusing = false

  private constructor({ openssl, contexts, settings, events }: QuicPortOptions) {
    this.openssl = openssl
    this.contexts = contexts
    this.#limiter = new QuicLimiter(settings, this.counts)
    this.idleTimeoutMs = settings.idleTimeoutMs
    this.keepAliveMs = settings.keepAliveMs
    this.#events = events
    this.memory = new BioMemory(openssl.ffi)
  }

  static async open(options: QuicPortOptions): Promise<QuicPort> {
    const { host, port, family, openssl, openPort = openUdpPort } = options
    const self = new QuicPort(options)
    const ring = new PacketRing(openssl.ffi, received)
    const bufferBytes = quicSocketBufferBytes
    self.#udp = await openPort({ host, port, family, bufferBytes, ring, owner: self })
    return self
  }

  get udp(): OwnedPort {
    return this.#udp as OwnedPort
  }

  /** Connections from their first packet on. */
  get connections(): number {
    return this.#routes.all().size
  }

  /** Opens a connection. It has to be ended by the caller if it is not wanted any more. */
  dial(host: string, port: number): { route: QuicRoute; facts: Promise<ConnectionFacts> } {
    const peer = encodeSocketName(host, port)
    const mark = this.#cookies.markFor(peer)
    const route = new QuicRoute(this, { peer, isServer: false, isProven: true, mark })
    const { promise: facts, resolve, reject } = Promise.withResolvers<ConnectionFacts>()
    facts.catch(() => {})
    this.#dialling.set(route, { resolve, reject })
    route.connection.turn()
    return { route, facts }
  }

  /** Adds a user of the port. */
  join(): QuicPort {
    this.#users += 1
    return this
  }

  /**
   * Removes a user. The last one ends all connections, and frees the port when their peers have
   * been told.
   */
  async leave(): Promise<void> {
    this.#users -= 1
    if (this.#users > 0) return
    this.refuseAll()
    for (const route of this.#routes.all()) route.connection.abort()
    if (!this.#routes.isEmpty) await this.#idle.promise
    await this.udp.close()
  }

  /** Accepts no more connections. */
  refuseAll(): void {
    this.#isRefusing = true
  }

  // ── Packets ────────────────────────────────────────────────────────────────────────────────────

  take(ring: PacketRing, slot: number): void {
    const length = ring.lengthOf(slot)
    const start = slot * ring.slotBytes
    const packet = ring.bytes.subarray(start, start + length)
    const from = ring.nameOf(slot)
    const first = packet[0] as number
    if (!isQuicPacket(first)) {
      if (first === portMessageByte) this.#hear(packet, from)
      else if (!this.udp.pass(packet, from)) this.counts.strangers += 1
      return
    }
    if (length < packetBytesMin) return
    const key = destinationKeyAt(ring.bytes, start)
    const route = this.#routes.find(key) ?? this.#welcome(packet, from, key)
    if (route === undefined) {
      if (!isLongHeader(packet))
        for (const foreign of this.#routes.foreignAt(from)) this.#give(foreign, packet, ring, slot)
      return
    }
    if (!route.isProven && key !== route.firstKey) route.prove()
    const isFirst = !route.connection.isOpen && isLongHeader(packet)
    const isMarked = isFirst && cookieOfMark(packet) !== undefined
    this.#give(route, isMarked ? packet.subarray(0, -markBytes) : packet, ring, slot)
  }

  /** The packet lies at the beginning of the slot. */
  #give(route: QuicRoute, packet: Uint8Array, ring: PacketRing, slot: number): void {
    if (!route.receive(packet, ring.dataAt(slot), ring.nameOf(slot))) this.counts.lost += 1
    this.#awake.add(route)
  }

  settle(): void {
    const awake = [...this.#awake]
    this.#awake.clear()
    for (const route of awake) route.connection.turn()
  }

  /** A packet without a connection. Returns the new one if it begins one. */
  #welcome(packet: Uint8Array, from: SocketName, key: RouteKey): QuicRoute | undefined {
    const farewell = this.#routes.takeFarewell(key)
    if (farewell !== undefined) {
      this.udp.send(farewell, from)
      return undefined
    }
    if (this.#events === undefined || this.#isRefusing) {
      this.counts.strangers += 1
      return undefined
    }
    const admitted = this.#limiter.judge(packet, from, {
      answer: (answer) => this.udp.send(answer, from),
      isAllowed: () => this.admits(from),
    })
    if (admitted === 'refused') this.#events.admission?.refused()
    if (admitted === undefined || admitted === 'refused') return undefined
    let route: QuicRoute
    try {
      route = new QuicRoute(this, { peer: from, isServer: true, firstKey: key, ...admitted })
    } catch {
      // OpenSSL has no memory left.
      this.counts.refused += 1
      return undefined
    }
    this.own(key, route)
    this.#limiter.enter(route)
    return route
  }

  #hear(packet: Uint8Array, from: SocketName): void {
    const message = decodePortMessage(packet)
    if (message === undefined) {
      this.counts.strangers += 1
      return
    }
    const key = routeKeyAt(message.id, 0)
    if (message.kind === 'cookie') this.#cookies.take(key, message.cookie, from)
    else this.#routes.find(key)?.probed(message, from)
  }

  // ── Connections ────────────────────────────────────────────────────────────────────────────────

  own(key: RouteKey, route: QuicRoute): void {
    this.#routes.add(key, route)
  }

  awaitCookie(key: RouteKey, route: QuicRoute): void {
    this.#cookies.await(key, route)
  }

  opened(route: QuicRoute, facts: ConnectionFacts): void {
    const dialling = this.#dialling.get(route)
    this.#dialling.delete(route)
    this.#finishHandshake(route)
    if (facts.probeKey === undefined) this.#routes.addForeign(route)
    if (dialling === undefined) this.#events?.accepted(route, facts)
    else dialling.resolve(facts)
  }

  ended(route: QuicRoute, reason: string): void {
    this.#finishHandshake(route)
    this.#awake.delete(route)
    this.#routes.remove(route)
    this.#dialling.get(route)?.reject(new Error(reason))
    this.#dialling.delete(route)
    if (this.#routes.isEmpty && this.#users === 0) this.#idle.resolve()
  }

  admits(peer: SocketName): boolean {
    const { host, port } = decodeSocketName(peer)
    return this.#events?.admission?.admits(host, port) !== false
  }

  moved(): void {
    this.counts.moves += 1
  }

  #finishHandshake(route: QuicRoute): void {
    this.#cookies.forget(route)
    this.#limiter.leave(route)
  }
}
