// A way to a server with 256 kbit/s and a round trip of 300 ms. Unlike with wire.ts, all connections
// share the rate, packet by packet. Its buffers have no limit, so a sender cannot see its progress.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

const [packetBytes, packetMs, delayMs] = [1280, 40, 150]

export interface NarrowLink extends Disposable {
  readonly url: string
  /** What it has been given, in both directions. */
  bytes(): number
  /** Nothing passes for 10 s, after this delay. */
  stallAfter(delayMs: number): void
}

export async function narrowLink(serverUrl: string): Promise<NarrowLink> {
  const url = new URL(serverUrl)
  const port = Number(url.port)
  const sockets: Socket[] = []
  const ways = [new Map<Socket, Buffer>(), new Map<Socket, Buffer>()] as const
  const carry = (from: Socket, to: Socket, way: Map<Socket, Buffer>): void => {
    sockets.push(from.on('error', () => {}).on('close', () => to.destroy()))
    from.on('data', (chunk: Buffer) =>
      way.set(to, Buffer.concat([way.get(to) ?? Buffer.of(), chunk])),
    )
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true })
    carry(near, far, ways[0])
    carry(far, near, ways[1])
  }).listen(0, '127.0.0.1')
  let stallMs = Number.POSITIVE_INFINITY
  const ticking = setInterval(() => {
    const sinceMs = performance.now() - stallMs
    if (sinceMs < 0 || sinceMs > 10_000) ways.forEach(sendPacket)
  }, packetMs)
  await once(server, 'listening')
  url.port = `${(server.address() as AddressInfo).port}`
  return {
    url: url.href,
    bytes: () => sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0),
    stallAfter: (ms) => {
      stallMs = performance.now() + ms
    },
    [Symbol.dispose]: () => {
      clearInterval(ticking)
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}

/** The connections take turns. */
function sendPacket(way: Map<Socket, Buffer>): void {
  const [next] = way
  if (next === undefined) return
  const [to, bytes] = next
  way.delete(to)
  if (bytes.length > packetBytes && !to.destroyed) way.set(to, bytes.subarray(packetBytes))
  setTimeout(() => to.write(bytes.subarray(0, packetBytes)), delayMs)
}
