// UDP ports in memory, for QUIC by OpenSSL. All hosts share one range of ports.

import assert from 'node:assert/strict'
import type { MakeQuic } from '@myelin/fixtures/transports/quic-engines'
import { ownOpenssl } from '../src/quic/openssl/openssl-choice.ts'
import { opensslEngine } from '../src/quic/openssl/openssl-engine.ts'
import { quicOver } from '../src/quic/quic.ts'
import { decodeSocketName, encodeSocketName, type SocketName } from '../src/udp/socket-name.ts'
import type { OwnedPort, PortOptions } from '../src/udp/udp-port.ts'

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface Packet {
  readonly bytes: Uint8Array
  readonly from: Endpoint
  readonly to: Endpoint
}

export class MemoryUdp {
  /** Returns the packet as it arrives, or undefined if it is lost. */
  route: (packet: Packet) => Packet | undefined = (packet) => packet
  readonly #bound = new Map<number, PortOptions>()
  #nextPort = 40_000

  /** Makes transports whose ports lie in this network. */
  readonly quic: MakeQuic = (options) =>
    quicOver((settings) => {
      const own = ownOpenssl() ?? assert.fail('this Node.js has no QUIC')
      return opensslEngine(own, settings, async (port) => this.#bind(port))
    }, options)

  /** Hands a packet to its port in a later turn, without asking `route`. */
  deliver({ bytes, from, to }: Packet): void {
    setImmediate(() => {
      const { ring, owner } = this.#bound.get(to.port) ?? {}
      if (ring === undefined || owner === undefined) return
      ring.put(0, bytes, encodeSocketName(from.host, from.port))
      owner.take(ring, 0)
      owner.settle()
    })
  }

  #bind(options: PortOptions): OwnedPort {
    const port = options.port || this.#nextPort++
    if (this.#bound.has(port)) throw Object.assign(new Error('in use'), { code: 'EADDRINUSE' })
    this.#bound.set(port, options)
    const from = { host: options.family === 4 ? '127.0.0.1' : '::1', port }
    const isOpen = (): boolean => this.#bound.get(port) === options
    const send = (bytes: Uint8Array, to: SocketName): void => {
      const packet = isOpen() ? this.route({ bytes, from, to: decodeSocketName(to) }) : undefined
      if (packet !== undefined) this.deliver(packet)
    }
    return {
      port,
      send,
      sendTo: (ring, count, to) => {
        for (let slot = 0; slot < count; slot += 1) {
          const start = slot * ring.slotBytes
          send(ring.bytes.slice(start, start + ring.outgoingLengthOf(slot)), to)
        }
      },
      pass: () => false,
      close: async () => void (isOpen() && this.#bound.delete(port)),
    }
  }
}
