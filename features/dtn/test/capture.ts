// What two sides said to each other, as a capture that Wireshark reads: bare IPv4 packets without checksums.

import { writeFileSync } from 'node:fs'
import { ByteWriter } from '@myelin/base'

const port = 4556
const protocols = { tcp: 6, udp: 17 } as const
/** LINKTYPE_RAW. */
const linkType = 101
const segmentBytesMax = 1400

export class Capture {
  readonly #packets: Uint8Array[] = []
  readonly #sequence = [1, 1]

  /** Bytes of a TCP connection; side 0 has opened it. */
  tcp(side: 0 | 1, bytes: Uint8Array): void {
    for (let start = 0; start < bytes.length; start += segmentBytesMax) {
      const data = bytes.subarray(start, start + segmentBytesMax)
      const ports = side === 0 ? [40_000, port] : [port, 40_000]
      const head = new ByteWriter(20)
      for (const one of ports) head.u16(one)
      head.u32(this.#sequence[side] ?? 0).u32(this.#sequence[1 - side] ?? 0)
      // Five words of header; ACK and PSH.
      head.u8(0x50).u8(0x18).u16(0xffff).u32(0)
      this.#sequence[side] = (this.#sequence[side] ?? 0) + data.length
      this.#packet(side, protocols.tcp, head.put(data).finish())
    }
  }

  udp(bytes: Uint8Array): void {
    const head = new ByteWriter(8).u16(40_000).u16(port)
    head.u16(8 + bytes.length).u16(0)
    this.#packet(0, protocols.udp, head.put(bytes).finish())
  }

  write(path: string): void {
    const file = new ByteWriter(4096)
    file.u32(0xa1b2_c3d4).u16(2).u16(4).u32(0).u32(0).u32(262_144).u32(linkType)
    for (const [i, packet] of this.#packets.entries()) {
      file.u32(1_800_000_000).u32(i).u32(packet.length).u32(packet.length).put(packet)
    }
    writeFileSync(path, file.finish())
  }

  #packet(side: 0 | 1, protocol: number, payload: Uint8Array): void {
    const packet = new ByteWriter(20 + payload.length)
    packet
      .u8(0x45)
      .u8(0)
      .u16(20 + payload.length)
      .u32(0)
      .u8(64)
      .u8(protocol)
      .u16(0)
    packet.u32(0x7f00_0001 + side).u32(0x7f00_0002 - side)
    this.#packets.push(packet.put(payload).finish())
  }
}
