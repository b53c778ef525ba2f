// A simulated internet for holes: UDP between hosts whose address may change, over links that have a
// rate and a queue, and that delay, lose, duplicate and reorder.

import { TokenBucket } from '@myelin/base'
import { type LinkQuality, Simulation } from '@myelin/testkit'
import { type DatagramHandlers, type DatagramTransport, udpAddress } from '@myelin/transport'
import { Hole } from '../../../features/nat/src/hole.ts'
import { HolePorts } from '../../../features/nat/src/hole-ports.ts'
import { guessRate } from '../../../features/nat/src/limits.ts'
import { ipEndpointOf } from '../../../packages/connections/src/ip-endpoints.ts'
import type { SimulatedNat } from './simulated-nat.ts'

export interface Packet {
  readonly bytes: Uint8Array
  readonly from: string
  readonly to: string
}

/** A queue holds what the link carries in this time. */
const queueMs = 50

export class HoleWorld {
  readonly simulation: Simulation
  readonly sent: Packet[] = []
  /** Packets that have found a full queue. */
  overflowed = 0
  readonly #machines: Machine[] = []

  constructor(seed: number, link: Partial<LinkQuality> = {}) {
    this.simulation = new Simulation({ seed, link })
  }

  machine(host: string): Machine {
    const machine = new Machine(this, host)
    this.#machines.push(machine)
    return machine
  }

  /** Two machines with an open hole between them. */
  async pair() {
    const [east, west] = [this.machine('198.51.100.1'), this.machine('198.51.100.2')]
    const [near, far] = [await east.hole(true), await west.hole(false)]
    const to = udpAddress(west.host, (await west.ports.main(4)).number)
    for (let atMs = 0; atMs < 2_000; atMs += 100)
      this.simulation.schedule(atMs, () => near.path ?? near.probe(to))
    await this.simulation.complete(near.opened, 3_000, 'the hole')
    return { east, west, near, far }
  }

  deliver({ bytes, from, to }: Packet): void {
    const { host, port = 0 } = ipEndpointOf(to) ?? {}
    const machine = this.#machines.find((one) => one.host === host)
    const inner = machine?.nat === undefined ? port : machine.nat.inbound(port, from)
    if (inner !== undefined) machine?.sockets.get(inner)?.message(bytes.slice(), from)
  }
}

export class Machine {
  host: string
  readonly ports: HolePorts
  readonly sockets = new Map<number, DatagramHandlers>()
  readonly system
  readonly guesses = new TokenBucket(guessRate, 0)
  /** Addresses that its access rules deny. */
  denied = /^$/
  /** Larger packets that it sends are lost. */
  mtu = 1_200
  /** The router in front of it, whose address `host` then is. */
  nat: SimulatedNat | undefined
  readonly #world: HoleWorld
  #nextPort = 40_000
  #freeAtMs = 0

  constructor(world: HoleWorld, host: string) {
    this.host = host
    this.system = world.simulation.host(host)
    this.#world = world
    this.ports = new HolePorts(this.#transport(), () => [])
  }

  async hole(isInitiator: boolean): Promise<Hole> {
    const { clock, random } = this.system
    const [secret, port] = [new Uint8Array(32).fill(7), await this.ports.main(4)]
    const admits = (address: string) => !this.denied.test(address)
    return new Hole({ secret, isInitiator, port, clock, random, admits })
  }

  #transport(): DatagramTransport {
    const bind = async () => {
      const port = this.#nextPort++
      return {
        kind: 'datagram',
        transport: 'udp',
        datagramBytesMax: 1_200,
        localAddress: udpAddress('0.0.0.0', port),
        attach: (handlers: DatagramHandlers) => void this.sockets.set(port, handlers),
        send: (bytes: Uint8Array, to: string) =>
          this.#send({
            bytes,
            to,
            from: udpAddress(this.host, this.nat?.outbound(port, to) ?? port),
          }),
        close: async () => void this.sockets.delete(port),
      } as const
    }
    return { kind: 'datagram', name: 'udp', handles: () => true, bind }
  }

  #send(packet: Packet): boolean {
    const world = this.#world
    const { network, nowMs } = world.simulation
    const to = ipEndpointOf(packet.to)?.host ?? ''
    world.sent.push(packet)
    if (packet.bytes.length > this.mtu) return true
    if (this.#freeAtMs > nowMs + queueMs) {
      world.overflowed += 1
      return true
    }
    const { bandwidth } = network.link(this.host, to)
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + packet.bytes.length / bandwidth
    world.simulation.schedule(this.#freeAtMs - nowMs, () =>
      network.carry(this.host, to, () => world.deliver(packet)),
    )
    return true
  }
}
