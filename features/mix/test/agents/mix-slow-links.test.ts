// Answers that a stalled link delays. All times are virtual.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { VirtualNetwork } from '@myelin/fixtures/networks/virtual-network'
import { links } from '@myelin/fixtures/transfers/links'
import { Scene } from '@myelin/fixtures/transfers/scene'

const slow = { tags: ['slow'] }

/** The loops that an agent sends because of a request that meets a stall. */
async function loopsAfter(t: TestContext, stallMs: number): Promise<number> {
  const network = new VirtualNetwork(links.poor)
  const scene = new Scene(network, links.poor, '192.0.2')
  t.after(() => network.run(scene[Symbol.asyncDispose]()))
  const starting = scene.agents(['ann', 'bob', 'cem', 'dia', 'eva'], { mesh: { isOn: true } })
  const [ann, bob] = await network.run(starting)
  const mix = ann.network.mix ?? assert.fail('no mix')
  bob.network.mix?.handle('echo', (question) => question)
  await network.run(mix.request(bob.id, 'echo', Uint8Array.of(1)))
  network.stall(stallMs)
  await network.run(mix.request(bob.id, 'echo', Uint8Array.of(2)), 120_000)
  await network.clock.advance(30_000)
  return mix.status.mixes.reduce((sum, { loops }) => sum + loops, 0)
}

test('on a far link, one late answer causes no loops', slow, async (t) => {
  // The first attempt waits for about 7 s, and the second for 10 s.
  assert.equal(await loopsAfter(t, 10_000), 0)
})

test('a second late answer does', slow, async (t) => {
  assert.ok((await loopsAfter(t, 20_000)) > 0)
})
