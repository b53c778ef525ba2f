// Calls take the active span, and handlers run inside theirs, with an own agent and an attached one.
// The SDK is registered after the agents were made.

import assert from 'node:assert/strict'
import { pathsOf, registerSdk, type TestSdk } from '@myelin/fixtures/traces'
import type { CommonAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { bothWays, type Scene } from '../parity/both-ways.ts'

const mesh = { mesh: { isOn: true }, discovery: { use: ['static'] } } as const

async function paths(sdk: TestSdk, count: number): Promise<string[]> {
  await eventually(() => sdk.spans().length >= count)
  return pathsOf(sdk.spans())
}

/** The program sends to the peer, and the peer to the program. */
function directions({ agent, peer }: Scene): [CommonAgent, CommonAgent][] {
  return [
    [agent, peer],
    [peer, agent],
  ]
}

type Call = (from: CommonAgent, to: CommonAgent) => Promise<unknown>

const calls: Readonly<Record<string, readonly [operation: string, call: Call]>> = {
  'a message': ['send', (from, to) => from.send(to.id, 'json', 1)],
  'a large message': ['send', (from, to) => from.send(to.id, 'json', 'x'.repeat(500_000))],
  'an acknowledged message': [
    'send',
    (from, to) => from.send(to.id, 'json', 1, { delivery: 'at-least-once' }),
  ],
  'a message of sendMany': ['send', (from, to) => from.sendMany(to.id, 'json', [1])],
  'a request': ['request', (from, to) => from.request(to.id, 'json', 1, { timeoutMs: 30_000 })],
  'a mail': ['send', (from, to) => from.mail.send(to.id, 'json', 1)],
}

for (const [title, [operation, call]] of Object.entries(calls)) {
  const start = `order > ${operation} json`
  const trace = ['order', start, `${start} > process json`, `${start} > process json > model`]
  bothWays(
    `${title} is in the trace of its caller, and so is its handler`,
    async (scene) => {
      using sdk = registerSdk()
      for (const [from, to] of directions(scene)) {
        await to.handle('json', async () => {
          await Promise.resolve()
          await sdk.span('model', () => {})
        }).ready
        await sdk.span('order', () => call(from, to))
      }
      return await paths(sdk, 8)
    },
    [...trace, ...trace].sort(),
  )
}

bothWays(
  'a streamed answer is made inside the span of its handler',
  async (scene) => {
    using sdk = registerSdk()
    for (const [from, to] of directions(scene)) {
      await to.handle('json', async function* () {
        yield 1
        yield await sdk.span('model', () => 2)
      }).ready
      await sdk.span('order', () => Array.fromAsync(from.requestStream(to.id, 'json', 1)))
    }
    return [...new Set(await paths(sdk, 8))].at(-1)
  },
  'order > request json > process json > model',
)

bothWays(
  'each of many publications has its own trace',
  async (scene) => {
    using sdk = registerSdk()
    const isInOwnTrace: boolean[] = []
    const traceId = () => sdk.active()?.split('-')[1] ?? 'none'
    for (const [from, to] of directions(scene)) {
      using subscription = to.topics.subscribe('news', ({ payload }) => {
        isInOwnTrace.push(payload === traceId())
      })
      await subscription.ready
      const count = isInOwnTrace.length + 60
      const publish = () => from.topics.publish('news', traceId(), { type: 'json' })
      const all = Array.from({ length: 60 }, (_, n) =>
        n % 20 < 15 ? publish() : sdk.span('order', publish),
      )
      await Promise.all(all)
      await eventually(() => isInOwnTrace.length === count)
    }
    return [new Set(isInOwnTrace), new Set(await paths(sdk, 90))]
  },
  [
    new Set([true]),
    new Set(['order', 'order > publish news', 'order > publish news > process news']),
  ],
)

bothWays(
  'an anycast is in the trace of its caller',
  async (scene) => {
    using sdk = registerSdk()
    for (const [index, [from, to]] of directions(scene).entries()) {
      to.mesh?.serve(`pool-${index}`, 'json', () => sdk.span('model', () => 1))
      const ask = async () => await from.mesh?.anycast(`pool-${index}`, 'json', 1)
      await eventually(() => sdk.span('order', ask).then(Boolean, () => false))
    }
    return pathsOf(sdk.spans()).filter((path) => path.endsWith('model'))
  },
  Array(2).fill('order > request json > process json > model'),
  mesh,
)

bothWays(
  'readers get the trace with each message, and pass it on by the option',
  async ({ agent, peer }) => {
    using sdk = registerSdk()
    await using inbox = agent.mail.inbox()
    await sdk.span('order', () => peer.mail.send(agent.id, 'json', 1))
    const mail = await inbox.next()
    const messages = peer.messages('data')
    await agent.send(peer.id, 'data', Uint8Array.of(1), { trace: mail?.trace })
    const { value: message } = await messages.next()
    await messages.return?.()
    await mail?.ack()
    const sender = sdk.spans().find(({ id }) => message?.trace?.includes(id))
    return [sender?.name, pathsOf(sdk.spans()).at(-1)]
  },
  ['send data', 'order > send json > send data'],
)

bothWays(
  'a trace that is not sampled keeps its context, and records nothing',
  async (scene) => {
    using sdk = registerSdk()
    for (const [from, to] of directions(scene)) {
      await to.handle('json', () => sdk.span('model', () => sdk.active())).ready
      await sdk.unsampled(async () => {
        const { payload } = await from.request(to.id, 'json', 1)
        assert.match(`${payload}`, new RegExp(`^${sdk.active()?.slice(0, 36)}\\w{16}-00$`))
      })
    }
    return sdk.spans()
  },
  [],
)

bothWays(
  'a message outside a trace has no span, although a span has opened its session',
  async ({ agent, owner, peer }) => {
    using sdk = registerSdk()
    await agent.handle('json', (message) => [sdk.active() ?? 'no span', 'trace' in message]).ready
    await owner.disconnect(peer.id)
    await sdk.span('order', () => owner.connect(peer.addresses[0] as string))
    return [(await peer.request(agent.id, 'json', 1)).payload, pathsOf(sdk.spans())]
  },
  [['no span', false], ['order']],
)

const facts = { 'messaging.system': 'myelin', 'messaging.destination.name': 'json' }

bothWays(
  'spans follow the conventions for messaging, and name an error without its text',
  async ({ agent, peer }) => {
    using sdk = registerSdk()
    await agent.handle('json', ({ payload }) => Promise.reject(new RangeError(`${payload}`))).ready
    await assert.rejects(sdk.span('order', () => peer.request(agent.id, 'json', 'secret')))
    assert.doesNotMatch(JSON.stringify(sdk.spans()), /secret/)
    return sdk.spans().map(({ kind, attributes }) => [kind, attributes])
  },
  [
    [
      'server',
      {
        ...facts,
        'messaging.operation.name': 'process',
        'messaging.operation.type': 'process',
        'error.type': 'RangeError',
      },
    ],
    [
      'client',
      {
        ...facts,
        'messaging.operation.name': 'request',
        'messaging.operation.type': 'send',
        'error.type': 'FABRIC_HANDLER_FAILED',
      },
    ],
    ['internal', {}],
  ],
)
