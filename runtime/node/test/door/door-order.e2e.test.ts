import assert from 'node:assert/strict'
import { test } from 'node:test'
import { attempt, listening, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { op } from '../../../../packages/door/src/protocol/door-frame.ts'

test('posted messages of mixed sizes keep their order', { timeout: 60_000 }, async () => {
  await using world = await openDoorWorld()
  const { alice } = world
  const program = await world.program()
  // Together they fit the window of the program.
  const sizes = [1 << 20, 100, 70_000, 4 << 20, 100, 70_000, 1 << 20, 100, 70_000]
  const seen: unknown[] = []
  const all = Promise.withResolvers<void>()
  alice.handle<Uint8Array>('data', ({ payload }) => {
    if (seen.push(payload[0]) === sizes.length) all.resolve()
  })
  for (const [i, size] of sizes.entries())
    program.send({ op: op.message, peer: alice.id, type: 'data', payload: Buffer.alloc(size, i) })
  await all.promise
  assert.deepEqual(seen, [...sizes.keys()])
})

test('messages to a name wait in their order until its agent has started', async () => {
  await using world = await openDoorWorld({ hasMesh: true })
  const program = await world.program()
  const to = (peer: string, byte: number) => ({ peer, type: 'data', payload: Buffer.of(byte) })
  program.send({ op: op.message, ...to('late', 1) })
  program.send({ op: op.request, id: 1, ...to('late', 2) })
  // Its answer shows that the agent has read the frames in front of it.
  assert.equal(await attempt(program, { op: op.message, ...to('alice', 0) }), 'ok')
  await using late = await listening('late', undefined, [], true)
  const seen: unknown[] = []
  late.handle<Uint8Array>('data', ({ payload }) => void seen.push(payload[0]))
  await late.join(await world.host.invite({ roles: ['member'] }), { roles: ['member'] })
  assert.equal(await program.outcome(), 'ok')
  assert.deepEqual(seen, [1, 2])
})
