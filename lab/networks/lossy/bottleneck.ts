// Slow links with one queue for TCP and UDP, as a TUN device in this network namespace.

import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs'
import { loadNodeFfi } from '@myelin/base/system'

export const farHost = '10.8.0.2'

export interface QueueShape {
  readonly bytesPerMs: number
  /** One way. */
  readonly delayMs: number
  /** Packets that would wait longer are dropped. */
  readonly queueMs: number
  /** The share of packets that is dropped at random. */
  readonly lossRate?: number | undefined
}

export interface BottleneckOptions extends QueueShape {
  /** Packets to these ports pass the queue. Others are only delayed. */
  readonly ports: ReadonlySet<number>
}

/** TUNSETIFF, and IFF_TUN with IFF_NO_PI, from linux/if_tun.h. */
const [setInterface, plainTun] = [0x400454can, 0x1001] as const

/** One direction of a link. */
export class PacketQueue {
  readonly #shape: QueueShape
  readonly #packets: { readonly dueMs: number; readonly packet: Buffer }[] = []
  #freeMs = 0

  constructor(shape: QueueShape) {
    this.#shape = shape
  }

  add(packet: Buffer, nowMs: number): void {
    const { bytesPerMs, delayMs, queueMs, lossRate = 0 } = this.#shape
    if (this.#freeMs - nowMs >= queueMs || Math.random() < lossRate) return
    this.#freeMs = Math.max(this.#freeMs, nowMs) + packet.length / bytesPerMs
    this.#packets.push({ dueMs: this.#freeMs + delayMs, packet })
  }

  *arrived(nowMs: number): Generator<Buffer> {
    for (const all = this.#packets; all[0] !== undefined && all[0].dueMs <= nowMs; all.shift())
      yield all[0].packet
  }
}

/** A packet to `farHost` comes back as if from there: its addresses change places, which leaves its checksums valid. */
export function bottleneck({ ports, ...shape }: BottleneckOptions): Disposable {
  const limited = new PacketQueue(shape)
  const delayed = new PacketQueue({ ...shape, bytesPerMs: Number.POSITIVE_INFINITY })
  const device = slowDevice((packet) => {
    packet.set(Buffer.concat([packet.subarray(16, 20), packet.subarray(12, 16)]), 12)
    return ports.has(packet.readUInt16BE(22)) ? limited : delayed
  })
  ip('address add 10.8.0.1/24 dev slow')
  return device
}

/** Creates the device `slow`. Each packet of IPv4 comes back through its queue, and is dropped if it has none. */
export function slowDevice(
  queueOf: (packet: Buffer) => PacketQueue | undefined,
  stepMs = 1,
): Disposable {
  const fd = openTun('slow')
  ip('link set slow txqueuelen 10000 up')
  const queues = new Set<PacketQueue>()
  const timer = setInterval(() => {
    const nowMs = performance.now()
    for (let packet = nextPacket(fd); packet !== undefined; packet = nextPacket(fd)) {
      const queue = packet[0] === 0x45 ? queueOf(packet) : undefined
      if (queue === undefined) continue
      queues.add(queue)
      queue.add(packet, nowMs)
    }
    for (const queue of queues) for (const packet of queue.arrived(nowMs)) writeSync(fd, packet)
  }, stepMs)
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer)
      closeSync(fd)
    },
  }
}

export function ip(...commands: readonly string[]): void {
  execFileSync('ip', ['-batch', '-'], { input: `${commands.join('\n')}\n` })
}

export function openTun(name: string): number {
  const ioctl = { arguments: ['int32', 'uint64', 'buffer'], return: 'int32' } as const
  const libc = loadNodeFfi()?.dlopen(null, { ioctl })
  const fd = openSync('/dev/net/tun', constants.O_RDWR | constants.O_NONBLOCK)
  const request = Buffer.alloc(40)
  request.write(name)
  request.writeUInt16LE(plainTun, 16)
  if (libc?.functions.ioctl(fd, setInterface, request) !== 0)
    throw new Error('cannot create a TUN device; this needs a network namespace of its own')
  return fd
}

export function nextPacket(fd: number): Buffer | undefined {
  const memory = Buffer.allocUnsafe(1_500)
  try {
    return memory.subarray(0, readSync(fd, memory))
  } catch {
    // The device has no more.
    return undefined
  }
}
