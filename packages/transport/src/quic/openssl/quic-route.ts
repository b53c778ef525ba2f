// Where the packets of one connection go: the address of its peer, and the ids by which the port
// finds it. OpenSSL knows neither, so a peer may change its address (RFC 9000 §9). It is followed
// after it has answered a question at the new one, which nobody else can answer.

import { quicAmplificationMax, quicQuestionMs } from '../../limits.ts'
import { isSameSocketName, type SocketName } from '../../udp/socket-name.ts'
import type { OwnedPort } from '../../udp/udp-port.ts'
import type { AddressCookies } from './address-cookies.ts'
import type { BioMemory } from './bio-pair.ts'
import { type ConnectionFacts, factsOf } from './connection-facts.ts'
import type { OpensslCalls } from './openssl-calls.ts'
import { type ConnectionPlace, OpensslConnection } from './openssl-connection.ts'
import {
  destinationKeyAt,
  isLongHeader,
  type RouteKey,
  routeKeyAt,
  sourceOf,
} from './packet-header.ts'
import {
  encodeProbe,
  isProbeOf,
  markBytes,
  nonceBytes,
  type PortMessage,
  type Probe,
} from './port-messages.ts'
import type { TlsContexts } from './tls-contexts.ts'

/** The port of a route. */
export interface RoutePort {
  readonly openssl: OpensslCalls
  readonly memory: BioMemory
  readonly contexts: TlsContexts
  readonly udp: OwnedPort
  /** Nonces for new addresses, so that nothing has to be stored for them. */
  readonly questions: AddressCookies
  readonly idleTimeoutMs: number
  readonly keepAliveMs: number
  /** Packets with this id belong to the route. */
  own(key: RouteKey, route: QuicRoute): void
  /** The route has dialled, and a cookie for it will come with this id. */
  awaitCookie(key: RouteKey, route: QuicRoute): void
  opened(route: QuicRoute, facts: ConnectionFacts): void
  ended(route: QuicRoute, reason: string): void
  /** Whether a client may be at this address. */
  admits(peer: SocketName): boolean
  /** The peer was followed to another address. */
  moved(): void
}

export interface RouteStart {
  readonly peer: SocketName
  readonly isServer: boolean
  /** Whether the peer has proved its address, or this side has chosen it. */
  readonly isProven: boolean
  /** Ends the first packets of a client. */
  readonly mark?: Uint8Array
  /** The id that a client has invented for its first packets. */
  readonly firstKey?: RouteKey
}

/** A client's first message takes two packets. More are repetitions. */
const firstPacketsMax = 2

export class QuicRoute implements ConnectionPlace {
  readonly openssl: OpensslCalls
  readonly memory: BioMemory
  readonly connection: OpensslConnection
  readonly isServer: boolean
  readonly keys = new Set<RouteKey>()
  firstKey: RouteKey | undefined
  /** The last packet, which says goodbye if the connection is closed. */
  lastPacket: Uint8Array | undefined
  /** The first packets of a client, until the peer has answered them. */
  #firstPackets: Uint8Array[] = []
  readonly #port: RoutePort
  #mark: Uint8Array | undefined
  #peer: SocketName
  #peerId: Uint8Array | undefined
  #probeKey: Uint8Array | undefined
  #isProven: boolean
  #credit = 0
  #moves = 0
  #hasHeard = true
  #silentMs = 0
  #questionedMs = Number.NEGATIVE_INFINITY
  #keepAlive: NodeJS.Timeout | undefined

  constructor(port: RoutePort, { peer, isServer, isProven, mark, firstKey }: RouteStart) {
    this.openssl = port.openssl
    this.memory = port.memory
    this.isServer = isServer
    this.#port = port
    this.#peer = peer.slice()
    this.#isProven = isProven
    this.#mark = mark
    this.firstKey = firstKey
    this.connection = isServer
      ? OpensslConnection.accept(this, port.contexts)
      : OpensslConnection.dial(this, port.contexts, port.idleTimeoutMs)
  }

  get peer(): SocketName {
    return this.#peer
  }

  get isProven(): boolean {
    return this.#isProven
  }

  /** Takes a packet at this address in memory. Returns false if it was lost. */
  receive(packet: Uint8Array, address: bigint, from: SocketName): boolean {
    this.#hasHeard = true
    if (!this.#isProven) this.#credit += packet.length * quicAmplificationMax
    if (!this.connection.isOpen) this.#learnPeer(packet)
    else if (!isSameSocketName(from, this.#peer)) this.#question(from)
    return this.connection.receive(address, packet.length)
  }

  /** The peer has used an id that only it was told, so it receives what is sent to its address. */
  prove(): void {
    this.#isProven = true
  }

  transmit(count: number): void {
    const { memory, connection } = this
    const { ring } = memory
    const isHandshake = !connection.isOpen || connection.isClosing
    for (let slot = 0; slot < count; slot += 1) {
      let length = memory.lengthOf(slot)
      if (isHandshake) length = this.#prepare(slot, length)
      ring.address(slot, length, this.#peer)
    }
    this.#port.udp.sendTo(ring, this.#isProven ? count : this.#affordable(count), this.#peer)
  }

  opened(): void {
    const { openssl, connection, isServer } = this
    const { contexts } = this.#port
    const ownKey = contexts.certificate.publicKey
    this.#isProven = true
    this.#firstPackets = []
    const facts = factsOf(openssl, connection.handle, { ownKey, isServer })
    this.#probeKey = facts.probeKey
    if (facts.probeKey !== undefined) this.#checkSilence()
    this.#port.opened(this, facts)
  }

  closing(): void {
    this.#probe({ kind: 'goodbye', nonce: new Uint8Array(nonceBytes) }, this.#peer)
  }

  ended(reason: string): void {
    clearTimeout(this.#keepAlive)
    this.#port.ended(this, reason)
  }

  /** Sends the first packets again, with the cookie that the peer has given. */
  repeat(mark: Uint8Array): void {
    this.#mark = mark
    for (const packet of this.#firstPackets)
      this.#port.udp.send(Buffer.concat([packet, mark]), this.#peer)
  }

  /** A probe, from the peer or from someone who has recorded it. */
  probed(message: PortMessage & Probe & { readonly tag: Uint8Array }, from: SocketName): void {
    const key = this.#probeKey
    if (key === undefined || !isProbeOf(message, key, !this.isServer)) return
    this.#hasHeard = true
    if (message.kind === 'goodbye') {
      // What has arrived before it is read first.
      this.connection.turn()
      this.connection.end('closed by peer: 0')
    } else if (message.kind === 'question') {
      this.#probe({ kind: 'answer', nonce: message.nonce.slice() }, from)
      if (!isSameSocketName(from, this.#peer)) this.#question(from)
    } else if (
      !isSameSocketName(from, this.#peer) &&
      this.#port.questions.isValid(message.nonce, from, this.#purpose(key))
    ) {
      this.#follow(from)
    }
  }

  /** A client that has proved a denied address is only told there that its connection has ended. */
  #follow(to: SocketName): void {
    this.#peer = to.slice()
    this.#moves += 1
    this.#port.moved()
    if (this.isServer && !this.#port.admits(to)) this.connection.abort()
    else this.connection.soon()
  }

  #question(to: SocketName): void {
    const nowMs = performance.now()
    const key = this.#probeKey
    if (key === undefined || nowMs < this.#questionedMs + quicQuestionMs) return
    this.#questionedMs = nowMs
    this.#probe({ kind: 'question', nonce: this.#port.questions.of(to, this.#purpose(key)) }, to)
  }

  /** After a move, recorded answers for earlier addresses are worthless. */
  #purpose(key: Uint8Array): Uint8Array {
    return Buffer.concat([key, Buffer.from(`${this.#moves}`)])
  }

  #probe(probe: Probe, to: SocketName): void {
    const { isServer } = this
    if (this.#probeKey === undefined || this.#peerId === undefined) return
    const about = { id: this.#peerId, key: this.#probeKey, isServer }
    this.#port.udp.send(encodeProbe(probe, about), to)
  }

  #checkSilence(): void {
    const { keepAliveMs, idleTimeoutMs } = this.#port
    this.#silentMs = this.#hasHeard ? 0 : this.#silentMs + keepAliveMs
    this.#hasHeard = false
    if (this.#silentMs >= idleTimeoutMs) {
      this.connection.end('timed out')
      return
    }
    if (this.#silentMs > 0) this.#question(this.#peer)
    this.#keepAlive = setTimeout(() => this.#checkSilence(), keepAliveMs)
  }

  /** Learns the id that the peer chose, which only packets of the handshake contain. */
  #learnPeer(packet: Uint8Array): void {
    const id = sourceOf(packet)
    if (id !== undefined) this.#peerId = id.slice()
  }

  /** Returns the length to send. */
  #prepare(slot: number, length: number): number {
    const { ring } = this.memory
    const start = slot * ring.slotBytes
    const packet = ring.bytes.subarray(start, start + length)
    if (this.connection.isClosing) this.lastPacket = packet.slice()
    if (!isLongHeader(packet)) return length
    const id = sourceOf(packet)
    if (id !== undefined) this.#port.own(routeKeyAt(id, 0), this)
    if (this.isServer || this.#mark === undefined || this.#peerId !== undefined) return length
    if (this.firstKey === undefined) {
      this.firstKey = destinationKeyAt(ring.bytes, start)
      this.#port.awaitCookie(this.firstKey, this)
    }
    if (this.#firstPackets.length < firstPacketsMax) this.#firstPackets.push(packet.slice())
    ring.bytes.set(this.#mark, start + length)
    return length + markBytes
  }

  /** How many packets may go to an address that was not proved (RFC 9000 §8.1). */
  #affordable(count: number): number {
    for (let slot = 0; slot < count; slot += 1) {
      const bytes = this.memory.lengthOf(slot)
      if (bytes > this.#credit) return slot
      this.#credit -= bytes
    }
    return count
  }
}
