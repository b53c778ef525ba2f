// One interface for all places where a cluster can keep its values, locks and decisions.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { etcdServer, natsServer, type Server } from '@myelin/fixtures/servers/servers'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'
import { partsOf } from '../../src/locks/cluster-lock.ts'
import { take, told } from './store-scene.ts'

const bytes = (value: string) => new TextEncoder().encode(value)
const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value)

interface Place {
  readonly name: string
  readonly skip?: string | false
  /** Undefined if the members keep everything themselves. */
  readonly open?: () => Promise<Pick<Server, 'url' | typeof Symbol.asyncDispose>>
}

let count = 0
const places: readonly Place[] = [
  { name: 'its members' },
  {
    name: 'memory',
    open: async () => {
      count += 1
      return { url: `memory://test-${count}`, [Symbol.asyncDispose]: async () => {} }
    },
  },
  { name: 'etcd', skip: skipWithoutTool('etcd'), open: () => etcdServer() },
  { name: 'NATS', skip: skipWithoutTool('nats-server'), open: () => natsServer() },
]

for (const { name, skip = false, open } of places) {
  test(`a cluster that keeps everything in ${name}`, { skip }, async (t) => {
    await using opened = new AsyncDisposableStack()
    const server = open === undefined ? undefined : opened.use(await open())
    const agents: NodeAgent[] = []
    for (const own of ['ann', 'ben', 'cem']) {
      const agent = await createAgent({ name: own, listen: ['/ip4/127.0.0.1/tcp/0'] })
      opened.defer(() => agent.close({ drainMs: 0 }))
      for (const other of agents)
        await agent.join(await other.invite({ roles: ['member'] }), { roles: ['member'] })
      agents.push(agent)
    }
    const members = agents.map(({ id }) => id)
    await Promise.all(agents.map(({ cluster }) => cluster.start(members, { at: server?.url })))
    const [ann, ben, cem] = agents.map(({ cluster }) => cluster) as [Cluster, Cluster, Cluster]

    await t.test('stores values, each with a revision that rises', () => storesValues(ann, ben))
    await t.test('takes all keys', () => takesKeys(ann, ben))
    await t.test('lets one of several agents change a value', () => countsTogether(agents))
    await t.test('tells of changes in order', () => tellsChanges(ann, ben))
    await t.test('goes on behind a cursor', () => resumes(ann, ben))
    await t.test('gives turns at a lock evenly', () => takesTurns(agents))
    await t.test('gives a lock to one agent at a time', () => locks(ann, ben))
    await t.test('protects with a lock what has no conditions', () => countsInTurn(agents))
    await t.test('writes only while a lock is held', () => writesUnderLock(ann, ben))
    await t.test('decides by majority', () => decides(agents))
    await t.test('frees the lock of an agent that has disappeared', async () => {
      const { fence } = await cem.lock('gone', { ttlMs: 500 })
      await agents[2]?.close({ drainMs: 0 })
      await using lock = await ann.lock('gone', { ttlMs: 500 })
      assert.ok(lock.fence > fence)
    })
  })
}

for (const { name, skip = false, start } of [
  { name: 'etcd', skip: skipWithoutTool('etcd'), start: () => etcdServer() },
  { name: 'NATS', skip: skipWithoutTool('nats-server'), start: () => natsServer() },
])
  test(`an agent gets all changes again after ${name} was killed`, {
    skip,
    tags: ['slow'],
  }, async () => {
    await using server = await start()
    await using agent = await createAgent({ name: 'ann' })
    await using other = await createAgent({ name: 'ben' })
    for (const { cluster } of [agent, other]) await cluster.start([], { at: server.url })
    const seen = Promise.withResolvers<string>()
    using _watch = agent.cluster.watch((event) => {
      if (event.kind === 'value') seen.resolve(event.key)
    })
    await server.kill()
    await server.start()
    const put = () => other.cluster.put('rate', bytes('0.1')).catch(() => undefined)
    await eventually(async () => (await put()) !== undefined, { withinMs: 60_000 })
    assert.equal(await seen.promise, 'rate')
  })

test('an agent refuses the address of a store that cannot be used, and stays outside', async () => {
  await using agent = await createAgent({ name: 'ann' })
  const start = (at: string) => agent.cluster.start([], { at })
  await assert.rejects(start('redis://127.0.0.1:6379'), { code: 'ENGINE_OPTION' })
  const nobody = `etcd://127.0.0.1:${await freePort()}`
  await assert.rejects(start(nobody), { code: 'CONSENSUS_NO_QUORUM' })
  assert.equal(agent.cluster.isMember, false)
})

type Cluster = NodeAgent['cluster']

async function storesValues(ann: Cluster, ben: Cluster): Promise<void> {
  assert.equal(await ann.get('rate'), undefined)
  const first = await ann.put('rate', bytes('0.1'))
  assert.deepEqual([first.isDone, text((await ben.get('rate'))?.value)], [true, '0.1'])
  assert.equal((await ben.get('rate'))?.revision, first.revision)
  const refused = await ben.put('rate', bytes('0.2'), { if: 0 })
  assert.deepEqual([refused.isDone, refused.revision], [false, first.revision])
  const second = await ben.put('rate', bytes('0.2'), { if: first.revision })
  assert.ok(second.isDone && second.revision > first.revision)
  assert.equal((await ann.delete('rate', { if: first.revision })).isDone, false)
  assert.equal((await ann.delete('rate', { if: second.revision })).isDone, true)
  assert.equal(await ben.get('rate'), undefined)
  assert.deepEqual(await ben.list(), [])
  const third = await ben.put('rate', bytes(''), { if: 0 })
  assert.ok(third.isDone && third.revision > second.revision)
  assert.equal((await ann.get('rate'))?.value.length, 0)
  assert.equal((await ann.delete('rate')).isDone, true)
}

async function takesKeys(ann: Cluster, ben: Cluster): Promise<void> {
  const keys = ['.a..b.', 'a', 'a b', 'a/b/c', 'a=3D', 'a>*', 'grün/Öl', '🐝']
  for (const key of keys) await ann.put(key, bytes(key))
  assert.deepEqual(await ben.list(), keys.toSorted())
  assert.deepEqual(await ben.list('a/b'), ['a/b/c'])
  for (const key of keys) assert.equal(text((await ben.get(key))?.value), key)
  for (const key of keys) await ben.delete(key)
  assert.deepEqual(await ann.list(), [])
}

async function countsTogether(agents: readonly NodeAgent[]): Promise<void> {
  const each = 5
  const add = async ({ cluster }: NodeAgent) => {
    for (let done = 0; done < each; ) {
      const found = await cluster.get('sum')
      const next = bytes(String(Number(text(found?.value) ?? 0) + 1))
      if ((await cluster.put('sum', next, { if: found?.revision ?? 0 })).isDone) done += 1
    }
  }
  await Promise.all(agents.map(add))
  assert.equal(text((await agents[0]?.cluster.get('sum'))?.value), String(each * agents.length))
}

async function tellsChanges(ann: Cluster, ben: Cluster): Promise<void> {
  const seen: string[] = []
  const all = Promise.withResolvers<void>()
  using _watch = ben.watch((event) => {
    if (event.kind === 'value' && event.key.startsWith('told-')) seen.push(event.key)
    if (seen.length === 4) all.resolve()
  })
  for (const key of ['told-1', 'told-2', 'told-3']) await ann.put(key, bytes('x'))
  await ann.delete('told-1')
  await all.promise
  assert.deepEqual(seen, ['told-1', 'told-2', 'told-3', 'told-1'])
}

async function resumes(ann: Cluster, ben: Cluster): Promise<void> {
  const stop = new AbortController()
  const options = { prefix: 'read/', signal: stop.signal }
  const changes = ben.changes(options)
  for (const key of ['read/1', 'read/2', 'read/3']) await ann.put(key, bytes(key))
  const all = await take(changes, 3)
  assert.deepEqual(told(all), ['set read/1 read/1', 'set read/2 read/2', 'set read/3 read/3'])
  assert.deepEqual(await take(ann.changes({ ...options, after: all[0]?.cursor }), 2), all.slice(1))
  const whole = await take(ann.changes({ ...options, after: '' }), 4)
  assert.deepEqual(told(whole), ['reset read/', ...told(all)])
  stop.abort()
}

async function takesTurns(agents: readonly NodeAgent[]): Promise<void> {
  const turns = agents.map(() => 0)
  const first = await agents[0]!.cluster.lock('even')
  const compete = async ({ cluster }: NodeAgent, at: number) => {
    while (turns.reduce((sum, one) => sum + one) < 90) {
      await using _lock = await cluster.lock('even')
      await cluster.get('nothing')
      turns[at]! += 1
    }
  }
  const competing = Promise.all(agents.map(compete))
  await letOthersWork(agents[0]!.cluster)
  await first[Symbol.asyncDispose]()
  await competing
  assert.ok(Math.max(...turns) <= 1.5 * Math.min(...turns), `${turns}`)
}

async function locks(ann: Cluster, ben: Cluster): Promise<void> {
  const first = await ann.lock('printer')
  let isTaken = false
  const waiting = ben.lock('printer').then((lock) => {
    isTaken = true
    return lock
  })
  await letOthersWork(ben)
  assert.equal(isTaken, false)
  await first[Symbol.asyncDispose]()
  await using second = await waiting
  assert.ok(second.fence > first.fence)
  assert.equal(second.signal.aborted, false)
}

/** Others could take a lock in this time if they were allowed to. */
async function letOthersWork(cluster: Cluster): Promise<void> {
  for (let i = 0; i < 10; i += 1) {
    await cluster.get('nothing')
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}

async function countsInTurn(agents: readonly NodeAgent[]): Promise<void> {
  const each = 3
  const fences: number[] = []
  const add = async ({ cluster }: NodeAgent) => {
    for (let i = 0; i < each; i += 1) {
      await using lock = await cluster.lock('turn')
      fences.push(lock.fence)
      const found = await cluster.get('turns')
      await letOthersWork(cluster)
      await cluster.put('turns', bytes(String(Number(text(found?.value) ?? 0) + 1)))
    }
  }
  await Promise.all(agents.map(add))
  assert.equal(text((await agents[0]?.cluster.get('turns'))?.value), String(each * agents.length))
  assert.deepEqual(
    fences,
    fences.toSorted((a, b) => a - b),
  )
  assert.equal(new Set(fences).size, fences.length)
}

async function decides(agents: readonly NodeAgent[]): Promise<void> {
  for (const [i, { cluster }] of agents.entries())
    cluster.judge('rate', (value) => Number(text(value)) < [0.5, 0.5, 0.01][i]!)
  const [ann, ben] = agents.map(({ cluster }) => cluster) as [Cluster, Cluster]
  const accepted = await ann.propose('rate', bytes('0.1'))
  assert.deepEqual([accepted.outcome, accepted.level], ['accepted', 'raft'])
  assert.deepEqual(new Set(accepted.voters), new Set(agents.map(({ id }) => id)))
  assert.equal((await ben.propose('rate', bytes('0.9'))).outcome, 'rejected')
  // Nobody has a judge for this one.
  assert.equal((await ben.propose('lunch', bytes('soup'), { timeoutMs: 300 })).outcome, 'rejected')
}

async function writesUnderLock(ann: Cluster, ben: Cluster): Promise<void> {
  await using lock = await ann.lock('fenced', { ttlMs: 3000 })
  const keys = Array.from({ length: 20 }, (_, i) => `fenced/${i}`)
  await Promise.all(keys.map((key) => ann.put(key, bytes('held'), { lock })))
  assert.equal((await ann.put('fenced/0', bytes('new'), { lock, if: 0 })).isDone, false)
  assert.equal((await ann.delete('fenced/1', { lock })).isDone, true)
  // The cluster ends the lock, and its holder does not know.
  await partsOf(lock)?.release()
  await using _next = await ben.lock('fenced')
  await assert.rejects(ann.put('fenced/0', bytes('lost'), { lock }), /"fenced" is lost/)
  assert.equal(text((await ben.get('fenced/0'))?.value), 'held')
  assert.equal((await ben.list('fenced/')).length, keys.length - 1)
}
