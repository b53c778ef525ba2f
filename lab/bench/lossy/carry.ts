// One direction of a link between two TUN devices. It looks for packets once a millisecond.

import { writeSync } from 'node:fs'
import { nextPacket } from '../../networks/lossy/bottleneck.ts'

export interface LinkQuality {
  readonly bytesPerMs: number
  /** One way. */
  readonly delayMs: number
  /** Packets that would wait longer are dropped. */
  readonly queueMs: number
  readonly loss: number
}

export function carry(from: number, to: number, link: LinkQuality): void {
  const way: { readonly dueMs: number; readonly packet: Buffer }[] = []
  let freeMs = 0
  setInterval(() => {
    const nowMs = performance.now()
    for (let packet = nextPacket(from); packet !== undefined; packet = nextPacket(from)) {
      if (Math.random() < link.loss || freeMs - nowMs >= link.queueMs) continue
      freeMs = Math.max(freeMs, nowMs) + packet.length / link.bytesPerMs
      way.push({ dueMs: freeMs + link.delayMs, packet })
    }
    for (; way[0] !== undefined && way[0].dueMs <= nowMs; way.shift()) writeSync(to, way[0].packet)
  }, 1)
}
