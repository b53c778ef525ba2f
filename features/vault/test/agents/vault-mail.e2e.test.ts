// Agents that never have a session share a vault: through a relay, as bundles, and by radio.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { freeArea, onAir, radioAgent, trust } from '@myelin/fixtures/radios/radio-scene'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const log = { level: 'error' } as const
const rules = [{ may: ['read', 'write'] }] as const
const somewhere = () => [`/memory/${randomUUID()}`]

async function arrived(agent: NodeAgent, key: string): Promise<void> {
  const vault = await agent.vault.get('notes')
  await eventually(() => vault.lack === undefined && vault.get(key) !== undefined, onAir)
}

async function writeBothWays(ann: NodeAgent, bob: NodeAgent, bytes: number): Promise<void> {
  const vault = await ann.vault.create('notes')
  await vault.set('of ann', new Uint8Array(bytes))
  await vault.permit(bob.id, rules)
  const copy = await bob.vault.join('notes')
  await arrived(bob, 'of ann')
  await copy.set('of bob', 1)
  await arrived(ann, 'of bob')
  assert.ok(ann.peers().every(({ agent }) => agent !== bob.id))
}

describe('a vault without a session', { concurrency: true }, () => {
  test('agents that never run at the same time meet through a relay', async (t) => {
    const root = mkdtempSync(join(tmpdir(), 'myelin-vault-mail-'))
    t.after(() => rmSync(root, { recursive: true, force: true }))
    await using relay = await createAgent({ listen: somewhere(), log, relay: { isOn: true } })
    const start = (name: string, use = relay.addresses) =>
      createAgent({ name, home: join(root, name), log, relay: { use } })
    const alone = async (name: string, work: (agent: NodeAgent) => Promise<unknown>) => {
      await using agent = await start(name)
      await eventually(() => agent.mail.explain(name === 'ann' ? bobId : annId).path === 'relay')
      await work(agent)
    }
    const [annId, bobId] = await (async () => {
      await using ann = await start('ann', [])
      await using bob = await start('bob', [])
      for (const one of [ann, bob])
        await one.join(await relay.invite({ roles: ['member'] }), { roles: ['member'] })
      await Promise.all([trust(ann, bob), trust(bob, ann)])
      return [ann.id, bob.id] as const
    })()
    {
      // As if they had met before.
      await using ann = await start('ann')
      await using bob = await start('bob')
      ann.network.relay?.records.learn(bob.security.record())
      bob.network.relay?.records.learn(ann.security.record())
    }
    const large = new Uint8Array(300_000).fill(7)

    await alone('ann', async (ann) => {
      const vault = await ann.vault.create('notes')
      await vault.set('large', large)
      await vault.permit(bobId, rules)
    })
    await alone('bob', async (bob) => {
      await eventually(async () => (await bob.vault.offers()).length > 0)
      const copy = await bob.vault.join('notes', { signal: AbortSignal.abort() })
      assert.throws(() => copy.get('large'), /has not got its content yet/)
    })
    await alone('ann', (ann) =>
      eventually(() => ann.mail.box.stats.outbox.some(({ bytes }) => bytes > large.length)),
    )
    await alone('bob', async (bob) => {
      const copy = await bob.vault.join('notes')
      await arrived(bob, 'large')
      assert.equal(Buffer.compare(copy.get('large') as Uint8Array, large), 0)
      await copy.set('of bob', 1)
    })
    await alone('ann', async (ann) => {
      await arrived(ann, 'of bob')
      const vault = await ann.vault.get('notes')
      await vault.permit(relay.id, [{ may: ['read'] }])
      await vault.permit(relay.id, [])
      await vault.set('under the new key', 2)
    })
    await alone('bob', (bob) => arrived(bob, 'under the new key'))
  })

  test('agents meet by bundles that a third one carries', async () => {
    const options = { log, dtn: { isOn: true, routing: 'epidemic' } } as const
    await using courier = await createAgent({ ...options, listen: somewhere() })
    await using ann = await createAgent(options)
    await using bob = await createAgent(options)
    for (const one of [ann, bob])
      await one.join(await courier.invite({ roles: ['member'] }), { roles: ['member'] })
    await Promise.all([trust(ann, bob), trust(bob, ann)])
    ann.network.relay?.records.learn(bob.security.record())
    bob.network.relay?.records.learn(ann.security.record())
    await writeBothWays(ann, bob, 300_000)
  })

  test('agents meet by radio', async () => {
    const { radio } = await freeArea()
    await using ann = await radioAgent('ann', [radio], { log })
    await using bob = await radioAgent('bob', [radio], { log })
    await Promise.all([trust(ann, bob), trust(bob, ann)])
    await writeBothWays(ann, bob, 100)
  })
})
