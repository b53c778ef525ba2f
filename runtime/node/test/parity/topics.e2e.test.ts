import { err, ok } from '@myelin/base'
import type { TopicGap } from '@myelin/fabric'
import { bothWays, codeOf } from './both-ways.ts'

const json = { type: 'json' } as const

bothWays(
  'a retained publication comes again when its reader fails, and then is a dead letter',
  async ({ agent, peer }) => {
    await peer.topics.retain('orders/*')
    for (const order of ['bad', 'good']) await peer.topics.publish('orders/eu', order, json)
    const terms = { from: 'peer', attemptsMax: 2 }
    const seen: unknown[] = []
    for (let isDone = false; !isDone; )
      await codeOf(async () => {
        for await (const one of await agent.topics.inbox('orders/*', terms)) {
          seen.push([one.topic, one.payload, one.cursor, one.attempts, one.from === peer.id])
          if (one.payload === 'bad') throw new Error('no')
          isDone = true
          return await one.ack()
        }
      })
    using dead = await agent.topics.inbox('orders/*', { ...terms, deadLetters: true })
    const letter = await dead.next()
    const [{ cursor, deadLetters } = {}] = (await agent.topics.retained()).readers
    return [...seen, letter?.payload, cursor, deadLetters]
  },
  [
    ['orders/eu', 'bad', 1, 0, true],
    ['orders/eu', 'bad', 1, 1, true],
    ['orders/eu', 'good', 2, 0, true],
    'bad',
    2,
    1,
  ],
)

bothWays(
  'a program retains a topic, and its calls have their effect or fail',
  async ({ agent }) => {
    await agent.topics.retain('news', { bytesMax: 2000 })
    const outcomes = []
    for (const text of ['a', 'b', 'c'])
      outcomes.push((await agent.topics.publish('news', text.repeat(900), json)).cursor)
    using reader = await agent.topics.inbox('news', { after: 0 })
    const first = await reader.next()
    outcomes.push(first?.gap, first?.release(), await codeOf(() => first?.ack()))
    const again = await reader.next()
    outcomes.push(again?.cursor, again?.attempts, await codeOf(() => again?.refuse()))
    using other = await agent.topics.inbox('other')
    const calls = [
      () => other.next(),
      () => agent.topics.retain('news', { keepMs: 1 }),
      () => agent.topics.inbox('a b'),
      () => agent.topics.forget('news', { reader: 'nobody' }),
      () => agent.topics.forget('news', { reader: 'default' }),
    ]
    for (const call of calls) outcomes.push(await codeOf(call))
    return [...outcomes, await codeOf(() => reader.next({ timeoutMs: 10_000 }))]
  },
  [
    ...[1, 2, 3, { reason: 'dropped', count: 1 }, true, 'FABRIC_MAIL_ENDED', 2, 0, 'ok'],
    ...['TOPIC_UNKNOWN', 'TOPIC_INPUT', 'FABRIC_TOPIC', 'TOPIC_UNKNOWN', 'ok', 'TOPIC_UNKNOWN'],
  ],
)

bothWays(
  'a subscriber gets numbers, and a gap by its callback and on the next publication',
  async ({ agent, owner, peer }) => {
    const gap = Promise.withResolvers<TopicGap>()
    using news = agent.topics.subscribe('news', { onGap: gap.resolve })
    await news.ready
    // A loop, so that batches are used.
    const numbers = new Set<unknown>()
    for (let at = 1; at <= 300; at += 1) await peer.topics.publish('news', at, json)
    for (let at = 1; at <= 300; at += 1) numbers.add((await news.next()).value.number - at)
    await peer.disconnect(owner.id)
    await peer.topics.publish('news', 'lost', { ...json, ifUnheard: 'ignore' })
    await peer.connect(owner.id)
    const { from, ...missed } = await gap.promise
    await peer.topics.publish('news', 'next', json)
    const { value } = await news.next()
    return [[...numbers], from === peer.id, missed, value.number, value.gap]
  },
  [[0], true, { topic: 'news', reason: 'dropped', count: 1 }, 302, { reason: 'dropped', count: 1 }],
)

bothWays(
  'a dead letter stays until it is acknowledged',
  async ({ agent }) => {
    await agent.topics.retain('orders')
    for (const order of ['a', 'b']) await agent.topics.publish('orders', order, json)
    const seen: unknown[] = []
    const read = async (deadLetters: boolean, end: 'ack' | 'refuse' | undefined) => {
      using reader = await agent.topics.inbox('orders', { deadLetters, attemptsMax: 1 })
      const next = () => reader.next({ timeoutMs: 0 })
      for (let one = await next(); one !== undefined && seen.length < 20; one = await next()) {
        seen.push(one.payload)
        if (end !== undefined) await one[end]()
      }
    }
    await read(false, 'refuse')
    for (const end of ['refuse', undefined, undefined, 'ack', 'ack'] as const) await read(true, end)
    return seen.join('')
  },
  'ab'.repeat(5),
)

bothWays(
  'the reader of a dead letter that does not fit its type gets bytes',
  async ({ agent, peer }) => {
    const type = { name: 'order', encode: () => Uint8Array.of(7) }
    peer.types.register({ ...type, decode: ok })
    agent.types.register({ ...type, decode: () => err('order_malformed') })
    await peer.topics.retain('orders')
    await peer.topics.publish('orders', 1, { type: 'order' })
    await peer.topics.publish('orders', 2, json)
    using reader = await agent.topics.inbox('orders', { from: 'peer' })
    const good = await reader.next()
    using dead = await agent.topics.inbox('orders', { from: 'peer', deadLetters: true })
    return [good?.payload, (await dead.next({ timeoutMs: 5000 }))?.payload]
  },
  [2, Uint8Array.of(7)],
)
