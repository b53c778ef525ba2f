// An agent is restored from a backup, which holds no groups. Its group still lists it: a member asks it in again, and it is back in
// its old place, with mail that was sent to it meanwhile.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { Group } from '@myelin/groups'
import {
  confirmRestore,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { eventually } from '@myelin/testkit'

async function enter(host: Group, guest: NodeAgent): Promise<Group> {
  await host.invite(guest.id)
  await eventually(async () => (await guest.groups.invitations()).length > 0)
  return await guest.groups.join('team')
}

async function next(group: Group): Promise<string | undefined> {
  for await (const { payload, ack } of group.messages()) {
    await ack()
    return utf8Decode(payload)
  }
  return undefined
}

test('a restored agent comes back into its group when a member asks it in', {
  tags: ['slow'],
}, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-restored-'))
  t.after(() => rmSync(root, { recursive: true }))
  const place = (name: string) => join(root, name)
  const start = (home: string) =>
    createAgent({ name: 'alice', home: place(home), listen: ['/memory/restored-alice'] })
  const lost = await start('lost')
  const bob = await createAgent({ name: 'bob', listen: ['/memory/restored-bob'] })
  const carol = await createAgent({ name: 'carol' })
  for (const agent of [bob, carol])
    await agent.join(await lost.invite({ roles: ['member'] }), { roles: ['member'] })
  await carol.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const team = await lost.groups.create('team', { invites: 'admins' })
  const [bobs, carols] = [await enter(team, bob), await enter(team, carol)]
  await eventually(() => bobs.members.length === 3)
  await saveFolder({ folder: place('lost'), target: place('backup') })
  await lost.close()
  const sent = bob.send(lost.id, 'data', utf8Encode('meanwhile'), { receipt: 'stored' })

  await restoreFolder({ from: place('backup'), folder: place('new') })
  await confirmRestore(place('new'))
  const alice = await start('new')
  for (const agent of [bob, carol]) await agent.connect(alice.id)
  await sent
  const back = await enter(carols, alice)
  await eventually(() => bobs.authenticator === back.authenticator)
  assert.deepEqual([back.members.length, back.isAdmin], [3, true])
  await back.send('note', utf8Encode('I am back'))
  assert.equal(await next(bobs), 'I am back')
  await bobs.send('note', utf8Encode('good'))
  assert.equal(await next(back), 'good')
  // A member that has the group is not bothered.
  await carols.invite(bob.id)
  await carols.send('note', utf8Encode('last'))
  assert.equal(await next(bobs), 'last')
  assert.deepEqual(await bob.groups.invitations(), [])
  const mail = await alice.mail.inbox({ types: ['data'] }).next()
  assert.equal(utf8Decode(mail?.payload as Uint8Array), 'meanwhile')
  for (const agent of [alice, bob, carol]) await agent.close()
})
