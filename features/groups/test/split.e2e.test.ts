// Real agents withdraw an invitation, and remove each other from their group.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { localControl } from '../../../runtime/daemon/src/control/local-control.ts'
import { createAgent } from '../../../runtime/node/src/index.ts'

test('agents hear of a withdrawn invitation, and of admins that remove each other', async () => {
  await using alice = await createAgent({ name: 'alice' })
  await using bob = await createAgent({ name: 'bob', listen: ['/ip4/127.0.0.1/tcp/0'] })
  await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const ours = await alice.groups.create('team')
  const hasInvitations = (count: number) =>
    eventually(async () => (await bob.groups.invitations()).length === count)
  await ours.invite(bob.id)
  await hasInvitations(1)
  await localControl({ agent: alice, clock }).call('group-withdraw', {
    group: 'team',
    agent: bob.id,
  })
  await hasInvitations(0)
  await ours.invite(bob.id)
  await hasInvitations(1)
  const theirs = await bob.groups.join('team')
  await ours.amend({ admins: [alice.id, bob.id] })
  await eventually(() => theirs.isAdmin)
  await Promise.all([ours.remove(bob.id), theirs.remove(alice.id)])
  await eventually(() => ours.rivals.length + theirs.rivals.length === 2)
  assert.deepEqual([ours.rivals, theirs.rivals], [[bob.id], [alice.id]])
})
