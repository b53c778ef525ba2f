// One process of the bench "agents": the sender or a receiver of one product. It does what its parent
// orders over the IPC channel, and ends with it.

import { median } from '../harness.ts'
import type { Client, Operation, Sender, Terms } from './client.ts'
import { Tally } from './tally.ts'
import {
  batchLength,
  isSamePayload,
  isStored,
  type Payloads,
  payloadsFor,
  type Traffic,
} from './traffic.ts'

export interface Turn {
  /** Messages since the process began. */
  readonly sent: number
  /** The median time of a call that waits for an answer. */
  readonly callUs: number
}

export type Orders = typeof orders

/** Reading the clock for each small message would be a part of the figure. */
const callsBetweenLooks = 32

let traffic: Traffic
let payloads: Payloads
let sender: Sender
let operation: Operation
let tally: Tally
let sent = 0

const orders = {
  async openSender(terms: Terms): Promise<readonly string[]> {
    sender = await (await prepare(terms)).openSender(terms)
    return sender.invitations
  },

  async openReceiver(terms: Terms, invitation: string): Promise<string> {
    const client = await prepare(terms)
    tally = new Tally(payloads)
    return await client.openReceiver(terms, invitation, (payload) => tally.take(payload))
  },

  async ready(receivers: readonly string[]): Promise<void> {
    operation = await sender.ready(receivers)
  },

  async run(durationMs: number): Promise<Turn> {
    const endMs = performance.now() + durationMs
    const timesUs: number[] = []
    if (traffic.call === 'request' || isStored(traffic))
      await Promise.all(Array.from({ length: traffic.inFlight ?? 1 }, () => ask(endMs, timesUs)))
    else await pour(endMs)
    return { sent, callUs: timesUs.length > 0 && !traffic.inFlight ? median(timesUs) : 0 }
  },

  requireAll: (count: number): Promise<void> => tally.requireAll(count),

  async processorUs(): Promise<number> {
    const { user, system } = process.cpuUsage()
    return user + system
  },
}

process.on('disconnect', () => process.exit())
process.on('message', (message) => {
  const [name, ...words] = message as [keyof Orders, ...unknown[]]
  const order = orders[name] as (...words: unknown[]) => Promise<unknown>
  order(...words).then(
    (value) => process.send?.({ value }),
    (error: Error) => process.send?.({ failure: error.message }),
  )
})

/** A process loads only its own product. */
async function prepare(terms: Terms): Promise<Client> {
  traffic = terms.traffic
  payloads = payloadsFor(traffic)
  const module = (await import(`./${terms.product}-client.ts`)) as { readonly client: Client }
  return module.client
}

async function pour(endMs: number): Promise<void> {
  const isBatch = traffic.call === 'sendMany'
  const isSmall = traffic.size === 'json' || traffic.size <= 1024
  const calls = isSmall && !isBatch ? callsBetweenLooks : 1
  while (performance.now() < endMs)
    for (let i = 0; i < calls; i += 1) {
      const waiting = operation(isBatch ? nextBatch() : next())
      if (waiting !== undefined) await waiting
    }
}

async function ask(endMs: number, timesUs: number[]): Promise<void> {
  let startMs = performance.now()
  while (startMs < endMs) {
    const payload = next()
    const answer = await operation(payload)
    if (traffic.call === 'request' && !isSamePayload(answer, payload))
      throw new Error('an answer is not the payload of its request')
    const nowMs = performance.now()
    timesUs.push((nowMs - startMs) * 1000)
    startMs = nowMs
  }
}

function next(): unknown {
  sent += 1
  return payloads(sent - 1)
}

function nextBatch(): unknown[] {
  const batch: unknown[] = []
  while (batch.length < batchLength) batch.push(next())
  return batch
}
