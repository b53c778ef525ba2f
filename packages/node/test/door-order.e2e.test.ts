import assert from 'node:assert/strict'
import { test } from 'node:test'
import { op } from '../src/door/door-frame.ts'
import { openDoorWorld } from './door-world.ts'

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
