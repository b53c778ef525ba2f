// One member of a cluster of the bench "cluster-size". It reads a command per line and answers with JSON.

import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAgent } from '@myelin/node'
import { median } from '../harness.ts'
import { decided } from './decided.ts'

const [name = '', home = ''] = process.argv.slice(2)
const startMs = threadMs()
const agent = await createAgent({ name, home, listen: ['/ip4/127.0.0.1/tcp/0'] })
const { cluster } = agent
const value = new Uint8Array(32)
const outstanding = 1000
let report = async (): Promise<number[]> => []

/** Groups of 100 keys, which come in no order. */
function prefixOf(group: number): string {
  return `job/${(Math.imul(group, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')}/`
}

/** The processor time of the event loop. Other work on the machine adds little to it. */
function threadMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

async function costOf(act: () => Promise<unknown>): Promise<number> {
  const beforeMs = threadMs()
  await act()
  return threadMs() - beforeMs
}

async function timeOf(act: () => Promise<unknown>): Promise<number> {
  const beforeMs = performance.now()
  await act()
  return performance.now() - beforeMs
}

async function medianOf(act: (i: number) => Promise<unknown>): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < 101; i += 1) times.push(await timeOf(() => act(i)))
  return median(times)
}

async function fill(keys: number): Promise<void> {
  const groups = keys / 100
  let next = 0
  const work = async () => {
    while (next < keys) {
      const key = `${prefixOf(next % groups)}${Math.floor(next / groups)}`
      next += 1
      await decided(() => cluster.put(key, value))
    }
  }
  await Promise.all(Array.from({ length: outstanding }, work))
}

async function use(round: number, keys: number): Promise<number[]> {
  await cluster.status()
  // The log is applied at the end of this turn.
  await sleep(0)
  const openMs = threadMs() - startMs
  const catchUpMs = await costOf(async () => {
    while ((await cluster.get('changed/99', { isLocal: true }))?.value[0] !== round) await sleep(20)
  })
  const group = (i: number) => prefixOf((i * 97) % (keys / 100))
  const list = async (i: number) => {
    if ((await cluster.list(group(i))).length !== 100) throw new Error('a list lacks keys')
  }
  const firstMs = await costOf(() => list(0))
  // After the first list, the member sorts its keys in the background.
  for (let busy = 1; busy > 0.5; ) {
    const before = performance.eventLoopUtilization()
    await sleep(200)
    busy = performance.eventLoopUtilization(before).utilization
  }
  return [
    ...[openMs, catchUpMs, firstMs, await medianOf(list)],
    await medianOf((i) => cluster.get(`${group(i)}7`)),
    await medianOf((i) => cluster.put(`${group(i)}7`, value)),
    process.memoryUsage.rss() / 1e6,
  ]
}

/** Holds a lock, and notes what disturbs the cluster until `report`. */
async function watch(): Promise<void> {
  const lock = await cluster.lock(name)
  const { term } = await cluster.status()
  const fromMs = threadMs()
  let [lastMs, pauseMs] = [fromMs, 0]
  const looking = setInterval(() => {
    pauseMs = Math.max(pauseMs, threadMs() - lastMs)
    lastMs = threadMs()
  }, 10)
  report = async () => {
    // A snapshot may still be in the making.
    await sleep(2000)
    clearInterval(looking)
    const usedMs = threadMs() - fromMs
    const losses = (await cluster.status()).term - term + Number(lock.signal.aborted)
    await lock[Symbol.asyncDispose]()
    return [usedMs, pauseMs, losses]
  }
}

const commands: Readonly<Record<string, (...words: string[]) => unknown>> = {
  id: () => agent.id,
  invite: () => agent.invite({ roles: ['member'] }),
  join: (token = '') => agent.join(token, { roles: ['member'] }),
  start: (...members) => cluster.start(members as (typeof agent.id)[]),
  role: () => decided(() => cluster.get('none')).then(async () => (await cluster.status()).role),
  fill: (keys) => fill(Number(keys)),
  change: async (round) => {
    for (let i = 0; i < 100; i += 1) await cluster.put(`changed/${i}`, Uint8Array.of(Number(round)))
  },
  use: (round, keys) => use(Number(round), Number(keys)),
  add: (node = '') => cluster.change([{ kind: 'voter', node }]),
  watch,
  report: () => report(),
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command = '', ...words] = line.split(' ')
  console.log(JSON.stringify((await commands[command]?.(...words)) ?? null))
}
await agent.close({ drainMs: 0 })
