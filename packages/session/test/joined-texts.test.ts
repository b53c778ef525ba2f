// What is compressed tells by its length how alike its parts are (CRIME). So only a single text ever is.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connect, party, until } from './pair.ts'

const text = (length: number) => Buffer.from('the same words again and again; '.repeat(length / 32))

async function lengthOf(type: string, isJoined: boolean, bytes = 3200): Promise<number> {
  const [alice, bob] = [party(), party()]
  bob.onMessage = (message) => message.reply(new Uint8Array(0))
  const { near } = await connect(alice, bob)
  // The definition of a type leaves first, in a record of its own.
  await near.request(type, new Uint8Array(0))
  const before = near.stats.bytesSent
  await near.request(type, text(bytes), { isJoined })
  return near.stats.bytesSent - before
}

test('a lone message is compressed, one that joins texts never is', async () => {
  for (const type of ['data', 'of-our-own']) {
    assert.ok((await lengthOf(type, false)) < 400)
    assert.ok((await lengthOf(type, true)) > 3200)
  }
  assert.ok((await lengthOf('data', true, 160_000)) > 160_000, 'in parts neither')
})

test('types that join what several have said are never compressed', async () => {
  const ofMeshes = ['discovery', 'mesh-members', 'mesh-routing', 'mesh-links']
  for (const type of [
    'delivery-ack',
    'mail-receipts',
    'subscriptions',
    'cluster-frame',
    ...ofMeshes,
  ])
    assert.ok((await lengthOf(type, false)) > 3200, type)
})

test('messages that share a record are not compressed either', async () => {
  const [alice, bob] = [party(), party()]
  const { near } = await connect(alice, bob)
  await near.ping()
  const before = near.stats.bytesSent
  near.post('data', text(3200))
  near.post('data', text(3200))
  await until(() => bob.messages.length === 2)
  assert.ok(near.stats.bytesSent - before > 6400)
})
