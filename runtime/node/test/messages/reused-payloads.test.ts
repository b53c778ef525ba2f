import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

type Call = (
  agent: NodeAgent,
  payload: Uint8Array,
  options: { signal: AbortSignal },
) => Promise<unknown>

const calls: Record<string, Call> = {
  send: (agent, payload, options) => agent.send('slow', 'data', payload, options),
  sendMany: (agent, payload, options) => agent.sendMany('slow', 'data', [payload], options),
  broadcast: (agent, payload, options) => agent.broadcast('data', payload, options),
}

for (const [name, call] of Object.entries(calls))
  test(`a payload can be reused when ${name} has given up waiting`, async () => {
    await using slow = await createAgent({ name: 'slow', listen: [`/memory/reused-${name}`] })
    await using sender = await createAgent({ name: 'sender' })
    await sender.join(await slow.invite({ roles: ['member'] }), { roles: ['member'] })
    const opening = Promise.withResolvers<void>()
    const ends: unknown[] = []
    slow.handle<Uint8Array>('data', ({ payload }) => {
      ends.push(payload.at(-1))
      return opening.promise
    })
    const payload = new Uint8Array(2_000_000)
    for (let i = 0; i < 6; i += 1)
      await call(sender, payload.fill(i), { signal: AbortSignal.timeout(5) }).catch(() => {})
    payload.fill(99)
    opening.resolve()
    await eventually(() => ends.length === 6)
    assert.deepEqual(ends, [0, 1, 2, 3, 4, 5])
  })
