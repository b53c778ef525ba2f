// What a thousand hibernating peers add to the heap of a whole agent, from no peer on and with the default settings of
// sessions. The agent has a process of its own. Each peer is a whole agent too, which is admitted by its mesh pass, and
// sends and receives one message over TCP before it hibernates.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { verifies } from '@myelin/testkit'
import { FarProcess } from '../bench/peers/far-process.ts'
import { openKind } from '../bench/peers/kinds.ts'
import type { Link } from '../bench/peers/link.ts'

const peers = 1000
/** A session hibernates within 4 s, and the next check of the pool frees its gate within 15 s. */
const hibernationMs = 20_000
/** Time for the agent to finish its start, and for the heartbeats that a snapshot has delayed. */
const settlingMs = 5_000
const bytesMax = 10e6

type Parts = Record<'heap' | 'code' | 'buffers', number>

test('a thousand hibernating peers add less than 10 MB to the heap of an agent', {
  tags: ['slow'],
}, async (t) => {
  verifies('R066')
  // Counters of coverage would add to the heap of the agent.
  delete process.env.NODE_V8_COVERAGE
  await using far = await FarProcess.start('agents-echo')
  using open = new DisposableStack()
  const kind = await openKind('agents-echo', undefined)
  await sleep(settlingMs)
  const alone = await partsOf(far)
  for (let i = 0; i < peers; i += 1) {
    const link = open.adopt(await kind.dial(far.address), (one: Link) => one.destroy())
    await new Promise((resolve) => {
      link.receive = resolve
      link.send(new Uint8Array(100))
    })
  }
  await sleep(hibernationMs - settlingMs)
  // A heartbeat wakes 64 sessions for one round trip, which a single snapshot may hit.
  const samples: Parts[] = []
  while (samples.length < 3) {
    await sleep(settlingMs)
    samples.push(await partsOf(far))
  }

  const growthOf = (part: keyof Parts): number[] =>
    samples.map((sample) => sample[part] - alone[part]).sort((a, b) => a - b)
  for (const part of ['heap', 'code', 'buffers'] as const)
    t.diagnostic(`${part}: ${growthOf(part).join(', ')} bytes`)
  const [heap, code, buffers] = (['heap', 'code', 'buffers'] as const).map(
    (part) => growthOf(part)[1],
  ) as [number, number, number]
  assert.ok(heap < bytesMax, `${heap} bytes of heap, compiled code included`)
  assert.ok(
    heap - code + buffers < bytesMax,
    `${heap - code} bytes of objects and ${buffers} of buffers`,
  )
})

/** A snapshot leaves out the garbage of the start, whose collection would hide a megabyte of growth. */
async function partsOf(far: FarProcess): Promise<Parts> {
  const { native: _, ...types } = (await far.census()).types
  const heap = Object.values(types).reduce((sum, [, bytes]) => sum + bytes, 0)
  return { heap, code: types.code?.[1] ?? 0, buffers: (await far.memory()).buffers }
}
