// The patience of a cluster on slow links has an end. The link matrix shows its transfers. All times are virtual.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { clusters } from '@myelin/cluster/feature'
import { VirtualNetwork } from '@myelin/fixtures/networks/virtual-network'
import { runVirtualCell } from '@myelin/fixtures/transfers/cell'
import { links } from '@myelin/fixtures/transfers/links'
import { byStream, noise } from '@myelin/fixtures/transfers/payload'
import { Scene } from '@myelin/fixtures/transfers/scene'
import type { Transfer } from '@myelin/fixtures/transfers/transfer'
import type { NodeAgent } from '@myelin/node'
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

/** A PBFT cluster shortly before a checkpoint, when a view change has the most to carry. */
async function busyByzantine(t: TestContext) {
  const network = new VirtualNetwork(links.narrow)
  const scene = new Scene(network, links.narrow, '192.0.2')
  t.after(() => network.run(scene[Symbol.asyncDispose]()))
  const { leader, follower, all } = await network.run(
    found(scene, ['ann', 'bob', 'cem', 'dia'], 'lies'),
  )
  const write = () => follower.cluster.put('key', noise(1))
  while ((await follower.cluster.status()).applied < 120) await network.run(write())
  const leave = (agent: NodeAgent) =>
    network.run(agent.features.open(clusters).then((one) => one.close()))
  const bytesPerSecond = async () => {
    await network.clock.advance(10_000)
    const before = network.bytes
    await network.clock.advance(20_000)
    return (network.bytes - before) / 20
  }
  return { network, leader, follower, all, write, leave, bytesPerSecond }
}

test('PBFT replaces its primary on a slow link with one view change', slow, async (t) => {
  const { network, leader, follower, write, leave } = await busyByzantine(t)
  await leave(leader)
  await network.run(write(), 20_000)
  assert.equal((await follower.cluster.status()).term, 1)
})

test('a member of PBFT that writes during an outage stays in its view', slow, async (t) => {
  const { network, leader, follower, write, bytesPerSecond } = await busyByzantine(t)
  const idle = await bytesPerSecond()
  network.stall(6000)
  await network.run(write(), 10_000)
  assert.ok((await bytesPerSecond()) < 1.5 * idle)
  assert.equal((await follower.cluster.status()).leader, leader.id)
})

test('PBFT without a quorum leaves most of a slow link to other features', slow, async (t) => {
  const { network, leader, follower, all, write, leave, bytesPerSecond } = await busyByzantine(t)
  await leave(leader)
  await leave(all.findLast((one) => one !== leader && one !== follower) as NodeAgent)
  await network.run(assert.rejects(write(), noQuorum), 60_000)
  // Two members send to three others each.
  const capacity = (6 * links.narrow.kbit * 1000) / 8
  const bytes = await bytesPerSecond()
  assert.ok(bytes < capacity / 3, `${bytes} of ${capacity} bytes a second`)
})
