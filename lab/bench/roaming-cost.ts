// What it costs a session over TCP to keep its bytes for a change of networks (`session.roaming`).
// Sessions over loopback keep none, so this needs a network of its own:
//
//   npm run lab -- roaming-cost

import { randomBytes } from 'node:crypto'
import { arrive, server } from '@myelin/fixtures/networks/moving-machine'
import { createAgent } from '@myelin/node'
import { median } from './harness.ts'

const rounds = 7
const chunk = new Uint8Array(randomBytes(65_536))
const [chunks, requests] = [4_000, 5_000]

arrive()
const costs = [true, false].map((roaming) => ({ roaming, all: [] as number[][] }))
for (let round = 0; round < rounds; round += 1)
  for (const { roaming, all } of costs) all.push(await costOf(roaming))
console.log(`processor time of both agents, median of ${rounds} rounds`)
for (const { roaming, all } of costs) {
  const [bulk = 0, request = 0] = [0, 1].map((at) => median(all.map((one) => one[at] ?? 0)))
  console.log(`roaming ${roaming}: ${bulk.toFixed(0)} µs a MB, ${request.toFixed(1)} µs a request`)
}

async function costOf(roaming: boolean): Promise<number[]> {
  const options = { session: { roaming }, compression: { algorithms: ['none' as const] } }
  await using alice = await createAgent({ ...options, listen: [`/ip4/${server}/tcp/0`] })
  await using bob = await createAgent(options)
  alice.handle('echo', ({ payload }) => payload)
  alice.handleStream('data', async (stream) => {
    for await (const _ of stream);
    stream.finish()
  })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const bulkUs = await microsecondsOf(async () => {
    const stream = await bob.stream(alice.id, 'data')
    for (let i = 0; i < chunks; i += 1) if (!stream.write(chunk)) await stream.drained()
    stream.finish()
    for await (const _ of stream);
  })
  const requestsUs = await microsecondsOf(async () => {
    for (let i = 0; i < requests; i += 1) await bob.request(alice.id, 'echo', chunk.slice(0, 64))
  })
  return [bulkUs / ((chunks * chunk.length) / 1e6), requestsUs / requests]
}

async function microsecondsOf(work: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return user + system
}
