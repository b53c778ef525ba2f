import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inChromium, openBrowser } from '@myelin/fixtures/browser/chromium'
import { trainWithTabs } from '../../../examples/browser/swarm.ts'

test('two tabs and a local agent train one network, each round together', {
  ...inChromium,
  tags: ['slow'],
}, async (t) => {
  const browser = await openBrowser(t)
  const workers = new Set<string>()
  const updates: number[] = []
  const { accuracy } = await trainWithTabs({
    tabs: 2,
    port: 0,
    plan: { rounds: 2, examples: 1200, testExamples: 500 },
    signal: t.signal,
    onLinks: async (links) => {
      for (const link of links) await (await browser.newPage()).goto(link)
    },
    onEvent: (event) => {
      if (event.kind === 'update-accepted') workers.add(event.worker)
      if (event.kind === 'round-finished') updates.push(event.updates)
    },
  })
  assert.deepEqual(updates, [3, 3])
  assert.equal(workers.size, 3)
  // One in ten would be chance.
  assert.ok(accuracy > 0.3, `${accuracy}`)
})
