// What compiles and what does not: the compiler reads this file, and an expected error that is none is one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Agent, reply } from '@myelin/fabric'

/** Never called. */
export async function compiles(agent: Agent, type: string): Promise<void> {
  const [to, text] = ['bob', new Uint8Array(1)]
  await agent.send(to, 'data', text)
  await agent.send(to, 'status-update', { state: 'ready' }, { receipt: 'none' })
  await agent.send(to, 'order', { item: 'tea' })
  await agent.send(to, type, { item: 'tea' })
  await agent.topics.publish('news/ai', text)
  await agent.topics.publish('news/ai', { state: 'ready' }, { type: 'status-update' })
  const shapes = [[1]] as const
  const update = { model: 'm', round: 1, kind: 'delta', examples: 1, shapes, data: text } as const
  await agent.sendMany(to, 'neural-update', [update])

  // @ts-expect-error
  await agent.send(to, 'neural-update', { nonsense: 1 })
  // @ts-expect-error
  await agent.send(to, 'neural-update', { nonsense: 1 }, { receipt: 'stored' })
  // @ts-expect-error
  await agent.sendMany(to, 'data', ['text'])
  // @ts-expect-error
  await agent.request(to, 'echo', 'text')
  // @ts-expect-error
  await agent.broadcast('heartbeat', { sequence: 'one' })
  // @ts-expect-error
  await agent.publish('news/ai', 'text')
  // @ts-expect-error
  reply('pong', { nonce: 'text' })

  const { payload } = await agent.request(to, 'echo', text)
  payload.subarray(1)
  const pong = await agent.request(to, 'ping', { nonce: text })
  pong.payload.nonce.subarray(1)
  const status = await agent.request(to, 'status-update', { state: 'ready' })
  // @ts-expect-error: a handler answers what it likes.
  status.payload.state
}

test('the payloads of built-in types are checked by the compiler', () => {
  assert.equal(typeof compiles, 'function')
})
