// One process of the mail bench: the sender or the recipient, of Myelin or of JetStream. It answers the calls of its
// parent, and ends with it.

import { createAgent } from '@myelin/node'
import { payloadsOf } from '../peers/payloads.ts'
import { jetStreamConsumer, jetStreamPublisher } from '../rivals/jetstream.ts'

export interface Place {
  /** The home of an agent. Without one, the party is a client of JetStream. */
  readonly home?: string
  /** A join token of the recipient, or the address of the server. */
  readonly door?: string
}

export type Calls = typeof calls

const payloads = payloadsOf(1024)
let send: (payload: Uint8Array) => Promise<unknown>
let handled = 0
let awaited = { count: 0, resolve: () => {} }

function handle(): void {
  handled += 1
  if (handled === awaited.count) awaited.resolve()
}

const calls = {
  /** Returns the door for the sender. */
  async receive({ home, door = '' }: Place): Promise<string> {
    if (home === undefined) {
      await jetStreamConsumer(door, handle)
      return door
    }
    const agent = await createAgent({ name: 'recipient', home, listen: ['/ip4/127.0.0.1/tcp/0'] })
    agent.handle('data', handle)
    return await agent.invite({ roles: ['member'] })
  },

  async connect({ home, door = '' }: Place): Promise<void> {
    if (home === undefined) {
      send = await jetStreamPublisher(door)
      return
    }
    const agent = await createAgent({ name: 'sender', home })
    const id = await agent.join(door, { roles: ['member'] })
    send = (payload) => agent.mail.send(id, 'data', payload, { receipt: 'stored' })
  },

  /** Returns how many mails were confirmed. */
  async send({ flying, turnMs }: { flying: number; turnMs: number }): Promise<number> {
    const untilMs = performance.now() + turnMs
    let count = 0
    const loop = async () => {
      do await send(payloads[count++ % payloads.length] as Uint8Array)
      while (performance.now() < untilMs)
    }
    await Promise.all(Array.from({ length: flying }, loop))
    return count
  },

  /** Resolves when so many mails have been handled since the start. */
  async handled(count: number): Promise<void> {
    if (handled >= count) return
    await new Promise<void>((resolve) => {
      awaited = { count, resolve }
    })
  },

  async processorUs(): Promise<number> {
    const { user, system } = process.cpuUsage()
    return user + system
  },
}

process.on('disconnect', () => process.exit(0))
process.on('message', async ({ name, argument }: { name: keyof Calls; argument: never }) => {
  process.send?.({ value: await calls[name](argument) })
})
