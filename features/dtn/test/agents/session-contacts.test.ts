import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { BundleNode, MemoryBundleStore, staticRouter } from '@myelin/dtn'
import { createAgent } from '@myelin/node'
import { eventually, VirtualClock } from '@myelin/testkit'
import { contactsOverSessions, nodeOfAgent } from '../../src/feature/contacts/session-contacts.ts'

test('a neighbour that does not answer gets its bundles later in the same session', async () => {
  await using alice = await createAgent({ name: 'alice' })
  await using bob = await createAgent({ name: 'bob', listen: ['/memory/contacts-bob'] })
  await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  const clock = new VirtualClock()
  const node = new BundleNode({
    node: nodeOfAgent(alice.id),
    clock,
    random: systemRandom,
    store: new MemoryBundleStore(),
    router: staticRouter(),
  })
  bob.types.register<Uint8Array>({
    name: 'bundle',
    encode: (bytes) => bytes,
    decode: (value) => ({ ok: true, value }),
  })
  const outcomes = [new Error('not now'), Uint8Array.of(1)]
  let calls = 0
  bob.handle('bundle', () => {
    calls += 1
    const outcome = outcomes.shift()
    if (outcome instanceof Error) throw outcome
    return outcome
  })
  using _ = contactsOverSessions(alice, node, { clock, bundleBytesMax: 1e6 })
  const destination = `${nodeOfAgent(bob.id)}mail` as const
  await node.send({ destination: destination as never, payload: Uint8Array.of(7), lifetimeMs: 1e7 })

  await eventually(() => calls === 1 && node.neighbours.length === 0)
  assert.equal(node.usage.bundles, 1)
  await clock.advance(30_000)
  await eventually(() => node.usage.bundles === 0)
  assert.equal(calls, 2)
})
