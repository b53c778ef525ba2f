// One bound UDP port, whose owner gets every packet and tells protocols apart by their first bytes.
// node:dgram owns the socket in the event loop. Where the system has calls for many packets
// (batch-calls.ts), its first event empties the socket through them; elsewhere each packet is an
// event.

import { createSocket, type Socket } from 'node:dgram'
import { type BatchCalls, batchCalls } from './batch-calls.ts'
import { bindDescriptor } from './descriptor.ts'
import { GuestSocket, type Host, offerPort } from './guest-socket.ts'
import type { PacketRing } from './packet-ring.ts'
import { decodeSocketName, encodeSocketName, type SocketName } from './socket-name.ts'
import type { UdpHandle } from './udp-socket.ts'

/** The owner of a port. */
export interface PortOwner {
  /** A packet lies in a slot of the ring until this returns. */
  take(ring: PacketRing, slot: number): void
  /** Some packets were taken, and more may wait in the socket. */
  settle(): void
}

export interface PortOptions {
  readonly host: string
  readonly port: number
  readonly family: 4 | 6
  readonly bufferBytes: number
  /** Receives packets. The ring has to be the same for all calls of `take`. */
  readonly ring: PacketRing
  readonly owner: PortOwner
  /** Undefined for the calls of this system, null for node:dgram. */
  readonly calls?: BatchCalls | null
}

/** What the owner of a port uses of it. */
export type OwnedPort = Pick<UdpPort, 'port' | 'send' | 'sendTo' | 'pass' | 'close'>

/** Binds a port, as `openUdpPort` does. */
export type OpenPort = (options: PortOptions) => Promise<OwnedPort>

/** Batches of packets that are taken before other sockets get their turn. */
const batchesMax = 16

/** Binds a port. Rejects with the error of the system. */
export async function openUdpPort(options: PortOptions): Promise<UdpPort> {
  const { family, host, port, bufferBytes } = options
  const calls = options.calls === undefined ? batchCalls() : (options.calls ?? undefined)
  const fd = calls === undefined ? undefined : bindDescriptor(calls, options)
  const socket = createSocket({
    type: family === 4 ? 'udp4' : 'udp6',
    ipv6Only: family === 6,
    // Addresses are never names, so the system has the packet when `send` returns.
    lookup: (name, _options, callback) => callback(null, name, family),
  })
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('error', reject)
      // If the descriptor could not be bound, this attempt reports the reason.
      socket.bind(fd === undefined ? { address: host, port, exclusive: true } : { fd }, () => {
        socket.off('error', reject)
        resolve()
      })
    })
    socket.setRecvBufferSize(bufferBytes)
    socket.setSendBufferSize(bufferBytes)
  } catch (error) {
    socket.close()
    throw error
  }
  return new UdpPort(socket, fd === undefined ? undefined : calls, fd ?? -1, options)
}

export class UdpPort implements Host {
  readonly host: string
  readonly port: number
  readonly #socket: Socket
  readonly #calls: BatchCalls | undefined
  readonly #fd: number
  readonly #ring: PacketRing
  readonly #owner: PortOwner
  readonly #withdraw: () => void
  #guest: GuestSocket | undefined
  #isClosed = false
  /** Packets that the system did not accept. */
  dropped = 0

  constructor(
    socket: Socket,
    calls: BatchCalls | undefined,
    fd: number,
    { ring, owner }: PortOptions,
  ) {
    const { address, port } = socket.address()
    this.host = address
    this.port = port
    this.#socket = socket
    this.#calls = calls
    this.#fd = fd
    this.#ring = ring
    this.#owner = owner
    this.#withdraw = offerPort(address, port, this)
    socket.on('message', (packet, from) => {
      ring.put(0, packet, encodeSocketName(from.address, from.port))
      owner.take(ring, 0)
      if (calls !== undefined) this.#empty(calls)
      owner.settle()
    })
    // Errors of the network concern single packets, which may be lost anyway.
    socket.on('error', () => {
      this.dropped += 1
    })
  }

  /** Whether packets move in batches. */
  get isBatched(): boolean {
    return this.#calls !== undefined
  }

  /** Sends the first `count` packets of a ring, which all go to one address. */
  sendTo(ring: PacketRing, count: number, to: SocketName): void {
    if (this.#isClosed) return
    if (this.#calls !== undefined) {
      this.dropped += count - this.#calls.sendTo(this.#fd, ring, count)
      return
    }
    for (let slot = 0; slot < count; slot += 1) {
      const start = slot * ring.slotBytes
      this.send(ring.bytes.slice(start, start + ring.outgoingLengthOf(slot)), to)
    }
  }

  /** Sends one packet, whose memory belongs to the port from then on. */
  send(packet: Uint8Array, to: SocketName): void {
    if (this.#isClosed) return
    const { host, port } = decodeSocketName(to)
    this.#socket.send(packet, port, host, (error) => {
      if (error !== null) this.dropped += 1
    })
  }

  /** Passes a packet of another protocol to the guest. Returns false if there is none. */
  pass(packet: Uint8Array, from: SocketName): boolean {
    if (this.#guest === undefined) return false
    const { host: address, port } = decodeSocketName(from)
    this.#guest.emit('message', Buffer.from(packet), { address, port })
    return true
  }

  admit(): UdpHandle | undefined {
    if (this.#guest !== undefined || this.#isClosed) return undefined
    this.#guest = new GuestSocket(this.#socket, () => {
      this.#guest = undefined
      if (this.#isClosed) this.#socket.close()
    })
    return this.#guest
  }

  /** Frees the port, unless a guest still uses it. */
  close(): Promise<void> {
    if (this.#isClosed) return Promise.resolve()
    this.#isClosed = true
    this.#withdraw()
    if (this.#guest !== undefined) return Promise.resolve()
    return new Promise((resolve) => this.#socket.close(() => resolve()))
  }

  #empty(calls: BatchCalls): void {
    // A closed port may still belong to its guest.
    const isOpen = () => !this.#isClosed || this.#guest !== undefined
    for (let batch = 0; batch < batchesMax && isOpen(); batch += 1) {
      const count = calls.receive(this.#fd, this.#ring)
      for (let slot = 0; slot < count; slot += 1) this.#owner.take(this.#ring, slot)
      if (count < this.#ring.slots) return
      this.#owner.settle()
    }
  }
}
