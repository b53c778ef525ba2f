// What an awaited `send` and `publish` cost, counted instead of timed. Both agents are in this
// process, so the counts are those of the sender and the receiver together.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { getHeapStatistics } from 'node:v8'
import { eventually } from '@myelin/testkit'
import { createAgent } from '../../src/index.ts'

const calls = 20_000
const payload = new Uint8Array(1024)
const hasCounts = existsSync('/proc/self/io')

async function pair(t: TestContext) {
  const sender = await createAgent({ name: 'sender', listen: ['/ip4/127.0.0.1/tcp/0'] })
  // In shared memory there would be no system calls to count.
  const receiver = await createAgent({ name: 'receiver', session: { sharedMemory: false } })
  t.after(() => Promise.all([sender.close(), receiver.close()]))
  const seen = { count: 0 }
  const take = () => void seen.count++
  receiver.handle('data', take)
  await receiver.join(await sender.invite({ roles: ['member'] }), { roles: ['member'] })
  await receiver.topics.subscribe('news/*', take).ready
  const records = () => sender.peers()[0]?.stats.recordsSent ?? 0
  const ways = {
    send: () => sender.send(receiver.id, 'data', payload),
    publish: () => sender.topics.publish('news/ai', payload),
  }
  return { sender, seen, records, ways }
}

/** Without the counts of Linux, records stand for writes. */
function writes(records: number): number {
  return hasCounts
    ? Number(/^syscw: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))?.[1])
    : records
}

const allocated = () =>
  (getHeapStatistics() as { total_allocated_bytes?: number }).total_allocated_bytes ?? 0

for (const [way, bytesMax] of [
  ['send', 1100],
  ['publish', 2800],
] as const)
  test(`an awaited ${way} in a loop shares its system call, and allocates little`, async (t) => {
    const { seen, records, ways } = await pair(t)
    const loop = async () => {
      seen.count = 0
      for (let call = 0; call < calls; call += 1) await ways[way]()
      await eventually(() => seen.count === calls)
    }
    // Code allocates more until V8 has optimised it, which happens in the background and can be
    // undone in any round. So the best round counts.
    let writesOfCall = Infinity
    let bytesOfCall = Infinity
    for (let round = 0; round < 20 && (round < 4 || bytesOfCall >= bytesMax); round += 1) {
      const before = { writes: writes(records()), bytes: allocated() }
      await loop()
      writesOfCall = Math.min(writesOfCall, (writes(records()) - before.writes) / calls)
      bytesOfCall = Math.min(bytesOfCall, (allocated() - before.bytes) / calls)
    }
    t.diagnostic(`${writesOfCall} writes and ${Math.round(bytesOfCall)} bytes for a call`)
    assert.ok(writesOfCall > 0 && writesOfCall < 0.1, `${writesOfCall} writes for a call`)
    assert.ok(bytesOfCall < bytesMax, `${bytesOfCall} bytes for a call`)
  })

test('a single message has left when its caller continues, also right after a loop', async (t) => {
  const { seen, records, ways } = await pair(t)
  for (let call = 0; call < 100; call += 1) await ways.send()
  await eventually(() => seen.count === 100)
  const before = records()
  await ways.send()
  assert.equal(records(), before + 1)
})

for (const publications of [0, 50])
  test(`a program that exits right after a loop of ${publications ? 'publish' : 'send'} has sent all of it`, {
    tags: ['slow'],
  }, async (t) => {
    const { sender: host } = await pair(t)
    let count = 0
    host.handle('json', () => void count++)
    await host.topics.subscribe('news', () => void count++).ready
    const program = `
    const { createAgent } = await import(${JSON.stringify(import.meta.resolve('../../src/index.ts'))})
    const agent = await createAgent({ name: 'brief' })
    const host = await agent.join(process.argv[1], { roles: ['subscriber'] })
    await agent.sessions.ping(host)
    for (let call = 0; call < 50; call += 1) await agent.send(host, 'json', call)
    for (let call = 0; call < ${publications}; call += 1) await agent.topics.publish('news', new Uint8Array(9))
    process.exit()`
    const words = [
      '--conditions=@myelin/source',
      '--input-type=module',
      '-e',
      program,
      await host.invite({ roles: ['publisher'] }),
    ]
    await promisify(execFile)(process.execPath, words)
    await eventually(() => count === 50 + publications)
  })
