// A TCP line with somebody on it: everything can be read, changed, cut, and said again.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

export type Direction = 'toListener' | 'toDialler'

export interface Line extends AsyncDisposable {
  /** Where to dial in place of the target: `/ip4/127.0.0.1/tcp/…`. */
  readonly address: string
  /** All that went over it, by connection. */
  readonly connections: readonly Readonly<Record<Direction, Buffer>>[]
  /** What goes on in place of a chunk. `connection` counts from 0, `offset` is where the chunk begins. */
  alter: (chunk: Buffer, direction: Direction, at: { connection: number; offset: number }) => Buffer
  /** Says something to one end of the latest connection. */
  inject(direction: Direction, bytes: Uint8Array): void
  /** Opens a connection of its own to the target, says `bytes` and resolves to the answer when it is over. */
  say(bytes: Uint8Array): Promise<Buffer>
}

/** `target`: the port of a listener on this machine. */
export async function lineTo(target: number): Promise<Line> {
  const connections: Record<Direction, Buffer>[] = []
  const sockets = new Set<Socket>()
  const latest: Partial<Record<Direction, Socket>> = {}
  const dial = () => {
    const socket = connect({ port: target, host: '127.0.0.1', noDelay: true })
    sockets.add(socket)
    return socket.on('error', () => {})
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = dial()
    sockets.add(near)
    near.on('error', () => {})
    const seen = { toListener: Buffer.alloc(0), toDialler: Buffer.alloc(0) }
    const connection = connections.push(seen) - 1
    latest.toListener = far
    latest.toDialler = near
    pass(near, far, 'toListener')
    pass(far, near, 'toDialler')

    function pass(from: Socket, to: Socket, direction: Direction): void {
      from.on('data', (chunk: Buffer) => {
        const offset = seen[direction].length
        seen[direction] = Buffer.concat([seen[direction], chunk])
        to.write(line.alter(chunk, direction, { connection, offset }))
      })
      from.on('end', () => to.end())
      from.on('close', () => to.destroy())
    }
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const line: Line = {
    address: `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`,
    connections,
    alter: (chunk) => chunk,
    inject: (direction, bytes) => void latest[direction]?.write(bytes),
    say: async (bytes) => {
      const socket = dial()
      const answer: Buffer[] = []
      socket.on('data', (chunk: Buffer) => answer.push(chunk))
      socket.end(bytes)
      await once(socket, 'close')
      return Buffer.concat(answer)
    },
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
  return line
}

/** The port in an address such as `/ip4/127.0.0.1/tcp/4001/…`. */
export function portOf(address: string): number {
  return Number(address.split('/')[4])
}
