// A local network in memory: what one socket sends to the group, all hear, the sender included.

import { systemRandom } from '@myelin/base/system'
import { AgentKeys, createPeerRecord, type MeshKey } from '@myelin/identity'
import type { Announcement, DiscoveryHost, MdnsNetwork, Sighting } from '@myelin/overlay'
import type { DatagramHandlers, DatagramSocket } from '@myelin/transport'

const groupPort = '/udp/5353'

export class Lan {
  readonly #handlers = new Map<DatagramSocket, DatagramHandlers>()
  readonly sent: Uint8Array[] = []
  isSilent = false

  network(host: string): MdnsNetwork {
    return { interfaces: () => [host], join: async () => this.#socket(host) }
  }

  /** As any program in the network could. */
  inject(bytes: Uint8Array, from = `/ip4/192.0.2.66${groupPort}`): void {
    for (const handlers of [...this.#handlers.values()]) handlers.message(bytes, from)
  }

  #socket(host: string): DatagramSocket {
    const socket: DatagramSocket = {
      kind: 'datagram',
      transport: 'lan',
      localAddress: `/ip4/${host}${groupPort}`,
      datagramBytesMax: 1200,
      attach: (handlers) => void this.#handlers.set(socket, handlers),
      send: (bytes) => {
        this.sent.push(bytes)
        if (!this.isSilent) this.inject(bytes, socket.localAddress)
        return true
      },
      close: async () => void this.#handlers.delete(socket),
    }
    return socket
  }
}

/** A host that writes down what it is told. */
export class Listener implements DiscoveryHost {
  readonly keys = AgentKeys.generate(systemRandom)
  readonly seenAgents: Sighting[] = []
  readonly goneAgents: string[] = []
  readonly states: (string | undefined)[] = []
  readonly #key: MeshKey
  readonly #addresses: readonly string[]

  constructor(key: MeshKey, addresses: readonly string[]) {
    this.#key = key
    this.#addresses = addresses
  }

  announcement(): Announcement {
    const { agent, staticKey } = this.keys
    const addresses = this.#addresses
    const record = createPeerRecord(this.keys, {
      sequence: 1,
      nowMs: 0,
      staticKey: staticKey.publicKey,
      addresses,
    })
    return { agent, addresses, record, mark: this.#key.markOf(agent) }
  }

  seen(sighting: Sighting): void {
    this.seenAgents.push(sighting)
  }

  gone(agent: string): void {
    this.goneAgents.push(agent)
  }

  state(problem: string | undefined): void {
    this.states.push(problem)
  }
}
