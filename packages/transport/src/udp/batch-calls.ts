// System calls that move many UDP packets at once: recvmmsg(2), sendmmsg(2), and sendmsg(2) with
// UDP_SEGMENT (udp(7)), where the kernel cuts one message into packets. node:dgram makes a call and
// several objects for each packet.

import { loadNodeFfi, type NodeFfi } from '@myelin/base/system'
import { nativeMemory } from './native-memory.ts'
import type { PacketRing } from './packet-ring.ts'
import { socketNameBytes } from './socket-name.ts'

const int = 'int32'
const address = 'pointer'
const definitions = {
  socket: { arguments: [int, int, int], return: int },
  bind: { arguments: [int, address, 'uint32'], return: int },
  close: { arguments: [int], return: int },
  setsockopt: { arguments: [int, int, int, address, 'uint32'], return: int },
  recvmmsg: { arguments: [int, address, 'uint32', int, address], return: int },
  sendmmsg: { arguments: [int, address, 'uint32', int], return: int },
  sendmsg: { arguments: [int, address, int], return: 'int64' },
} as const

type Libc = ReturnType<typeof bindLibc>

/** From the headers of Linux, where they are the same on the processors below. */
const dontWait = 0x40
const [solUdp, udpSegment] = [17, 103] as const
/** The kernel accepts 64 segments and 65,507 bytes (UDP_MAX_SEGMENTS). */
const [segmentsMax, runBytesMax] = [64, 65_507] as const
const littleEndian64 = ['x64', 'arm64', 'riscv64', 'loong64']

let loaded: BatchCalls | undefined | null = null

/** Returns undefined if this system or this Node.js has no such calls. */
export function batchCalls(): BatchCalls | undefined {
  if (loaded === null) loaded = load()
  return loaded
}

function load(): BatchCalls | undefined {
  if (process.platform !== 'linux' || !littleEndian64.includes(process.arch)) return undefined
  const ffi = loadNodeFfi()
  if (ffi === undefined) return undefined
  try {
    return new BatchCalls(ffi, bindLibc(ffi))
  } catch {
    return undefined
  }
}

function bindLibc(ffi: NodeFfi) {
  const { functions, lib } = ffi.dlopen(null, definitions)
  // Functions are valid as long as their library is referenced.
  return { ...functions, library: lib }
}

export class BatchCalls {
  readonly ffi: NodeFfi
  readonly libc: Libc
  /** One msghdr with its control message: length(8) · level(4) · type(4) · segment size(2). */
  readonly #message
  readonly #control
  /** False when the network card or the kernel has refused segments. */
  #canSegment = true

  constructor(ffi: NodeFfi, libc: Libc) {
    this.ffi = ffi
    this.libc = libc
    this.#message = nativeMemory(ffi, 64)
    this.#control = nativeMemory(ffi, 32)
    this.#control.view.setBigUint64(0, 18n, true)
    this.#control.view.setInt32(8, solUdp, true)
    this.#control.view.setInt32(12, udpSegment, true)
  }

  /** Returns how many packets the socket had, at most one for each slot. */
  receive(fd: number, ring: PacketRing): number {
    ring.forReceiving()
    return Math.max(0, this.libc.recvmmsg(fd, ring.headerAt(0), ring.slots, dontWait, 0n))
  }

  /** Sends the first `count` packets, which all go to one address. Returns how many were sent. */
  sendTo(fd: number, ring: PacketRing, count: number): number {
    let sent = 0
    while (sent < count) {
      const end = this.#canSegment ? endOfRun(ring, sent, count) : count
      const isRun = this.#canSegment && end - sent > 1
      if (!isRun || !this.#sendRun(fd, ring, sent, end)) {
        const single = this.send(fd, ring, sent, end)
        // All packets went out one by one, so the socket was not full.
        if (isRun && single === end - sent) this.#canSegment = false
        if (single < end - sent) return sent + single
      }
      sent = end
    }
    return sent
  }

  /** Sends the packets from `first` to `end`, each to its own address. */
  send(fd: number, ring: PacketRing, first: number, end: number): number {
    let sent = first
    while (sent < end) {
      const accepted = this.libc.sendmmsg(fd, ring.headerAt(sent), end - sent, dontWait)
      if (accepted <= 0) break
      sent += accepted
    }
    return sent - first
  }

  #sendRun(fd: number, ring: PacketRing, first: number, end: number): boolean {
    const { view } = this.#message
    view.setBigUint64(0, ring.nameAt(first), true)
    view.setUint32(8, socketNameBytes(ring.nameOf(first)), true)
    view.setBigUint64(16, ring.iovecAt(first), true)
    view.setBigUint64(24, BigInt(end - first), true)
    view.setBigUint64(32, this.#control.address, true)
    view.setBigUint64(40, 24n, true)
    this.#control.view.setUint16(16, ring.outgoingLengthOf(first), true)
    return this.libc.sendmsg(fd, this.#message.address, dontWait) > 0n
  }
}

/** Segments have one size, and only the last of them may be shorter. None may be empty. */
function endOfRun(ring: PacketRing, first: number, count: number): number {
  const size = ring.outgoingLengthOf(first)
  const most = Math.min(segmentsMax, Math.floor(runBytesMax / size))
  let end = first + 1
  while (end < count && end - first < most) {
    const next = ring.outgoingLengthOf(end)
    if (next > size || next === 0) break
    end += 1
    if (next < size) break
  }
  return end
}
