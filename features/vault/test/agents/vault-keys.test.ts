// The data key that follows a revocation reaches the readers that remain, and nobody else.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '@myelin/testkit'
import { withoutValues } from '../../src/batches/content.ts'
import { copyLines } from '../../src/feature/vault-health.ts'
import { decodeParcel, encodeParcel, type Parcel } from '../../src/sync/parcel.ts'
import { meet } from '../copies.ts'
import { lastOf, type Member, type Members, members } from '../members.ts'
import { VaultHomes } from './vault-homes.ts'

/** Alice has revoked the liar and written an entry. Bob has the batches, but not the key. */
async function rotated(isConnected = false): Promise<Members> {
  const all = await members('keys', undefined, () => isConnected)
  await all.alice.vault.permit(all.liar.keys.agent, [])
  await all.alice.vault.set('after', 1)
  meet(all.alice.vault, all.bob.vault)
  assert.throws(() => all.bob.vault.get('after'), /lacks the key/)
  return all
}

function parcelOf({ copies }: Members, more: Partial<Parameters<typeof encodeParcel>[0]>) {
  return encodeParcel({
    vault: copies.id,
    wallMs: copies.clock.nowMs,
    epoch: 1,
    forkDepth: 0,
    gapsNumber: 0,
    gaps: undefined,
    isInOrder: false,
    heads: [],
    keys: [],
    batches: [],
    ...more,
  })
}

const idOf = ({ keys }: Member) => keys.agent

test('an entry after a revocation outlasts its founder', { tags: ['slow'] }, async () => {
  await using homes = new VaultHomes()
  const vault = await (await homes.start()).vault.create('notes')
  const [bob, cem] = [await homes.peer('bob'), await homes.peer('cem')]
  for (const { id } of [bob, cem]) await vault.permit(id, [{ may: ['read', 'write'] }])
  const copy = await bob.vault.join('notes')
  await vault.permit(cem.id, [])
  await vault.set('after', 1)
  await eventually(() => copy.size === vault.size)
  await homes.alice.close({ drainMs: 0 })
  await eventually(() => copy.get('after') === 1)
})

test('a comparison brings the key, also if the one that has it begins', async () => {
  const { alice, bob } = await rotated()
  await alice.exchange.compare(idOf(bob))
  assert.equal(bob.vault.get('after'), 1)
})

test('a reader asks for a key as soon as it hears that a member has one more', async () => {
  const all = await rotated()
  await all.bob.exchange.hear(idOf(all.alice), parcelOf(all, { epoch: 2 }))
  await eventually(() => !all.bob.vault.lack && all.bob.vault.get('after') === 1)
})

test('a reader that gets entries without their key asks the other members', async () => {
  const all = await rotated(true)
  await all.carol.exchange.compare(idOf(all.bob))
  await eventually(() => !all.carol.vault.lack && all.carol.vault.get('after') === 1)
})

test('a member that has a key before the revocation does not pass it on', async () => {
  const all = await rotated()
  const { alice, carol, liar } = all
  const answer = await alice.exchange.receive(idOf(carol), parcelOf(all, {}))
  const { keys } = (decodeParcel(answer) as { value: Parcel }).value
  assert.equal(keys.length, 1)
  carol.exchange.takeKeys(keys)
  const given = decodeParcel(await carol.exchange.receive(idOf(liar), parcelOf(all, {})))
  assert.deepEqual(given.ok && given.value.keys, [])
})

test('a copy says that it lacks a key, also after a restart, until it has it', async () => {
  const { alice, bob, open } = await rotated()
  const again = open(bob.keys, bob.store)
  const copy = { ...again, id: 'id', name: 'notes', progress: { comparedMs: 0 }, sharedMs: 0 }
  const lacks = async () =>
    (await copyLines(copy as never, 0)).filter(({ check }) => check === 'unreadable')
  assert.match(`${(await lacks())[0]?.says}`, /lacks the key/)
  await again.exchange.compare(idOf(alice))
  assert.deepEqual(await lacks(), [])
})

for (const isConnected of [false, true])
  test(`values that were left out are ${isConnected ? 'fetched at once' : 'reported'}`, async () => {
    const { alice, bob, send } = await members('values', undefined, () => isConnected)
    await alice.vault.set('plan', 'new')
    const batch = lastOf(alice)
    await send(bob, [{ ...batch, content: withoutValues(batch.content) as Uint8Array }])
    if (isConnected) await eventually(() => !bob.vault.lack && bob.vault.get('plan') === 'new')
    assert.equal(bob.vault.lack, isConnected ? undefined : 'values')
  })
