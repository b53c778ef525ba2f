import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { createAgent, localControl } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

const dtn = { isOn: true }

test('a bundle reaches an agent that was never there with its sender, though the node between restarts', {
  tags: ['slow'],
}, async (t) => {
  verifies('R228')
  const home = mkdtempSync(join(tmpdir(), 'myelin-relay-'))
  t.after(() => rmSync(home, { recursive: true }))
  const startRelay = () =>
    createAgent({ name: 'relay', home, passphrase: 'quiet', listen: ['/memory/dtn-relay'], dtn })
  const before = await startRelay()
  await using bob = await createAgent({ name: 'bob', dtn })
  await bob.join(await before.invite({ roles: ['member'] }), { roles: ['member'] })
  await bob.disconnect(before.id)
  const alice = await createAgent({ name: 'alice', dtn })
  await alice.join(await before.invite({ roles: ['member'] }), { roles: ['member'] })
  const payload = utf8Encode('all well')
  const destination = `dtn://${bob.id}/box` as const
  await alice.network.bundles?.node.send({ destination, payload, lifetimeMs: 60_000 })
  await eventually(() => before.network.bundles?.node.usage.bundles === 1)
  await alice.close()
  await before.close()
  await using after = await startRelay()
  assert.equal(after.network.bundles?.node.usage.bundles, 1)
  await bob.connect(after.id)
  await using control = localControl({ agent: bob, clock: systemClock })
  const received = await control.call('bundle-receive', {})
  assert.equal(utf8Decode(received.payload), 'all well')
  assert.equal(received.source, `dtn://${alice.id}/`)
})

test('an agent without a bundle node says how to have one; one that has it lists what it keeps', async () => {
  await using none = await createAgent({ name: 'none' })
  await using closed = localControl({ agent: none, clock: systemClock })
  await assert.rejects(closed.call('bundles', {}), { code: 'NODE_BUNDLES', message: /dtn\.isOn/ })
  await using agent = await createAgent({
    dtn: { isOn: true, listen: ['/ip4/127.0.0.1/tcp/0/tcpcl'] },
  })
  await using control = localControl({ agent, clock: systemClock })
  const sent = await control.call('bundle-send', {
    to: 'ipn:7.1',
    payload: utf8Encode('x'),
  })
  const { bundles, addresses } = await control.call('bundles', {})
  assert.match(addresses[0] ?? '', /^\/ip4\/127\.0\.0\.1\/tcp\/\d+\/tcpcl$/)
  assert.deepEqual(
    bundles.map(({ id, destination }) => [id, destination]),
    [[sent.id, 'ipn:7.1']],
  )
  const shown = await control.call('bundle-show', { id: sent.id })
  assert.equal(shown.bundle.bytes, shown.bytes.length)
  assert.match(agent.metrics.text(), /^myelin_bundles_kept 1$/m)
  await assert.rejects(control.call('bundle-show', { id: 'x' }), { code: 'NODE_CONTROL' })
})
