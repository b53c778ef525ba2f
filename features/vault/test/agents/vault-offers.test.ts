// What peers can make an agent keep by sharing vaults with it, and when that goes again.

import assert from 'node:assert/strict'
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import type { NodeAgent } from '@myelin/node'
import { encodeInvitation } from '@myelin/vault'
import { openHome } from '../../../../packages/home/src/home.ts'
import { offerKeysMax, offersMax, offersOfPeerMax } from '../../src/feature/limits.ts'
import { vaultTables } from '../../src/feature/vault-tables.ts'
import { idOf, VaultHomes } from './vault-homes.ts'

const slow = { tags: ['slow'] }

const foundersAt = async ({ vault }: NodeAgent) => (await vault.offers()).map(({ from }) => from)
const filesOf = ({ home }: VaultHomes) =>
  readdirSync(join(home, 'vault-offers')).map((file) => join(home, 'vault-offers', file))

test('offers are bounded for each peer and in all, and a new peer finds room', slow, async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  for (const name of ['p1', 'p2', 'p3', 'p4']) {
    const peer = await homes.peer(name)
    const ids = Array.from({ length: offersOfPeerMax + 2 }, (_, i) => idOf(i))
    await Promise.all(ids.map((id) => homes.offer(peer, id, 'flood', 200)))
    const count = (await foundersAt(alice)).filter((from) => from === peer.id).length
    assert.ok(count <= offersOfPeerMax && count >= offersMax / 4, `${count} of ${name}`)
  }
  await homes.share(await homes.peer('bob'), 'notes')
  assert.equal(filesOf(homes).length, offersMax)
  assert.ok(filesOf(homes).every((file) => statSync(file).size < 2048))
  assert.equal(existsSync(join(homes.home, 'vaults')), false)
})

test('the keys that an offer does not keep come with the first comparison', slow, async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  const [bob, carol] = [await homes.peer('bob'), await homes.peer('carol')]
  const vault = await bob.vault.create('notes')
  for (let i = 0; i <= offerKeysMax; i += 1)
    for (const rules of [[{ may: ['read'] } as const], []]) await vault.permit(carol.id, rules)
  await vault.set('latest', 1)
  await vault.permit(alice.id, [{ may: ['read'] }])
  assert.equal((await alice.vault.join('notes')).get('latest'), 1)
})

test('an offer can be declined, which never deletes a copy', async () => {
  await using homes = new VaultHomes()
  const { vault } = await homes.start()
  const own = await vault.create('notes')
  await homes.share(await homes.peer('bob'), 'notes')
  await vault.decline('notes')
  await assert.rejects(vault.decline('notes'), /there is no offer/)
  assert.deepEqual([await vault.get('notes'), filesOf(homes)], [own, []])
})

test(
  'offers leave with their peer, also if it is removed while the agent is stopped',
  slow,
  async () => {
    await using homes = new VaultHomes()
    await homes.start()
    const peers = [await homes.peer('bob'), await homes.peer('carol'), await homes.peer('dave')]
    const [bob, carol, dave] = peers.map(({ id }) => id)
    assert.ok(bob && carol && dave)
    for (const peer of peers) await homes.share(peer, 'notes')
    await homes.alice.trust.remove(bob)
    await homes.alice.trust.add({ agent: bob, roles: ['member'], source: 'manual', addedMs: 0 })
    assert.deepEqual(await foundersAt(homes.alice), [carol, dave])
    const alice = await homes.start(async () => {
      const home = await openHome({ path: homes.home, passphrase: undefined, random: systemRandom })
      await home.trust.remove(carol)
      await home.close()
    })
    assert.deepEqual([await foundersAt(alice), filesOf(homes).length], [[dave], 1])
  },
)

test('a damaged offer is named and kept, and the others can be joined', slow, async () => {
  await using homes = new VaultHomes()
  await homes.start()
  const bob = await homes.peer('bob')
  await homes.share(bob, 'notes')
  const [file = ''] = filesOf(homes)
  await homes.share(bob, 'plans')
  const alice = await homes.start(() => writeFileSync(file, 'null'))
  assert.equal((await alice.vault.join('plans')).get('of'), 'bob')
  assert.ok(homes.events.includes('vault-offer-damaged') && existsSync(file))
})

test('the caller of a dark domain cannot leave an offer', slow, async () => {
  const { agent, complete } = await hiddenSwarm(1)
  const shop = await complete(agent('fay').network.dark.open({ name: 'shop' }), 'the domain')
  const invitation = encodeInvitation({ vault: new Uint8Array(16), name: 'notes', keys: [] })
  await import('../../src/feature/vault-shelf.ts')
  await complete(agent('ann').request(shop.address, 'vault-invitation', invitation), 'the answer')
  assert.deepEqual(await shop.agent.vault.offers(), [])
})

test('an answer from another vault is not taken for the one that was asked for', async () => {
  await using homes = new VaultHomes()
  const alice = await homes.start()
  const bob = await homes.peer('bob')
  const other = await bob.vault.create(idOf(1))
  await other.set('price', 1)
  await other.permit(alice.id, [{ may: ['ask'] }])
  await assert.rejects(alice.vault.ask(bob.id, { vault: idOf(1), key: 'price' }), /not valid/)
})

test('the dashboard shows a value with an integer beyond 2^53', async () => {
  await using homes = new VaultHomes()
  const { vault } = await homes.start()
  await (await vault.create('notes')).set('big', [2n ** 60n])
  const [table] = vaultTables(await vault.list(), String)
  assert.equal(table?.rows[0]?.value, '[1152921504606846976]')
})
