import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defaultPolicy } from '@myelin/guard'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (payload: unknown) => new TextDecoder().decode(payload as Uint8Array)
let doors = 0

/** One agent with a door, and others that have a session with it. */
async function hub(
  count: number,
  options: Parameters<typeof createAgent>[0] = {},
  roles: string[] = ['member'],
): Promise<[NodeAgent, ...NodeAgent[]]> {
  doors += 1
  const listen = [`/memory/topics-${doors}`]
  const center = await createAgent({ name: 'center', listen, ...options })
  const others: NodeAgent[] = []
  for (let i = 0; i < count; i += 1) {
    const other = await createAgent({ name: `other-${i}` })
    await other.join(await center.invite({ roles }), { roles: ['member'] })
    others.push(other)
  }
  return [center, ...others]
}

const closeAll = (agents: readonly NodeAgent[]) => Promise.all(agents.map((agent) => agent.close()))

test('what is published reaches those that listen to the topic or above it, and nobody else', async () => {
  const agents = await hub(4)
  const [center, exact, below, all, other] = agents as [NodeAgent, ...NodeAgent[]] &
    Record<1 | 2 | 3 | 4, NodeAgent>
  const heard: string[] = []
  const listen = (agent: NodeAgent, topic: string) =>
    agent.topics.subscribe(
      topic,
      (it) => void heard.push(`${topic}: ${it.topic} ${text(it.payload)}`),
    )
  const subscriptions = [
    listen(exact, 'news/ai'),
    listen(below, 'news/*'),
    listen(all, '*'),
    listen(other, 'news'),
  ]
  await Promise.all(subscriptions.map(({ ready }) => ready))
  assert.deepEqual(await center.topics.publish('news/ai', bytes('one')), {
    delivered: 3,
    failed: [],
  })
  assert.equal((await center.topics.publish('news/art/old', bytes('two'))).delivered, 2)
  await Promise.all([exact, below, all, other].map((agent) => center.sessions.ping(agent.id)))
  assert.deepEqual(heard.toSorted(), [
    '*: news/ai one',
    '*: news/art/old two',
    'news/*: news/ai one',
    'news/*: news/art/old two',
    'news/ai: news/ai one',
  ])
  await closeAll(agents)
})

test('a publisher learns that nobody listens, unless it does not care', async () => {
  const agents = await hub(1)
  const [center, other] = agents as [NodeAgent, NodeAgent]
  await assert.rejects(center.topics.publish('news', bytes('x')), { code: 'FABRIC_NO_SUBSCRIBER' })
  const outcome = await center.topics.publish('news', bytes('x'), { ifUnheard: 'ignore' })
  assert.deepEqual(outcome, { delivered: 0, failed: [] })
  const subscription = other.topics.subscribe('news', () => {})
  await subscription.ready
  assert.equal((await center.topics.publish('news', bytes('x'))).delivered, 1)
  subscription[Symbol.dispose]()
  const another = other.topics.subscribe('olds', () => {})
  await another.ready
  await assert.rejects(center.topics.publish('news', bytes('x')), { code: 'FABRIC_NO_SUBSCRIBER' })
  for (const topic of ['', 'with space', 'news/*', 'x'.repeat(241)])
    await assert.rejects(center.topics.publish(topic, bytes('x')), { code: 'FABRIC_TOPIC' })
  assert.throws(() => other.topics.subscribe('ne*', () => {}), { code: 'FABRIC_TOPIC' })
  await closeAll(agents)
})

test('a loop reads a topic in order and ends it when it is left; a signal ends it too', async () => {
  const agents = await hub(1)
  const [center, other] = agents as [NodeAgent, NodeAgent]
  const reader = other.topics.subscribe<Uint8Array>('count/*')
  await reader.ready
  for (let i = 0; i < 5; i += 1) await center.topics.publish('count/up', Uint8Array.of(i))
  const seen: number[] = []
  for await (const { payload, topic, from } of reader) {
    assert.deepEqual([topic, from], ['count/up', center.id])
    seen.push(payload[0] as number)
    if (seen.length === 4) break
  }
  assert.deepEqual(seen, [0, 1, 2, 3])
  const stop = new AbortController()
  const stopped = other.topics.subscribe('more', { signal: stop.signal })
  await stopped.ready
  await assert.rejects(center.topics.publish('count/up', bytes('x')), {
    code: 'FABRIC_NO_SUBSCRIBER',
  })
  const next = stopped.next()
  stop.abort(new Error('enough'))
  await assert.rejects(next, /enough/)
  await closeAll(agents)
})

test('a typed publication arrives decoded; one handler that fails leaves the others alone', async () => {
  const agents = await hub(1)
  const [center, other] = agents as [NodeAgent, NodeAgent]
  other.topics.subscribe('work/*', () => {
    throw new Error('broken')
  })
  const heard = new Promise((resolve) => other.topics.subscribe('work/a', resolve))
  await other.topics.subscribe('unrelated', () => {}).ready
  await center.topics.publish(
    'work/a',
    { state: 'busy' },
    { type: 'status-update', priority: 'high' },
  )
  const { type, payload, priority } = (await heard) as Record<string, unknown>
  assert.deepEqual([type, payload, priority], ['status-update', { state: 'busy' }, 'high'])
  await closeAll(agents)
})

test('roles say which topics a peer may publish on and hear of', async () => {
  const everything = { sends: ['*'], receives: ['*'] }
  const policy = { ...defaultPolicy, reporter: { ...everything, resources: ['topic/reports/*'] } }
  const agents = await hub(1, { policy }, ['reporter'])
  const [center, reporter] = agents as [NodeAgent, NodeAgent]
  const heard: string[] = []
  await center.topics.subscribe('*', ({ topic }) => void heard.push(topic)).ready
  await reporter.topics.subscribe('*', ({ topic }) => void heard.push(topic)).ready
  await reporter.topics.publish('orders/now', bytes('x'))
  await reporter.topics.publish('reports/now', bytes('x'))
  await reporter.sessions.ping(center.id)
  assert.deepEqual(heard, ['reports/now'])
  await assert.rejects(
    center.topics.publish('orders/now', bytes('x')),
    /FABRIC_NO_SUBSCRIBER|no subscriber received it/,
  )
  assert.equal((await center.topics.publish('reports/later', bytes('x'))).delivered, 1)
  await closeAll(agents)
})

test('a subscription outlives its session: the next one is told of it before anything is published', async () => {
  const agents = await hub(1)
  const [center, other] = agents as [NodeAgent, NodeAgent]
  const reader = other.topics.subscribe<Uint8Array>('news')
  await reader.ready
  await other.disconnect(center.id)
  await assert.rejects(center.topics.publish('news', bytes('x')), { code: 'FABRIC_NO_SUBSCRIBER' })
  await other.connect(center.id)
  await other.topics.subscribe('olds', () => {}).ready
  await center.topics.publish('news', bytes('again'))
  assert.equal(text((await reader.next()).value?.payload), 'again')
  await closeAll(agents)
})

test('who publishes waits for subscribers that read slowly', { tags: ['slow'] }, async () => {
  const agents = await hub(1)
  const [center, other] = agents as [NodeAgent, NodeAgent]
  const reader = other.topics.subscribe<Uint8Array>('bulk')
  await reader.ready
  const mib = new Uint8Array(1024 * 1024)
  let published = 0
  const publishing = (async () => {
    for (; published < 100; published += 1) await center.topics.publish('bulk', mib)
  })()
  await other.sessions.ping(center.id)
  await new Promise((resolve) => setTimeout(resolve, 100))
  assert.ok(published < 60, `${published} MiB were published that nobody has read`)
  let read = 0
  for await (const { payload } of reader) {
    assert.equal(payload.length, mib.length)
    read += 1
    if (read === 100) break
  }
  await publishing
  await closeAll(agents)
})

test('publications stay as they were while a subscriber lags, and when one is made inside another', async (t) => {
  const agents = await hub(2)
  t.after(() => closeAll(agents))
  const [center, ...others] = agents
  const opening = Promise.withResolvers<void>()
  const heard = others.map(() => [] as Uint8Array[])
  for (const [i, other] of others.entries())
    await other.topics.subscribe('news', ({ payload }) => {
      heard[i]?.push(payload as Uint8Array)
      return i === 0 ? opening.promise : undefined
    }).ready
  const sent: Uint8Array[] = []
  const publish = (length: number, options = {}) => {
    const payload = new Uint8Array(length).fill(sent.length)
    sent.push(payload)
    return center.topics.publish('news', payload, options)
  }
  const isFor = () =>
    Boolean(center.topics.publish('none', new Uint8Array(50), { ifUnheard: 'ignore' }))
  for (const length of [900_000, 100, 0, 5_000]) await publish(length, { isFor })
  // Each of these gives up while its bytes still wait in a queue.
  for (let i = 0; i < 8; i += 1)
    await publish(900_000, { signal: AbortSignal.timeout(5) }).catch(() => {})
  opening.resolve()
  await eventually(() => heard.every(({ length }) => length === sent.length))
  for (const all of heard)
    assert.deepEqual(
      all.map((payload, i) => Buffer.compare(payload, sent[i] as Uint8Array)),
      sent.map(() => 0),
    )
})
