// Three servers of NATS with a load balancer in front, and with routes that can be cut.

import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { Cell } from './cell.ts'
import { ServerProcess } from './server-process.ts'

const members = [0, 1, 2]
export const balancerPort = 4220
export const clientPorts: readonly number[] = members.map((n) => 4222 + n)

export class NatsCluster {
  readonly servers: ServerProcess[] = []
  /** The server that gets all new connections of the balancer. Otherwise they take turns, dead or alive. */
  #pinned: number | undefined = 0
  #turn = 0
  #isolated: number | undefined
  readonly #clients = new Set<Socket>()
  readonly #routes = new Set<Socket>()

  async start(cell: Cell, settings: string, isAdvertised: boolean): Promise<void> {
    const next = (): number => clientPorts[this.#pinned ?? this.#turn++ % members.length] as number
    await forward(balancerPort, next, this.#clients, () => true)
    for (const n of members) {
      const routes: string[] = []
      for (const to of members.filter((other) => other !== n)) {
        const port = 7000 + 10 * n + to
        await forward(
          port,
          () => 6222 + to,
          this.#routes,
          () => this.#isolated !== n && this.#isolated !== to,
        )
        routes.push(`"nats://127.0.0.1:${port}"`)
      }
      const own = new Cell(cell.trouble, join(cell.folder, `n${n}`))
      mkdirSync(own.folder)
      const [file, port] = [join(own.folder, 'nats.conf'), clientPorts[n] as number]
      // Nothing listens at the route that it advertises, so the servers use only those above.
      const words = (data: string): string[] => {
        writeFileSync(
          file,
          `server_name: n${n}, listen: "127.0.0.1:${port}", jetstream { store_dir: "${data}" }
          cluster { name: c, listen: "127.0.0.1:${6222 + n}", advertise: "127.0.0.1:${6300 + n}"
            no_advertise: ${!isAdvertised}, routes: [${routes}] }
          ${settings}\n`,
        )
        return ['-c', file]
      }
      this.servers.push(await ServerProcess.start(own, { program: 'nats-server', port, words }))
    }
  }

  /** Moves the clients of the balancer to one server, or with undefined lets the servers take turns. */
  pin(n: number | undefined): void {
    if (n !== undefined && n !== this.#pinned) for (const socket of this.#clients) socket.destroy()
    this.#pinned = n
  }

  /** Drops all that a server exchanges with the others. Its clients still reach it. */
  isolate(n: number): void {
    this.#isolated = n
  }

  heal(): void {
    this.#isolated = undefined
    for (const socket of this.#routes) socket.destroy()
  }
}

async function forward(
  port: number,
  target: () => number,
  sockets: Set<Socket>,
  passes: () => boolean,
): Promise<void> {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target(), host: '127.0.0.1', noDelay: true })
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from.on('error', () => {}))
      from.on('data', (chunk) => passes() && to.write(chunk))
      from.on('close', () => sockets.delete(from) && to.destroy())
    }
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
}
