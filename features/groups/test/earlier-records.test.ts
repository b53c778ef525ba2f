// The records that earlier releases have stored are converted once, before the groups open.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytes, type Guest, groupOf, Room } from '@myelin/fixtures/groups/room'
import { registryKey } from '../src/group-registry.ts'

async function pair() {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [alice, bob] = guests as [Guest, Guest]
  const get = (key: string) => JSON.parse(Buffer.from(bob.records.get(key) ?? '').toString())
  const set = (key: string, value: unknown) => bob.records.set(key, bytes(JSON.stringify(value)))
  return { room, id, alice, bob, get, set }
}

test('records of the first format get what they lack, and lose false gaps', async () => {
  const { room, id, alice, bob, get, set } = await pair()
  const gap = { from: alice.agent, to: bob.agent, id: '01', reason: 'missing', atMs: 1 }
  set(`${id}/gaps`, [gap, { ...gap, id: '02', reason: 'abandoned' }])
  set(`${'f'.repeat(32)}/change/00`, { kind: 'update' })
  bob.records.set(`${id}/seen/03`, bytes(''))
  const list = get(registryKey)
  assert.equal(list.keys.length, 1)
  set(registryKey, { ...list, format: undefined, keys: [{ ...list.keys[0], madeMs: undefined }] })
  await room.restart(bob)
  assert.deepEqual(groupOf(bob, id).gaps, [gap])
  assert.deepEqual(get(`${'f'.repeat(32)}/change/00`), { order: 0, kind: 'update' })
  assert.deepEqual(
    ['03', '03-any'].map((name) => bob.records.has(`${id}/seen/${name}`)),
    [false, true],
  )
  assert.equal(get(registryKey).format, 2)
  assert.ok(get(registryKey).keys[0].madeMs > 0)
})

test('records of a later format are refused, and stay as they are', async () => {
  const { room, bob, get, set } = await pair()
  set(registryKey, { ...get(registryKey), format: 3 })
  const before = new Map(bob.records)
  await assert.rejects(room.restart(bob), { code: 'GROUP_STATE', message: /format 3/ })
  assert.deepEqual(new Map(bob.records), before)
})
