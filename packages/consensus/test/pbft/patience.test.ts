// How long a member waits for the primary while a large request crosses slow links.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from './cluster.ts'

test('a primary that has just taken a large request gets the time to pass it on', () => {
  const cluster = new TestCluster()
  cluster.run(50)
  const { node } = cluster.get('b')
  assert.equal(node.primary, 'a')
  // The request fills the link, and the reports of the primary wait behind its proposal.
  cluster.deliver = () => []
  node.propose(new Uint8Array(1_000_000))
  cluster.run()
  for (let tick = 0; tick < 350; tick += 1) node.tick(['a'])
  for (let tick = 0; tick < 40; tick += 1) node.tick()
  assert.equal(node.view, 0)
  // One that stays silent is still replaced.
  for (let tick = 0; tick < 40; tick += 1) node.tick()
  assert.equal(node.view, 1)
})
