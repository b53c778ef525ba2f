import { mock } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '@myelin/testkit'
import { bothWays, codeOf, type Scene } from './both-ways.ts'

const bytes = (...values: number[]) => Uint8Array.from(values)

async function found({ owner, peer }: Scene): Promise<void> {
  await Promise.all([owner, peer].map(({ cluster }) => cluster.start([owner.id, peer.id])))
  await owner.cluster.list()
}

bothWays(
  'values of a cluster are stored in order, under conditions, and watched',
  async (scene) => {
    await found(scene)
    const { cluster } = scene.agent
    const events: unknown[] = []
    using _ = cluster.watch((event) => events.push(event))
    const changes = cluster.changes({ prefix: 'a' })
    const reused = bytes(1)
    const writes = [cluster.put('a', reused), cluster.delete('a'), cluster.put('a', bytes(2))]
    reused.fill(9)
    const [, , last] = await Promise.all(writes)
    const refused = await cluster.put('a', bytes(3), { if: 0 })
    const read = []
    for await (const { kind, value } of changes) if (read.push([kind, value]) === 3) break
    await eventually(() => events.length === 3)
    const stored = await cluster.get('a')
    const { members, matches, tolerates } = await cluster.status()
    return {
      value: [stored?.value, stored?.revision === last?.revision, await cluster.get('none')],
      refused: refused.isDone,
      keys: await cluster.list(),
      read,
      events,
      status: [members.voters.length, matches instanceof Map, tolerates],
    }
  },
  {
    value: [bytes(2), true, undefined],
    refused: false,
    keys: ['a'],
    read: [
      ['set', bytes(1)],
      ['delete', undefined],
      ['set', bytes(2)],
    ],
    events: Array(3).fill({ kind: 'value', key: 'a' }),
    status: [2, true, 'crashes'],
  },
)

bothWays(
  'a lock outlasts its ttl, excludes others, and is lost with the quorum',
  async (scene) => {
    await found(scene)
    const { cluster } = scene.agent
    const waiting = new AbortController()
    const first = await cluster.lock('door', { ttlMs: 2000, signal: waiting.signal })
    waiting.abort()
    const excluded = await codeOf(() => cluster.lock('door', { signal: AbortSignal.timeout(100) }))
    await sleep(2500)
    await first[Symbol.asyncDispose]()
    const second = await cluster.lock('door', { ttlMs: 1000 })
    await scene.peer.close()
    await eventually(() => second.signal.aborted)
    return [excluded, first.signal.aborted, second.fence > first.fence, second.signal.reason.code]
  },
  [DOMException.TIMEOUT_ERR, false, true, 'NODE_CLUSTER'],
)

bothWays(
  'proposals are decided by a callback or by a vote',
  async (scene) => {
    await found(scene)
    const { agent, peer } = scene
    const { cluster } = agent
    const asked: unknown[] = []
    using _peer = peer.cluster.judge('deploy', () => true)
    using _replaced = cluster.judge('deploy', () => false)
    using _own = cluster.judge(
      'deploy',
      async (value, from) => asked.push([value, from === peer.id]) > 0,
    )
    await cluster.list()
    const theirs = await peer.cluster.propose('deploy', bytes(1))
    const ours = await cluster.propose('deploy', bytes(2), { level: 'agreed', timeoutMs: 5000.5 })
    const manual = peer.cluster.propose('manual', bytes(3))
    const open = async () =>
      [...(await cluster.decisions())].find(([, { topic }]) => topic === 'manual')
    await eventually(async () => (await open()) !== undefined)
    const isCounted = await cluster.vote((await open())?.[0] ?? '', false)
    return [
      asked[0],
      theirs.outcome,
      ours.outcome,
      ours.level,
      ours.value,
      isCounted,
      (await manual).outcome,
    ]
  },
  [[bytes(1), true], 'accepted', 'accepted', 'raft', bytes(2), true, 'rejected'],
)

bothWays(
  'an agent in no cluster, and wrong arguments, are refused',
  async (scene) => {
    const { cluster } = scene.agent
    const outside = [
      await codeOf(() => cluster.status()),
      await codeOf(() => cluster.changes().next()),
    ]
    await found(scene)
    return [
      ...outside,
      await codeOf(() => cluster.get('\ud800')),
      await codeOf(() => cluster.put('a', undefined as never)),
      await codeOf(() => cluster.put('a', bytes(), { if: null as never })),
      await codeOf(() => cluster.delete('a', { revision: 1 } as never)),
      await codeOf(() => cluster.lock('a', { ttlMs: -1 })),
      await codeOf(() => cluster.propose('a', bytes(), { level: 'pbft' })),
    ]
  },
  Array(8).fill('NODE_CLUSTER'),
)

bothWays(
  'writes require a lock that this agent holds',
  async (scene) => {
    await found(scene)
    const { cluster } = scene.agent
    await using foreign = await scene.peer.cluster.lock('other')
    const lock = await cluster.lock('door')
    lock.assertHeld()
    const held = [await cluster.put('a', bytes(1), { lock }), await cluster.delete('b', { lock })]
    await lock[Symbol.asyncDispose]()
    const refused = [
      await codeOf(() => lock.assertHeld()),
      await codeOf(() => cluster.put('a', bytes(2), { lock })),
      await codeOf(() => cluster.delete('a', { lock })),
      await codeOf(() => cluster.delete('a', { lock: foreign })),
      await codeOf(() => cluster.delete('a', { fence: lock.fence } as never)),
    ]
    return [held.map(({ isDone }) => isDone), refused, (await cluster.get('a'))?.value]
  },
  [[true, true], Array(5).fill('NODE_CLUSTER'), bytes(1)],
)

bothWays(
  'a lock outlasts a step of the clock, and is lost after a suspend without a quorum',
  async (scene) => {
    await found(scene)
    const lock = await scene.agent.cluster.lock('door', { ttlMs: 600_000 })
    const now = Date.now
    let jumpedMs = 600_000
    using undo = new DisposableStack()
    undo.adopt(
      mock.method(Date, 'now', () => now() + jumpedMs),
      ({ mock }) => mock.restore(),
    )
    await sleep(1500)
    const afterStep = await codeOf(() => lock.assertHeld())
    await scene.peer.close()
    jumpedMs *= 2
    await sleep(1000)
    return [afterStep, lock.signal.aborted]
  },
  ['ok', true],
)
