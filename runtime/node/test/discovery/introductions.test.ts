// Who joins by a token for the swarm meets all that joined so.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { defineFeature } from '@myelin/feature'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, patientMs } from '@myelin/testkit'

const bounded = { timeout: patientMs(30_000) }
const listen = ['/ip4/127.0.0.1/tcp/0']

async function swarmOf(t: { after(end: () => Promise<void>): void }, ...names: string[]) {
  const alice = await createAgent({ name: 'alice', listen })
  t.after(() => alice.close())
  const others: NodeAgent[] = []
  for (const name of names) {
    const agent = await createAgent({ name, listen })
    t.after(() => agent.close())
    agent.handle('echo', ({ payload }) => payload)
    await agent.join(await alice.invite({ isSwarm: true, roles: ['member'] }), {
      roles: ['member'],
    })
    others.push(agent)
  }
  return [alice, ...others] as const
}

/** Resolves when the agent has ceased to trust the other. */
function whenForgotten(agent: NodeAgent, other: NodeAgent): Promise<void> {
  return new Promise((resolve) => {
    const watching = agent.trust.watch((id, _before, change) => {
      if (id !== other.id || change === 'added') return
      watching[Symbol.dispose]()
      resolve()
    })
  })
}

test(
  'agents that joined one swarm talk to each other, without its host too',
  bounded,
  async (t) => {
    const [alice, bob, carol] = await swarmOf(t, 'bob', 'carol')
    assert.ok(bob && carol)
    assert.equal(await bob.network.discovery.whenPeer('carol'), carol.id)
    assert.equal(await carol.network.discovery.whenPeer('bob'), bob.id)
    await alice.close()
    const { payload } = await bob.request('carol', 'echo', new Uint8Array([1, 2, 3]))
    assert.deepEqual(payload, new Uint8Array([1, 2, 3]))
  },
)

test('a token for one agent alone introduces nobody', bounded, async (t) => {
  const [alice, bob] = await swarmOf(t, 'bob')
  assert.ok(bob)
  await using guest = await createAgent({ name: 'guest', listen })
  await guest.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  // What comes after it has been introduced says that the guest has not.
  await using carol = await createAgent({ name: 'carol', listen })
  await carol.join(await alice.invite({ isSwarm: true, roles: ['member'] }), {
    roles: ['member'],
  })
  await bob.network.discovery.whenPeer('carol')
  assert.equal(bob.trust.get(guest.id), undefined)
  assert.deepEqual(
    guest.trust.list().map(({ agent }) => agent),
    [alice.id],
  )
})

test(
  'whoever is removed from the swarm, or leaves its host, is a stranger to the others again',
  bounded,
  async (t) => {
    const [alice, bob, carol, dora] = await swarmOf(t, 'bob', 'carol', 'dora')
    assert.ok(bob && carol && dora)
    await Promise.all([bob, dora].map((agent) => agent.network.discovery.whenPeer('carol')))
    await bob.network.discovery.whenPeer('dora')
    const forgotten = whenForgotten(bob, carol)
    await alice.trust.remove(carol.id)
    await forgotten
    assert.ok(bob.trust.get(dora.id))

    const left = whenForgotten(bob, dora)
    await bob.trust.remove(alice.id)
    await left
    assert.deepEqual(bob.trust.list(), [])
  },
)

test('an agent that was removed here stays out, whoever introduces it', bounded, async (t) => {
  const [alice, bob] = await swarmOf(t, 'bob')
  assert.ok(bob)
  await using carol = await createAgent({ name: 'carol', listen })
  await bob.trust.remove(carol.id)
  await carol.join(await alice.invite({ isSwarm: true, roles: ['member'] }), {
    roles: ['member'],
  })
  await using dora = await createAgent({ name: 'dora', listen })
  await dora.join(await alice.invite({ isSwarm: true, roles: ['member'] }), {
    roles: ['member'],
  })
  await bob.network.discovery.whenPeer('dora')
  assert.equal(bob.trust.get(carol.id), undefined)
})

test('introduced agents are known after a restart, in the roles of who introduced them', {
  ...bounded,
  tags: ['slow'],
}, async (t) => {
  const [alice, bob] = await swarmOf(t, 'bob')
  assert.ok(bob)
  const home = mkdtempSync(join(tmpdir(), 'myelin-introduced-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  {
    await using carol = await createAgent({ name: 'carol', home, listen })
    await carol.join(await alice.invite({ isSwarm: true }), { roles: ['observer'] })
    await carol.network.discovery.whenPeer('bob')
    assert.deepEqual(carol.trust.get(bob.id)?.roles, ['observer'])
  }
  await alice.close()
  await using carol = await createAgent({ name: 'carol', home, listen })
  assert.equal(await carol.network.discovery.whenPeer('bob'), bob.id)
})

test(
  'introductions by an agent whose swarm was not joined count for nothing',
  bounded,
  async () => {
    await using mallory = await createAgent({ name: 'mallory', listen })
    await using bob = await createAgent({ name: 'bob', listen })
    await using carol = await createAgent({ name: 'carol', listen })
    // For itself alone: bob agreed to meet nobody else.
    await bob.join(await mallory.invite({ roles: ['member'] }), { roles: ['member'] })
    await mallory.trust.add({ ...entryOf(mallory, bob), swarm: 'member' })
    await carol.join(await mallory.invite({ isSwarm: true, roles: ['member'] }), {
      roles: ['member'],
    })
    for (let i = 0; i < 3; i += 1) await mallory.sessions.ping(bob.id)
    assert.equal(bob.trust.get(carol.id), undefined)
  },
)

function entryOf(agent: NodeAgent, other: NodeAgent) {
  const entry = agent.trust.get(other.id)
  assert.ok(entry)
  return entry
}

test(
  'a member that connects while a feature of its host opens is told of the others',
  bounded,
  async (t) => {
    const home = mkdtempSync(join(tmpdir(), 'myelin-introductions-'))
    t.after(() => rmSync(home, { recursive: true, force: true }))
    const host = { home, listen: ['/memory/introductions-slow-host'] }
    await using bob = await createAgent({ listen })
    await using carol = await createAgent({ listen })
    {
      await using alice = await createAgent(host)
      await bob.join(await alice.invite({ isSwarm: true, roles: ['member'] }), {
        roles: ['member'],
      })
      await carol.join(await alice.invite({ isSwarm: true, roles: ['member'] }), {
        roles: ['member'],
      })
      await eventually(() => bob.trust.get(carol.id))
    }
    await bob.trust.lapse(carol.id)
    assert.equal(bob.trust.get(carol.id), undefined)
    const slow = defineFeature({
      name: 'slow',
      isConfigured: () => true,
      async open({ fabric }) {
        for (const member of [bob, carol]) {
          await member.connect(fabric.addresses[0] as string)
          await eventually(() => fabric.known(member.id)?.record)
        }
        return {}
      },
    })
    await using _alice = await createAgent({ ...host, features: [slow] })
    await eventually(() => bob.trust.get(carol.id), { withinMs: 5000 })
  },
)
