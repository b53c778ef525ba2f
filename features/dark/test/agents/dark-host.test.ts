// Nothing that a caller is handed points at the host of a domain. In simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { darkDomains } from '@myelin/dark/feature'
import { decodeDarkName } from '@myelin/dark/names'
import type { Name } from '@myelin/fixtures/agents/private-swarm'
import { agentIdOf } from '@myelin/identity'
import { type LastingSwarm, lastingSwarm } from './lasting-swarm.ts'

const slow = { tags: ['slow'] }
const dayMs = 86_400_000

async function pointsOf({ agent, complete }: LastingSwarm, address: string): Promise<string[]> {
  const name = decodeDarkName(address)
  assert.ok(name.ok)
  const { calling } = await complete(agent('ann').features.open(darkDomains))
  const found = await complete(calling.directory.find(name.value))
  assert.ok(found.ok)
  return found.value.points.map((point) => agentIdOf(point.agent))
}

test('the record and the introduction points are the same after a restart', slow, async () => {
  const swarm = await lastingSwarm(5)
  const { simulation, agent, complete, stop, start, open } = swarm
  const seenBy = async (
    caller: Name,
    { address, agent: { id } }: Awaited<ReturnType<typeof open>>,
  ) => {
    await complete(agent(caller).request(address, 'echo', Uint8Array.of(1)))
    const { record } = agent(caller).sessions.known(id) ?? {}
    return { record: record ?? assert.fail(), points: await pointsOf(swarm, address) }
  }
  const before = await seenBy('ben', await open('fay'))
  await stop('fay')
  await start('fay')
  const shop = await open('fay')
  await simulation.advance(40_000)
  const after = await seenBy('cem', shop)
  assert.deepEqual([after.record.encoded, after.points], [before.record.encoded, before.points])
  const { issuedMs, sequence, keys } = after.record
  assert.deepEqual([issuedMs % dayMs, keys], [0, []])
  assert.ok(sequence > simulation.wallMs, 'it is newer than a record of version 0.3')
  for (const name of ['ann', 'ben', 'cem', 'dia', 'eva', 'fay']) simulation.host(name).skew(dayMs)
  await simulation.advance(40_000)
  const { record } = await seenBy('dia', shop)
  assert.deepEqual([record.issuedMs, record.sequence], [issuedMs + dayMs, sequence + dayMs])
})

test('the host is an introduction point and a keeper like any member', slow, async () => {
  const swarm = await lastingSwarm(6, { size: 4 })
  const { agent, complete, open } = swarm
  const host = agent('dia')
  const counts = { points: 0, all: 12 }
  for (let turn = 0; turn < counts.all; turn += 1) {
    const shop = await open('dia', { name: `shop-${turn}` })
    if ((await pointsOf(swarm, shop.address)).includes(host.id)) counts.points += 1
    await complete(agent('ben').request(shop.address, 'echo', Uint8Array.of(1)))
    assert.equal(shop.state?.refused.call_unreachable, undefined)
  }
  assert.ok(counts.points > 0 && counts.points < counts.all, `${counts.points} of ${counts.all}`)
  const { descriptors } = host.network.onion.place ?? assert.fail()
  assert.equal(descriptors, agent('ben').network.onion.place?.descriptors)
  const line = (await complete(host.health())).lines.find(({ check }) => check === 'anonymity')
  assert.equal(line?.state, 'warning')
  assert.match(line.says, /shop-0 is one of 4 members/)
})
