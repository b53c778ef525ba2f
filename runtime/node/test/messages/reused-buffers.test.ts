// A program may change its buffer as soon as the call that sends it has resolved.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '@myelin/testkit'
import { createAgent, type NodeAgent } from '../../src/index.ts'

const calls: Record<
  string,
  (from: NodeAgent, to: NodeAgent, bytes: Uint8Array) => Promise<unknown>
> = {
  send: (from, to, bytes) => from.send(to.id, 'data', bytes),
  sendMany: (from, to, bytes) => from.sendMany(to.id, 'data', [bytes]),
  broadcast: (from, _, bytes) => from.broadcast('data', bytes),
}

for (const [name, call] of Object.entries(calls))
  test(`${name} delivers what the buffer held at the call`, async () => {
    await using host = await createAgent({ name: 'host', listen: ['/ip4/127.0.0.1/tcp/0'] })
    await using peer = await createAgent({ name: 'peer' })
    const got: unknown[] = []
    host.handle('data', ({ payload }) => {
      const isEven = Buffer.alloc(payload.length, payload[0]).equals(payload)
      got.push([payload.length, isEven && payload[0]])
    })
    await peer.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
    const sizes = [2 ** 20, ...Array<number>(200).fill(4000), 300_000, 3 * 2 ** 20, 1, 70_000]
    const buffer = new Uint8Array(3 * 2 ** 20)
    for (const [number, size] of sizes.entries())
      await call(peer, host, buffer.subarray(0, size).fill(number))
    buffer.fill(255)
    await eventually(() => got.length === sizes.length)
    assert.deepEqual(
      got,
      sizes.map((size, number) => [size, number]),
    )
  })
