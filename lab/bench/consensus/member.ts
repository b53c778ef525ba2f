// One member of a cluster of the bench "consensus": an agent in a process of its own, with its log on the disk and the
// door of `myelin up`. It reads a command per line and answers with JSON.

import { createInterface } from 'node:readline'
import { createAgent, keepHeapRoomy, serveHome } from '@myelin/node'
import { median } from '../harness.ts'
import { decided } from './decided.ts'

const [name = '', home = ''] = process.argv.slice(2)
keepHeapRoomy()
const agent = await createAgent({ name, home, listen: ['/ip4/127.0.0.1/tcp/0'] })
const control = await serveHome(agent, { home })
/** For calls that one agent answers alone. */
let stored: Uint8Array = new Uint8Array()
agent.handle<Uint8Array>('data', ({ payload }) => {
  stored = payload
  return stored.subarray(0, 1)
})

/** Does `count` things, `outstanding` at a time, and returns how many there were in a second. */
async function rate(
  outstanding: number,
  count: number,
  act: (i: number) => Promise<unknown>,
): Promise<number> {
  let left = count
  const startMs = performance.now()
  const work = async () => {
    while (left > 0) {
      left -= 1
      await decided(() => act(left))
    }
  }
  await Promise.all(Array.from({ length: outstanding }, work))
  return (count / (performance.now() - startMs)) * 1000
}

/** The median of how long one call takes, in ms. */
async function latency(count: number, act: () => Promise<unknown>): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < count; i += 1) {
    const startMs = performance.now()
    await act()
    times.push(performance.now() - startMs)
  }
  return median(times)
}

const commands: Readonly<Record<string, (...words: string[]) => unknown>> = {
  id: () => agent.id,
  pid: () => process.pid,
  invite: () => agent.invite({ roles: ['member'] }),
  join: (token) => agent.join(token ?? '', { roles: ['member'] }),
  start: (tolerates, ...members) =>
    agent.cluster.start(members as (typeof agent.id)[], {
      tolerates: tolerates === 'lies' ? 'lies' : 'crashes',
    }),
  leader: async () => (await agent.cluster.status()).leader ?? '',
  put: (outstanding, count, bytes = '64') => {
    const value = new Uint8Array(Number(bytes))
    const put = (i: number) => agent.cluster.put(`key-${i % 100}`, value)
    return rate(Number(outstanding), Number(count), put)
  },
  /** With PBFT, a read is an operation without content, and without a result. */
  read: (outstanding, count) =>
    rate(Number(outstanding), Number(count), () => agent.cluster.get('none')),
  /** Takes one lock again and again until a time of the wall clock, and counts its turns. */
  turns: async (untilMs) => {
    for (let turns = 0; ; turns += 1) {
      await using _lock = await agent.cluster.lock('turns')
      if (Date.now() >= Number(untilMs)) return turns
    }
  },
  'put-latency': (count) =>
    latency(Number(count), () => agent.cluster.put('key', new Uint8Array(64))),
  'call-latency': (count, to) =>
    latency(Number(count), () => agent.request(to ?? '', 'data', new Uint8Array(64))),
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command = '', ...words] = line.split(' ')
  console.log(JSON.stringify((await commands[command]?.(...words)) ?? null))
}
await control[Symbol.asyncDispose]()
await agent.close({ drainMs: 0 })
