// What an agent signs must not leave it before it is on the disk: the agent would forget what others
// remember.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import type { AgentId } from '@myelin/identity'
import { backupOf } from './copies.ts'
import { entriesOf, members } from './members.ts'

const jumpMs = 600_000

/** Bob has written three entries that Alice has, and has a disk that the test can fill. */
async function scene({ isConnected = true } = {}) {
  const { copies, alice, bob: first, open, timers } = await members('unstored')
  const { keys } = first
  for (const key of ['a', 'b', 'c']) await first.vault.set(key, key)
  const store = backupOf(first.store)
  const parcels: Uint8Array[] = []
  const send = (to: AgentId, parcel: Uint8Array) => to === alice.keys.agent && parcels.push(parcel)
  const bob = open(keys, store, {
    isConnected: () => isConnected,
    tell: send,
    post: async (to, parcel) => void send(to, parcel),
  })
  await bob.exchange.compare(alice.keys.agent)
  const fill = () => {
    const disk = backupOf(store)
    store.settled = () => Promise.reject(new Error('the disk is full'))
    return disk
  }
  const deliver = async () => {
    await turn()
    for (const parcel of parcels.splice(0)) await alice.exchange.hear(keys.agent, parcel)
  }
  const runTimers = () => {
    for (const run of timers.splice(0)) run()
  }
  return { copies, alice, bob, open, fill, deliver, runTimers, parcels }
}

type Scene = Awaited<ReturnType<typeof scene>>

const ways: Record<string, (all: Scene) => unknown> = {
  news: () => {},
  'a comparison': ({ alice, bob }) => bob.exchange.compare(alice.keys.agent),
  'an answer': ({ alice, bob }) => alice.exchange.compare(bob.keys.agent),
  mail: ({ runTimers }) => runTimers(),
}

for (const [way, spread] of Object.entries(ways))
  test(`a change that is not stored does not leave as ${way}, so no log is forked`, async () => {
    const all = await scene({ isConnected: way === 'news' })
    const { alice, bob, open, fill, deliver } = all
    const disk = fill()
    await assert.rejects(bob.vault.set('d', 'failed'), /full/)
    await spread(all)
    await deliver()
    const again = open(bob.keys, disk)
    await again.vault.set('e', 'e')
    await again.exchange.compare(alice.keys.agent)
    for (const { exchange, vault } of [alice, again]) {
      assert.deepEqual(exchange.suspects(), [])
      assert.deepEqual(vault.keys(), ['a', 'b', 'c', 'e', 'plan'])
    }
  })

test('a withdrawal that is not stored takes no entries from others', async () => {
  const { copies, alice, bob, open, fill, deliver, parcels } = await scene()
  const before = entriesOf(alice)
  const { store } = bob
  const write = store.write.bind(store)
  const { size } = store
  const disk = backupOf(store)
  // The disk fills with the withdrawal, which fails the changes after it.
  store.write = (change) => {
    if (store.size > size) throw new Error('the disk is full')
    write(change)
    if (store.size > size) fill()
  }
  parcels.length = 0
  copies.clock.nowMs -= jumpMs
  await assert.rejects(bob.vault.set('d', 'failed'), /full/)
  copies.clock.nowMs += jumpMs
  await deliver()
  const again = open(bob.keys, disk)
  await again.exchange.compare(alice.keys.agent)
  for (const member of [alice, again]) assert.deepEqual(entriesOf(member), before)
})

test('a withdrawal leaves only when its changes are written again', async () => {
  const { copies, alice, bob: first, open } = await scene()
  const sizes: number[] = []
  const store = backupOf(first.store)
  const keys = Object.create(first.keys, {
    agent: { value: first.keys.agent },
    publicKey: { value: first.keys.publicKey },
    sign: { value: (bytes: Uint8Array) => turn().then(() => first.keys.sign(bytes)) },
  })
  const isConnected = (agent: AgentId) => agent === alice.keys.agent
  const bob = open(keys, store, { isConnected, tell: () => sizes.push(store.size) })
  const { size } = store
  copies.clock.nowMs -= jumpMs
  await bob.vault.set('d', 'd')
  assert.equal(sizes[0], size + 4)
})

test('an agent that writes nothing more finishes what it was writing again at a crash', async () => {
  const { copies, alice, bob, open, runTimers } = await scene({ isConnected: false })
  const { store } = bob
  const { size } = store
  let crashed: typeof store | undefined
  store.write = (change) => {
    change()
    if (store.size > size) crashed ??= backupOf(store)
  }
  copies.clock.nowMs -= jumpMs
  await bob.vault.set('d', 'lost')
  copies.clock.nowMs += jumpMs
  const again = open(bob.keys, crashed)
  runTimers()
  await turn()
  await again.exchange.compare(alice.keys.agent)
  for (const { vault } of [alice, again]) assert.deepEqual(vault.keys(), ['a', 'b', 'c', 'plan'])
})
