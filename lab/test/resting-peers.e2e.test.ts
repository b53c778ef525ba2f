// What a thousand resting peers add to the memory of a whole agent. The agent has a process of its own. Each peer is a
// whole agent too, which is admitted by its mesh pass, and sends and receives one message over TCP before it rests.
// Heartbeats are an hour apart, because each wakes its session for some seconds, and a snapshot makes them bunch up.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { verifies } from '@myelin/testkit'
import { FarProcess } from '../bench/peers/far-process.ts'
import { openKind } from '../bench/peers/kinds.ts'
import type { Link } from '../bench/peers/link.ts'

const peers = 1000
/** These make the process load and compile what any session needs. */
const firstPeers = 50
/** A session puts its working parts away within 4 s, and a health check in that time starts them anew. */
const restMs = 10_000
const bytesMax = 10e6

test('a thousand resting peers add less than 10 MB to an agent', { tags: ['slow'] }, async (t) => {
  verifies('R066')
  // Counters of coverage would add to the heap of the agent.
  delete process.env.NODE_V8_COVERAGE
  await using far = await FarProcess.start('agents-resting')
  using open = new DisposableStack()
  const kind = await openKind('agents-resting', undefined)
  const grow = async (count: number) => {
    await far.begin({ do: 'echo' })
    for (let i = 0; i < count; i += 1) {
      const link = open.adopt(await kind.dial(far.address), (one: Link) => one.destroy())
      await new Promise((resolve) => {
        link.receive = resolve
        link.send(new Uint8Array(100))
      })
    }
    await sleep(restMs)
    return await partsOf(far)
  }
  const alone = await grow(0)
  const first = await grow(firstPeers)
  const most = await grow(peers - firstPeers)
  const all = await grow(firstPeers)

  const heap = all.data + all.code - (first.data + first.code)
  const [data, buffers] = [most.data - alone.data, most.buffers - alone.buffers]
  t.diagnostic(`from ${firstPeers} peers on: ${heap} bytes of heap, compiled code included`)
  t.diagnostic(
    `from none: ${data} of objects, ${buffers} of buffers, ${most.code - alone.code} of code`,
  )
  assert.ok(heap < bytesMax, `${heap} bytes of heap`)
  assert.ok(data + buffers < bytesMax, `${data} bytes of objects and ${buffers} of buffers`)
})

/** A snapshot leaves out the garbage of the start, whose collection would hide a megabyte of growth. */
async function partsOf(far: FarProcess): Promise<Record<'data' | 'code' | 'buffers', number>> {
  const { buffers } = await far.memory()
  const { code, native: _, ...others } = (await far.census()).types
  const data = Object.values(others).reduce((sum, [, bytes]) => sum + bytes, 0)
  return { data, code: code?.[1] ?? 0, buffers }
}
