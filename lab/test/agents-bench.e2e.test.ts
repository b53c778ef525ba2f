import assert from 'node:assert/strict'
import { test } from 'node:test'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { rows as declared } from '../bench/agents/rows.ts'
import { bench as agents } from '../bench/agents.bench.ts'
import { bench as twoHosts } from '../bench/two-hosts.bench.ts'

test('the bench "agents" gives each of its calls a rate and a processor time', async () => {
  const { rows } = await agents.run({ isQuick: true })
  for (const { title } of declared)
    for (const wanted of [title, `${title}, processor time`])
      assert.ok(
        rows.some(({ metric, value }) => metric === wanted && value > 0),
        wanted,
      )
})

test('it also runs between two network namespaces', { skip: skipWithoutNamespaces }, async () => {
  const { rows } = await twoHosts.run({ isQuick: true, only: 'topic, 1' })
  assert.ok((rows[0]?.value ?? 0) > 0)
})
