// Three agents that form a cluster, over TCP on loopback and with their logs on disk.

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'

const names = ['a', 'b', 'c'] as const
const agents = new Map<string, NodeAgent>()
let folder = ''

async function start(name: string): Promise<NodeAgent> {
  const home = join(folder, name)
  const agent = await createAgent({ name, home, listen: ['/ip4/127.0.0.1/tcp/0'] })
  agents.set(name, agent)
  return agent
}

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-cluster-'))
  const [a, b, c] = (await Promise.all(names.map(start))) as [NodeAgent, NodeAgent, NodeAgent]
  await b.join(await a.invite({ roles: ['member'] }), { roles: ['member'] })
  await c.join(await a.invite({ roles: ['member'] }), { roles: ['member'] })
  await c.join(await b.invite({ roles: ['member'] }), { roles: ['member'] })
  await Promise.all([a, b, c].map((agent) => agent.cluster.start([a.id, b.id, c.id])))
})

after(async () => {
  await Promise.all([...agents.values()].map((agent) => agent.close({ drainMs: 0 })))
  await rm(folder, { recursive: true, force: true })
})

const agentOf = (name: string) => agents.get(name) as NodeAgent
const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString()
const bytes = (value: string) => new TextEncoder().encode(value)

test('a value that one agent stores is there for the others at once', async () => {
  verifies('R043')
  const stored = await agentOf('a').cluster.put('rate', bytes('0.1'))
  assert.equal(stored.isDone, true)
  assert.equal(text((await agentOf('b').cluster.get('rate'))?.value), '0.1')
  const late = await agentOf('c').cluster.put('rate', bytes('0.2'), { if: 0 })
  assert.deepEqual(late, { isDone: false, revision: stored.revision })
})

test('a lock belongs to one agent, and its number rises when it changes hands', async () => {
  const first = await agentOf('a').cluster.lock('printer')
  const waiting = agentOf('b').cluster.lock('printer')
  const isTaken = await Promise.race([waiting.then(() => true), agentOf('c').cluster.get('x')])
  assert.equal(isTaken, undefined)
  await first[Symbol.asyncDispose]()
  await using second = await waiting
  assert.ok(second.fence > first.fence)
})

test('members vote on a proposal', async () => {
  verifies('R079')
  for (const [name, most] of [
    ['a', 0.5],
    ['b', 0.5],
    ['c', 0.01],
  ] as const)
    agentOf(name).cluster.judge('learning-rate', (value) => Number(text(value)) <= most)
  const decide = async (rate: string) =>
    (await agentOf('b').cluster.propose('learning-rate', bytes(rate))).outcome
  assert.equal(await decide('0.1'), 'accepted')
  assert.equal(await decide('0.9'), 'rejected')
})

test('a cluster of four goes on although one of them is away or lies', {
  tags: ['slow'],
}, async () => {
  verifies('R042', 'R093')
  const four = await Promise.all(
    ['p', 'q', 'r', 's'].map((name) => createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'] })),
  )
  try {
    for (const [i, agent] of four.entries())
      for (const other of four.slice(0, i))
        await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    const members = four.map(({ id }) => id)
    // Both spellings found the same cluster.
    await Promise.all(
      four.map(({ cluster }, i) =>
        cluster.start(members, { tolerates: i < 2 ? 'byzantine' : 'lies' }),
      ),
    )
    const [p, q, r, s] = four as [NodeAgent, NodeAgent, NodeAgent, NodeAgent]
    await p.cluster.put('rate', bytes('0.1'))
    assert.equal(text((await q.cluster.get('rate'))?.value), '0.1')
    // The one that leads is away, so the others have to replace it.
    const { leader, tolerates } = await p.cluster.status()
    assert.equal(tolerates, 'lies')
    await four.find(({ id }) => id === leader)?.close({ drainMs: 0 })
    const [first, second] = [p, q, r, s].filter(({ id }) => id !== leader) as [NodeAgent, NodeAgent]
    await first.cluster.put('rate', bytes('0.2'))
    assert.equal(text((await second.cluster.get('rate'))?.value), '0.2')
    await assert.rejects(second.cluster.change([{ kind: 'remove', node: p.id }]), {
      code: 'NODE_CLUSTER',
    })
  } finally {
    await Promise.all(four.map((agent) => agent.close({ drainMs: 0 })))
  }
})

test('a cluster that tolerates lies takes in an agent when two members want it', async () => {
  verifies('R042', 'R093')
  const names = ['p', 'q', 'r', 's', 't']
  const five = await Promise.all(
    names.map((name) => createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'] })),
  )
  try {
    for (const [i, agent] of five.entries())
      for (const other of five.slice(0, i))
        await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
    const founders = five.slice(0, 4).map(({ id }) => id)
    await Promise.all(five.map((agent) => agent.cluster.start(founders, { tolerates: 'lies' })))
    const [p, q, r, , t] = five as [NodeAgent, NodeAgent, NodeAgent, NodeAgent, NodeAgent]
    await p.cluster.put('rate', bytes('0.1'))
    const change = [{ kind: 'voter', node: t.id }] as const
    await Promise.all([p, r].map((agent) => agent.cluster.change(change)))
    // The others may follow a moment later.
    const votersOf = async () => (await q.cluster.status()).members.voters.length
    await eventually(async () => (await votersOf()) >= 5)
    assert.equal(await votersOf(), 5)
    assert.equal(text((await t.cluster.get('rate'))?.value), '0.1')
    await t.cluster.put('rate', bytes('0.2'))
    assert.equal(text((await q.cluster.get('rate'))?.value), '0.2')
  } finally {
    await Promise.all(five.map((agent) => agent.close({ drainMs: 0 })))
  }
})

test('the cluster goes on without its leader, which catches up when it is back', {
  tags: ['slow'],
}, async () => {
  verifies('R045')
  await agentOf('a').cluster.put('before', bytes('the loss'))
  const { leader } = await agentOf('a').cluster.status()
  const name = names.find((one) => agentOf(one).id === leader) ?? 'a'
  const [other = 'b'] = names.filter((one) => one !== name)
  await agentOf(name).close({ drainMs: 0 })
  await agentOf(other).cluster.put('after', bytes('the leader'))
  const { leader: next, term } = await agentOf(other).cluster.status()
  assert.notEqual(next, leader)
  const back = await start(name)
  assert.equal(text((await back.cluster.get('after'))?.value), 'the leader')
  assert.equal(text((await back.cluster.get('before'))?.value), 'the loss')
  assert.equal((await back.cluster.status()).term, term)
})
