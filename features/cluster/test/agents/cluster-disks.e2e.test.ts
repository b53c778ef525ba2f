// What members keep beside their logs, and what they say when a disk fails.

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { homesOf } from '@myelin/fixtures/agents/home-scene'
import { eventually } from '@myelin/testkit'

const value = Uint8Array.of(1)
const pair = ['ann', 'ben']

async function pairOf(t: TestContext, ...further: string[]) {
  const homes = await homesOf(t, [...pair, ...further])
  await Promise.all(pair.map((name) => homes.at(name).cluster.start(homes.ids.slice(0, 2))))
  await homes.at('ann').cluster.put('key', value)
  const identity = () =>
    eventually(async () => {
      const [one, other] = await Promise.all(pair.map((name) => homes.at(name).cluster.status()))
      return one?.id === other?.id && one?.id
    })
  return { ...homes, identity }
}

test('a cluster keeps its identity, and one of an earlier version gets one', async (t) => {
  const { at, home, start, stop, identity } = await pairOf(t)
  const first = await identity()
  await stop(...pair)
  for (const name of pair) await start(name)
  assert.equal(await identity(), first)
  await stop(...pair)
  for (const name of pair) {
    const path = join(home(name), 'cluster', 'cluster.json')
    const { tolerates, members } = JSON.parse(readFileSync(path, 'utf8'))
    writeFileSync(path, JSON.stringify({ tolerates, members }))
    await start(name)
  }
  await identity()
  assert.deepEqual((await at('ben').cluster.get('key'))?.value, value)
})

test('a member whose disk fails says so at once, and the other one names it', async (t) => {
  const { at, home } = await pairOf(t, 'cem')
  // A change of members makes a snapshot, which cannot take the place of a folder.
  const folder = join(home('ben'), 'cluster')
  const log = readdirSync(folder).find((name) => name.startsWith('log-')) ?? ''
  mkdirSync(join(folder, `snapshot-${Number(log.slice(4)) + 1}`, 'full'), { recursive: true })
  await at('cem').cluster.start([])
  const failed = { code: 'CONSENSUS_CLOSED', message: /the disk has failed/ }
  await assert.rejects(at('ben').cluster.change([{ kind: 'voter', node: at('cem').id }]), failed)
  await assert.rejects(at('ben').cluster.put('key', value), failed)
  assert.equal((await at('ben').cluster.status()).leader, undefined)
  await eventually(async () =>
    (await at('ann').cluster.status()).unreachable?.includes(at('ben').id),
  )
})
