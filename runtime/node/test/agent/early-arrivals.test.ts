import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, jsonType, type NodeAgent } from '@myelin/node'

test('what arrives while an agent starts reaches the handlers behind createAgent', async () => {
  const note = jsonType({ name: 'note' })
  await using caller = await createAgent()
  caller.types.register(note)
  let starting: NodeAgent
  const calls: Promise<unknown>[] = []
  // Discovery starts after the agent listens, so this one keeps it in that state.
  const start = async () => {
    const id = await caller.join(await starting.invite({ roles: ['member'] }), {
      roles: ['member'],
    })
    await caller.send(id, 'note', 1)
    const stream = await caller.stream(id, 'file')
    stream.finish()
    calls.push(
      caller.request(id, 'note', 2),
      caller.send(id, 'note', 3, { delivery: 'at-least-once' }),
      stream.delivered(),
      assert.rejects(caller.request(id, 'json', 4), { code: 'FABRIC_NO_HANDLER' }),
    )
    for (const _ of [1, 2]) await caller.sessions.ping(id)
    return new AsyncDisposableStack()
  }
  await using service = await createAgent({
    listen: ['/memory/early-arrivals'],
    discovery: { use: ['mdns'] },
    discoveries: [{ name: 'mdns', start }],
    prepare: (agent) => {
      starting = agent
    },
  })
  const heard: unknown[] = []
  service.types.register(note)
  service.handle('note', ({ payload }) => void heard.push(payload))
  service.handleStream('file', (stream) => stream.finish())
  await Promise.all(calls)
  assert.deepEqual(heard, [1, 2, 3])
})
