// Vaults on slow and far links. All times are virtual.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { sleep } from '@myelin/base'
import { far, narrow, noise, VirtualHosts } from '@myelin/fixtures/networks/virtual-hosts'
import type { LinkShape } from '@myelin/fixtures/networks/virtual-network'
import type { Vault } from '../../src/vault.ts'

const size = 50_000
const has = (vault: Vault, count: number) => !vault.lack && [...vault.keys()].length === count

async function write(vault: Vault, prefix: string, count: number) {
  for (let i = 0; i < count; i += 1) await vault.set(`${prefix}${i}`, noise(size))
}

async function start(t: TestContext, shape: LinkShape) {
  const network = new VirtualHosts(t, shape)
  const [alice, bob] = await network.pair()
  const vault = await alice.vault.open('notes')
  await bob.vault.open('own')
  const share = async () => {
    await vault.permit(bob.id, [{ may: ['read', 'write'] }])
    return await bob.vault.join('notes', { from: alice.id })
  }
  return { network, alice, bob, vault, share }
}

test('a vault fills over a slow link that stalls, and is whole when join resolves', async (t) => {
  const { network, vault, share } = await start(t, narrow)
  await write(vault, 'a', 45)
  network.stallAfter(20_000)
  await network.sendsOnce(45 * size, async () => assert.ok(has(await share(), 45)))
})

test('a vault from which batches are gone is sent once', async (t) => {
  const { network, vault, share } = await start(t, narrow)
  for (let i = 0; i < 40; i += 1) await vault.set(`k${i >> 1}`, noise(size))
  await network.clock.advance(5000)
  await vault.clean(0)
  await network.sendsOnce(20 * size, async () => assert.ok(has(await share(), 20)))
})

test('a vault fills a far link', async (t) => {
  const { network, alice, bob, vault, share } = await start(t, far)
  bob.handle('data', () => noise(1))
  await network.run(alice.request(bob.id, 'data', noise(6_000_000)))
  await write(vault, 'a', 400)
  const used = await network.sendsOnce(400 * size, share)
  assert.ok(used > 0.65, `${used}`)
})

test('comparisons do not repeat the changes that are on their way, in either direction', async (t) => {
  const { network, vault, share } = await start(t, narrow)
  const copy = await network.run(share())
  await network.sendsOnce(60 * size, async () => {
    await Promise.all([write(vault, 'a', 30), write(copy, 'b', 30)])
    await network.until(() => has(vault, 60) && has(copy, 60))
  })
})

test('a member that returns gets what it has missed once, also while writing goes on', async (t) => {
  const { network, alice, bob, vault, share } = await start(t, narrow)
  const copy = await network.run(share())
  network.unreachable.add('192.0.2.1').add('192.0.2.2')
  await network.run(alice.disconnect(bob.id))
  await network.sendsOnce(30 * size, async () => {
    await write(vault, 'a', 20)
    await sleep(network.clock, 5000)
    network.unreachable.clear()
    await network.until(() => alice.peers().length > 0)
    await write(vault, 'b', 10)
    await network.until(() => has(copy, 30))
  })
})
