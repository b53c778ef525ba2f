// A broker in the place of the relay: a server that dies and comes back on the same files.

import { natsServer, redisServer, type Server } from '@myelin/fixtures/servers/servers'
import type { Mortal, OutageOptions } from './outage.ts'

export type EngineName = 'nats' | 'redis'

export const engineServers = { nats: natsServer, redis: redisServer }

export class Broker implements Mortal {
  readonly #server: Server

  private constructor(server: Server) {
    this.#server = server
  }

  static async start(name: EngineName): Promise<Broker> {
    return new Broker(await engineServers[name]())
  }

  get url(): string {
    return this.#server.url
  }

  async liveAndDie({ lifeMsMax = 6000, random = Math.random }: OutageOptions): Promise<void> {
    // Its clients look for it every few seconds.
    await wait(random() * lifeMsMax)
    await this.#server.kill()
    await wait(random() * 500)
    await this.#server.start()
  }

  begin(): void {}

  async end(): Promise<void> {
    await this.#server[Symbol.asyncDispose]()
  }
}

function wait(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
