// What lies beside a key that stays elsewhere opens with that key alone.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { AgentKeys, openHomeKey, sealHome, sealStaticKey, unsealStaticKey } from '@myelin/identity'

const keys = AgentKeys.generate(systemRandom)
const file = (passphrase?: string) => ({
  store: memoryStore(),
  path: 'static.key',
  passphrase,
  random: systemRandom,
})

test('a static key opens with the identity key, and with the passphrase where there is one', {
  tags: ['slow'],
}, async () => {
  const place = file('one')
  assert.equal(await sealStaticKey(keys, keys.staticKey, place), true)
  const opened = await unsealStaticKey(keys, place)
  assert.deepEqual(opened?.staticKey.publicKey, keys.staticKey.publicKey)
  assert.equal(opened?.wasOpen, false)
  const refused = { code: 'IDENTITY_PASSPHRASE' }
  await assert.rejects(unsealStaticKey(keys, { ...place, passphrase: 'two' }), refused)
  await assert.rejects(unsealStaticKey(AgentKeys.generate(systemRandom), place), refused)
})

test('two seals of one key have nothing in common', { tags: ['slow'] }, async () => {
  const [one, other] = [file(), file()]
  for (const place of [one, other]) await sealStaticKey(keys, keys.staticKey, place)
  const salts = await Promise.all(
    [one, other].map(async ({ store }) => {
      const text = Buffer.from((await store.get('static.key')) ?? []).toString()
      return (JSON.parse(text) as { providerSalt: string }).providerSalt
    }),
  )
  assert.notEqual(salts[0], salts[1])
})

test('a provider that signs differently each time seals nothing, and says so', {
  tags: ['slow'],
}, async () => {
  const hedged = { agent: keys.agent, sign: async () => randomBytes(64) }
  const place = file('passphrase')
  assert.equal(await sealStaticKey(hedged, keys.staticKey, place), false)
  const opened = await unsealStaticKey(hedged, place)
  assert.deepEqual(opened?.staticKey.publicKey, keys.staticKey.publicKey)
  assert.equal(opened?.wasOpen, false, 'another key would be no better')
})

test('other keys of the home take its provider too, those that lay open from now on', {
  tags: ['slow'],
}, async () => {
  const { store, random } = file()
  const place = { store, path: 'groups.key', passphrase: undefined, random }
  const before = await openHomeKey(place)
  sealHome(store, 'what the provider gives')
  assert.deepEqual(await openHomeKey(place), before)
  assert.deepEqual(await openHomeKey(place), before)
  const copy = memoryStore()
  await copy.put('groups.key', (await store.get('groups.key')) ?? new Uint8Array(0))
  const refused = { code: 'IDENTITY_PASSPHRASE' }
  await assert.rejects(openHomeKey({ ...place, store: copy }), refused)
  await assert.rejects(openHomeKey({ ...place, store: copy, passphrase: 'a guess' }), refused)
})
