// Hosts of one process that reach each other over the kernel's TCP. All have addresses of this network namespace, and
// a routing rule sends their packets through the slow device instead of loopback.

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import { systemClock } from '@myelin/base/system'
import type { Link } from '@myelin/fixtures/transfers/links'
import type { Network } from '@myelin/fixtures/transfers/scene'
import { dialWithDeadline, type StreamTransport, TransportError, tcp } from '@myelin/transport'
import { dialOptions } from '../../../packages/config/src/dial-options.ts'
import { tcpSocketOptions } from '../../../packages/transport/src/tcp/net-listener.ts'
import { NetStream } from '../../../packages/transport/src/tcp/net-stream.ts'
import { endsOf } from '../../../packages/transport/src/tcp/tcp-socket.ts'
import { ip, PacketQueue, slowDevice } from '../lossy/bottleneck.ts'

/** Many processes run side by side, so they do not wake each millisecond. */
const stepMs = 10

/** Creates a network for each link. They last as long as the process. */
export function kernelNetworks(links: readonly Link[]): KernelNetwork[] {
  if (Object.keys(networkInterfaces()).length > 0)
    throw new Error('this needs a network namespace of its own; run npm run lab -- links')
  const networks = links.map((link, at) => new KernelNetwork(link, `10.8.${at}`))
  slowDevice((packet) => networks[packet.readUInt8(18)]?.queueOf(packet), stepMs)
  const settings = { 'slow/accept_local': 1, 'slow/rp_filter': 0, 'all/rp_filter': 0 }
  for (const [name, value] of Object.entries(settings))
    writeFileSync(`/proc/sys/net/ipv4/conf/${name}`, `${value}`)
  ip(
    'link set lo up',
    'address add 10.8.255.1/16 dev lo',
    ...networks.map(({ subnet }) => `route add ${subnet}.0/24 dev slow src ${subnet}.1 table 100`),
    'rule add pref 10 iif lo lookup 100',
    'rule add pref 20 lookup local',
    'rule del pref 0',
  )
  return networks
}

class KernelNetwork implements Network {
  readonly clock = systemClock
  readonly link: Link
  readonly subnet: string
  /** With headers, acknowledgements and the packets that the link has dropped. */
  bytes = 0
  hub: string | undefined
  readonly #queues = new Map<string, PacketQueue>()
  #stalledUntilMs = 0

  constructor(link: Link, subnet: string) {
    this.link = link
    this.subnet = subnet
  }

  stall(ms: number): void {
    this.#stalledUntilMs = performance.now() + ms
  }

  queueOf(packet: Buffer): PacketQueue | undefined {
    this.bytes += packet.length
    const ends = [15, 19].map((at) => `${this.subnet}.${packet[at]}`)
    if (this.hub !== undefined && !ends.includes(this.hub)) return undefined
    if (performance.now() < this.#stalledUntilMs) return undefined
    const { kbit, tripMs, queueMs, lossRate } = this.link
    const queue =
      this.#queues.get(ends.join()) ??
      new PacketQueue({ bytesPerMs: kbit / 8, delayMs: tripMs / 2, queueMs, lossRate })
    this.#queues.set(ends.join(), queue)
    return queue
  }

  /** The transport `tcp`, whose connections come from the address of this host. */
  transportOf(localAddress: string): StreamTransport {
    const dial: StreamTransport['dial'] = async (address, { signal } = {}) => {
      const [, , host, , port] = address.split('/')
      const socket = connect({ ...tcpSocketOptions, host, port: Number(port), localAddress })
      await once(socket, 'connect', { signal }).catch((cause: unknown) => {
        socket.destroy()
        throw new TransportError('TRANSPORT_REFUSED', `nothing answers at ${address}`, { cause })
      })
      return new NetStream(socket, { transport: 'tcp', canReset: true, ...endsOf(socket, '') })
    }
    // Without the limit of an agent's own transport, a dial to a host that drops packets takes two minutes.
    const limit = { clock: this.clock, timeoutMs: dialOptions({}).dialTimeoutMs }
    const unlimited = { ...tcp(), dial }
    return {
      ...unlimited,
      dial: (address, options) => dialWithDeadline(unlimited, address, { ...options, ...limit }),
    }
  }
}
