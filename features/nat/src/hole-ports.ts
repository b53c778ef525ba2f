// The UDP ports from which holes are punched. If the agent listens for datagrams or QUIC, that port
// is used, so one open port of a firewall serves everything. The packets are told apart by their
// first byte, and find their receiver by an id:
//
//   14 · id(8) · encrypted datagram (spec/session-protocol.md §12)

import { latin1Decode } from '@myelin/base'
import { FabricError, type Family, ipEndpointOf, wildcards } from '@myelin/connections'
import { type DatagramSocket, type DatagramTransport, udpAddress } from '@myelin/transport'
import { packetBytesMax } from './limits.ts'

export const holeByte = 14
export const idBytes = 8

/** Takes the encrypted part of a packet, and the address of its sender. */
export type PacketHandler = (sealed: Uint8Array, from: string) => void

export class HolePort {
  readonly socket: DatagramSocket
  readonly #handlers = new Map<string, PacketHandler>()

  constructor(socket: DatagramSocket) {
    this.socket = socket
  }

  get number(): number {
    return ipEndpointOf(this.socket.localAddress)?.port ?? 0
  }

  /** Passes on the packets with this id, until disposed. An id belongs to the first that asks. */
  receive(id: Uint8Array, handler: PacketHandler): Disposable {
    const key = latin1Decode(id)
    if (!this.#handlers.has(key)) this.#handlers.set(key, handler)
    const dispose = () => this.#handlers.get(key) === handler && this.#handlers.delete(key)
    return { [Symbol.dispose]: () => void dispose() }
  }

  /** Returns false for a packet of another protocol. */
  take(packet: Uint8Array, from: string): boolean {
    if (packet[0] !== holeByte) return false
    const id = packet.subarray(1, 1 + idBytes)
    this.#handlers.get(latin1Decode(id))?.(packet.subarray(1 + idBytes), from)
    return true
  }

  [Symbol.dispose](): void {
    void this.socket.close()
  }
}

/** Opens the UDP ports from which an agent punches holes. */
export class HolePorts implements AsyncDisposable {
  /** The transport for the agent's datagrams, whose sockets then serve for holes too. */
  readonly shared: DatagramTransport
  readonly #transport: DatagramTransport
  readonly #listening: () => readonly string[]
  readonly #main = new Map<Family, Promise<HolePort>>()
  readonly #own = new Set<HolePort>()
  #isClosed = false

  /** `listening` returns the addresses on which the agent accepts sessions. */
  constructor(transport: DatagramTransport, listening: () => readonly string[]) {
    this.#transport = transport
    this.#listening = listening
    this.shared = {
      kind: 'datagram',
      name: transport.name,
      handles: (address) => transport.handles(address),
      bind: async (address) => this.#share(await transport.bind(address)),
    }
  }

  /** The agent's port, which is opened when it is first needed. */
  main(family: Family): Promise<HolePort> {
    const known = this.#main.get(family)
    if (known !== undefined) return known
    const opening = this.#openMain(family)
    this.#main.set(family, opening)
    opening.catch(() => this.#main.delete(family))
    return opening
  }

  /** A new port, which the caller closes. */
  spare(family: Family): Promise<HolePort> {
    return this.#open(udpAddress(wildcards[family], 0))
  }

  /** A new socket for another protocol, which the caller closes. */
  bare(family: Family): Promise<DatagramSocket> {
    return this.#transport.bind(udpAddress(wildcards[family], 0))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#own].map(({ socket }) => socket.close()))
  }

  /** Takes the number of a port on which the agent listens, with QUIC or with TCP, if it can. */
  async #openMain(family: Family): Promise<HolePort> {
    const isQuic = (address: string) => Number(address.includes('/quic-v1'))
    const listening = this.#listening().toSorted((a, b) => isQuic(b) - isQuic(a))
    const endpoints = listening.flatMap((address) => ipEndpointOf(address) ?? [])
    for (const number of new Set(endpoints.filter((p) => p.family === family).map((p) => p.port))) {
      const port = await this.#open(udpAddress(wildcards[family], number)).catch(() => {})
      if (port !== undefined) return port
    }
    return await this.spare(family)
  }

  async #open(address: string): Promise<HolePort> {
    const socket = await this.#transport.bind(address)
    if (this.#isClosed || socket.datagramBytesMax < packetBytesMax) {
      await socket.close()
      const hint = `set udp.datagramBytesMax to at least ${packetBytesMax}`
      const message = this.#isClosed ? 'the agent is closed' : `packets are too small; ${hint}`
      throw new FabricError('FABRIC_UNREACHABLE', message)
    }
    const port = new HolePort(socket)
    this.#own.add(port)
    socket.attach({
      message: (packet, from) => void port.take(packet, from),
      closed: () => void this.#own.delete(port),
    })
    return port
  }

  #share(socket: DatagramSocket): DatagramSocket {
    const { localAddress, transport, datagramBytesMax } = socket
    const { family = 4, host } = ipEndpointOf(localAddress) ?? {}
    const isUsable = host === wildcards[family] && datagramBytesMax >= packetBytesMax
    if (!isUsable || this.#main.has(family)) return socket
    const port = new HolePort(socket)
    this.#main.set(family, Promise.resolve(port))
    return {
      kind: 'datagram',
      localAddress,
      transport,
      datagramBytesMax,
      attach: ({ message, closed }) =>
        socket.attach({
          message: (packet, from) => {
            if (!port.take(packet, from)) message(packet, from)
          },
          closed: (error) => {
            this.#main.delete(family)
            closed(error)
          },
        }),
      send: (bytes, to) => socket.send(bytes, to),
      close: () => socket.close(),
    }
  }
}
