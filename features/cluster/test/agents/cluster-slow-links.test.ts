// The patience of a cluster on slow links has an end. The link matrix shows its transfers. All times are virtual.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusters } from '@myelin/cluster/feature'
import { VirtualNetwork } from '@myelin/fixtures/networks/virtual-network'
import { runVirtualCell } from '@myelin/fixtures/transfers/cell'
import { links } from '@myelin/fixtures/transfers/links'
import { byStream, noise } from '@myelin/fixtures/transfers/payload'
import { Scene } from '@myelin/fixtures/transfers/scene'
import type { Transfer } from '@myelin/fixtures/transfers/transfer'
import { found, transfers } from '../transfers.ts'

const slow = { tags: ['slow'] }
const noQuorum = { code: 'CONSENSUS_NO_QUORUM' }

test('a large value is sent once although the link stalls', slow, async () => {
  await runVirtualCell(transfers[0] as Transfer, links.stall)
})

test('a write fails if the link dies during its transfer', slow, async (t) => {
  const network = new VirtualNetwork(links.narrow)
  const scene = new Scene(network, links.narrow, '192.0.2')
  t.after(() => network.run(scene[Symbol.asyncDispose]()))
  const { leader } = await network.run(found(scene, ['ann', 'bob']))
  const failing = assert.rejects(leader.cluster.put('key', noise(1_000_000)), noQuorum)
  await network.clock.advance(10_000)
  network.stall(100_000)
  await network.run(failing, 75_000)
})

test('a stream of its agent does not keep a leader whose replica is gone', slow, async (t) => {
  const network = new VirtualNetwork(links.narrow)
  const scene = new Scene(network, links.narrow, '192.0.2')
  t.after(() => network.run(scene[Symbol.asyncDispose]()))
  const { leader, follower } = await network.run(found(scene, ['ann', 'bob', 'cem']))
  byStream(leader, follower)(noise(3_000_000), () => {}).catch(() => {})
  await network.clock.advance(3000)
  await network.run(Promise.resolve((await leader.features.open(clusters)).close()))
  await network.run(follower.cluster.put('key', noise(1)), 30_000)
})
