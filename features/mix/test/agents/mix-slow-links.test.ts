// Answers that a stalled link delays. All times are virtual.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { VirtualNetwork } from '@myelin/fixtures/networks/virtual-network'
import { links } from '@myelin/fixtures/transfers/links'
import { Scene } from '@myelin/fixtures/transfers/scene'

const slow = { tags: ['slow'] }

/** The loops that an agent sends because of two requests that meet each stall. Ten minutes lie between the stalls. */
async function loopsAfter(t: TestContext, ...stallsMs: number[]): Promise<number> {
  const network = new VirtualNetwork(links.poor)
  const scene = new Scene(network, links.poor, '192.0.2')
  t.after(() => network.run(scene[Symbol.asyncDispose]()))
  const starting = scene.agents(['ann', 'bob', 'cem', 'dia', 'eva'], { mesh: { isOn: true } })
  const [ann, bob] = await network.run(starting)
  const mix = ann.network.mix ?? assert.fail('no mix')
  bob.network.mix?.handle('echo', (question) => question)
  await network.run(mix.request(bob.id, 'echo', Uint8Array.of(1)))
  for (const stallMs of stallsMs) {
    network.stall(stallMs)
    const asking = [2, 3].map((byte) => mix.request(bob.id, 'echo', Uint8Array.of(byte)))
    await network.run(Promise.all(asking), 120_000)
    await network.clock.advance(600_000)
  }
  return mix.status.mixes.reduce((sum, { loops }) => sum + loops, 0)
}

test('on a far link, answers that are late once cause no loops', slow, async (t) => {
  // The first attempt waits for about 7 s, and the second for 10 s.
  assert.equal(await loopsAfter(t, 10_000, 10_000), 0)
})

test('answers that are late twice in a row do', slow, async (t) => {
  assert.ok((await loopsAfter(t, 20_000)) > 0)
})
