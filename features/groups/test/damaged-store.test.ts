// A store with bad records opens. They are kept aside and named in the log.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { bytes, type Guest, groupOf, Room, read } from '@myelin/fixtures/groups/room'
import { memoryGroupStore, sealedGroupStore } from '../src/index.ts'

const junk = bytes('\u007f\u007f\u007f\u007f{')

async function pair() {
  const room = new Room()
  const { id, guests } = await room.group(2)
  const [alice, bob] = guests as [Guest, Guest]
  return { room, id, alice, bob }
}

test('a group goes on without the records that it can spare', async () => {
  const { room, id, alice, bob } = await pair()
  const names = ['ballots', 'lineage', 'change/00', 'outgoing/9', 'waiting/9', 'inbox/9']
  const keys = [...names.map((name) => `${id}/${name}`), 'book']
  for (const key of keys) bob.records.set(key, junk)
  await room.restart(bob)
  for (const key of keys) {
    assert.deepEqual(bob.records.get(`aside/${key}`), junk)
    assert.ok(room.logged.some(({ record }) => record === key))
  }
  await groupOf(alice, id).update()
  await assert.rejects(groupOf(alice, id).send('note', 'text' as never), { code: 'GROUP_INPUT' })
  await groupOf(alice, id).send('note', bytes('still here'))
  await room.settle()
  assert.deepEqual(await read(bob, id), ['still here'])
})

test('a group with damaged keys is set aside, the others open, and an invitation brings it back', async () => {
  const { room, id, alice, bob } = await pair()
  const other = await bob.groups.create('other', { suite: 1 })
  const key = [...bob.records.keys()].find((name) => name.startsWith(id) && name.endsWith('/state'))
  bob.records.set(key as string, junk)
  await room.restart(bob)
  assert.deepEqual(
    bob.groups.list().map((group) => group.id),
    [other.id],
  )
  assert.deepEqual(bob.records.get(`aside/${key}`), junk)
  assert.ok(room.logged.some(({ event, group }) => event === 'group-set-aside' && group === id))
  await room.add(alice, bob, id)
  assert.equal(groupOf(bob, id).authenticator, groupOf(alice, id).authenticator)
})

test('a stored invitation that never ends gets an end', async () => {
  const { room, alice, bob } = await pair()
  const book = JSON.parse(Buffer.from(bob.records.get('book') ?? '').toString())
  const terms = { name: 'x', suite: 1, members: 1, text: '', expiresMs: 2 ** 53 - 1 }
  const invitations = [null, { ...terms, group: 'ee'.repeat(16), from: alice.agent }]
  bob.records.set('book', bytes(JSON.stringify({ ...book, invitations })))
  await room.restart(bob)
  const ends = bob.groups.invitations().map(({ expiresMs }) => new Date(expiresMs).toISOString())
  assert.equal(ends.length, 1)
})

test('a record that cannot be decrypted is set aside, unless the key is wrong', async () => {
  const records = new Map<string, Uint8Array>()
  const { logged, logger } = new Room()
  const storeWith = (key: number) =>
    sealedGroupStore(memoryGroupStore(records), new Uint8Array(32).fill(key), systemRandom, logger)
  await storeWith(1).write(new Map([['a', bytes('a')]]))
  records.set('b', junk)
  await assert.rejects(storeWith(2).read('a'), { code: 'GROUP_STATE' })
  assert.deepEqual(await storeWith(1).read(''), [['a', bytes('a')]])
  assert.deepEqual([...records.keys()], ['a', 'aside/b'])
  assert.deepEqual(logged, [{ event: 'group-record-set-aside', record: 'b' }])
})
