// A join token is good for one use, whoever shows it and however (docs/guides/access/permissions.md).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

test('a token is spent by an agent that is trusted already, and changes none of its roles', async () => {
  verifies('R003')
  await using bob = await createAgent({ name: 'bob' })
  const trust = [{ agent: bob.id, roles: ['observer'] }]
  await using alice = await createAgent({ name: 'alice', listen: ['/memory/spent'], trust })
  await using carol = await createAgent({ name: 'carol' })
  const token = await alice.invite({ roles: ['coordinator'] })
  await bob.join(token)
  assert.deepEqual(alice.trust.get(bob.id)?.roles, ['observer'])
  await assert.rejects(carol.join(token), { code: 'SESSION_TOKEN_UNKNOWN' })
})

test('a token that is shown in an open session is spent too', async () => {
  await using alice = await createAgent({ name: 'alice', listen: ['/memory/spent-open'] })
  await using bob = await createAgent({ name: 'bob' })
  await using carol = await createAgent({ name: 'carol' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const second = await alice.invite({ roles: ['coordinator'] })
  await bob.join(second)
  await assert.rejects(carol.join(second), { code: 'SESSION_TOKEN_UNKNOWN' })
})

test('a token in the hands of an agent that was removed is worth nothing afterwards', async () => {
  await using alice = await createAgent({ name: 'alice', listen: ['/memory/spent-removed'] })
  await using bob = await createAgent({ name: 'bob' })
  await using carol = await createAgent({ name: 'carol' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const spare = await alice.invite({ roles: ['coordinator'] })
  await alice.trust.remove(bob.id)
  await assert.rejects(bob.join(spare), { code: 'SESSION_NOT_TRUSTED' })
  await assert.rejects(carol.join(spare), { code: 'SESSION_TOKEN_UNKNOWN' })
})
