// The health of a bundle node, what a removal drops, and its end.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { bundles } from '@myelin/dtn/feature'
import { createAgent, localControl } from '@myelin/node'

test('a removal drops the bundles for that peer, and an end the store', {
  tags: ['slow'],
}, async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'myelin-bundles-'))
  t.after(() => rmSync(home, { recursive: true }))
  await using bob = await createAgent()
  await using agent = await createAgent({ home, dtn: { isOn: true } })
  const node = agent.network.bundles?.node ?? assert.fail()
  for (const destination of [`dtn://${bob.id}/box`, 'dtn://other/box'] as const)
    await node.send({ destination, payload: Uint8Array.of(1), lifetimeMs: 60_000 })
  await using control = localControl({ agent, clock: systemClock })
  await control.call('trust-remove', { agent: bob.id })
  assert.deepEqual(
    [...node.held()].map(({ primary }) => primary.destination),
    ['dtn://other/box'],
  )
  const lines = (await agent.health()).lines.filter(({ about }) => about === 'bundles')
  assert.deepEqual(
    lines.map(({ check, state }) => `${check} ${state}`),
    ['store ok', 'neighbours ok'],
  )
  assert.equal(lines[0]?.figures?.bundles, 1)
  for (const _ of [1, 2]) await agent.features.end(bundles)
  assert.equal(existsSync(join(home, 'bundles.db')), false)
})
