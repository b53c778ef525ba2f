// A peer that uses the same port announces addresses that lead to this agent itself.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'

test('an agent does not call its own address for a peer, and so sees no attack', async () => {
  const listen = ['/ip4/127.0.0.1/tcp/0']
  await using ann = await createAgent({ listen })
  await using bob = await createAgent({ listen })
  await ann.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  await ann.disconnect(bob.id)
  ann.sessions.learn({
    agent: bob.id,
    addresses: ann.addresses.map((one) => one.replace(/\/p2p\/.*/, '')),
  })
  const before = { ...ann.security.log.counts }
  const failed: string[] = []
  ann.sessions.watch((event) => void (event.kind === 'dial-failed' && failed.push(event.reason)))
  await ann.connect(bob.id)
  assert.deepEqual([failed, ann.security.log.counts], [[], before])
})
