import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ok, utf8Decode, utf8Encode } from '@myelin/base'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'
import { crossingOf } from '../../src/feature/bridge-agent.ts'

test('the numbers of a peer reach a program as they were written', { tags: ['slow'] }, async () => {
  await using agent = await createAgent({ listen: ['/memory/peer-numbers'] })
  await using bob = await createAgent({})
  agent.types.register(jsonType({ name: 'reading' }))
  const crossing = crossingOf(agent, ['json', 'reading'])
  const got: unknown[] = []
  using _messages = crossing.receive(async ({ payload }) => void got.push(utf8Decode(payload)))
  using _news = crossing.subscribe('news', (_topic, payload) => got.push(utf8Decode(payload)))
  await bob.join(await agent.invite({ roles: ['member'] }), { roles: ['member'] })
  await eventually(() => agent.peers().length === 1)
  for (const type of ['json', 'reading']) {
    // Programs in other languages write numbers that JavaScript cannot.
    bob.types.register({ name: type, encode: utf8Encode, decode: () => ok('') })
    for (const text of [
      '{"n":12345678901234567890}',
      '[0.1234567890123456789012,1e999]',
      '9007199254740993',
    ]) {
      using _answers = bob.handle(type, () => text)
      got.push(utf8Decode(await crossing.request(bob.id, type, utf8Encode('1'))))
      await bob.send(agent.id, type, text)
      await bob.mail.send(agent.id, type, text)
      await bob.topics.publish('news', text, { type })
      await eventually(() => got.length === 4)
      assert.deepEqual(got.splice(0), [text, text, text, text])
    }
  }
})
