// Methods of features that stream or carry MessagePack, for programs and for commands.

import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { type AnyFeature, type CallBasics, parameterFault, perConnection } from '@myelin/feature'
import type { DoorClient } from '@myelin/fixtures/agents/door-client'
import { attempt, calling, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import { connectControl, localControl, serveHome } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { decodeMsgpack, encodeMsgpack } from '@myelin/wire'
import { op, packedFlag } from '../../../../packages/door/src/protocol/door-frame.ts'

async function openWorld() {
  const seen = { made: 0, ended: 0, left: 0, waiting: 0 }
  const visits = perConnection(
    () => ({ count: 0 }),
    () => seen.left++,
  )
  const wait = async ({ signal }: CallBasics) => {
    seen.waiting += 1
    await new Promise((aborted) => signal.addEventListener('abort', aborted))
    seen.waiting -= 1
    signal.throwIfAborted()
  }
  const calls = {
    count: async function* ({ value: last }: { value: number }) {
      if (last < 0) throw parameterFault('too low')
      try {
        for (let n = 1; n <= last; n += 1) yield { n: ++seen.made && n }
        if (last === 2) throw parameterFault('two fails')
      } finally {
        seen.ended += 1
      }
    },
    idle: async function* (_: object, call: CallBasics) {
      yield await wait(call)
    },
    wait: (_: object, call: CallBasics) => wait(call),
    echo: ({ value }: { value: unknown }) => ({ value }),
    keep: (_: object, { values }: CallBasics) =>
      values.unpacked(values.packed('value', 1, 'a') as Uint8Array),
    visit: (_: object, call: CallBasics) => ++visits(call).count,
  }
  const each = (value: unknown) => Object.fromEntries(Object.keys(calls).map((n) => [n, value]))
  const schemas = each({ value: { expects: 'any', isOptional: true, accepts: () => true } })
  const feature = {
    name: 'trial',
    control: async () => ({ schemas, calls }),
    doorCalls: each('whole'),
  }
  return { seen, ...(await openDoorWorld({ features: [feature as AnyFeature] })) }
}

function following(type: string, value?: unknown) {
  return { ...calling(type, { value }), op: op.follow, id: 7 }
}

/** The next frame that does not return the window. */
async function next(client: DoorClient): ReturnType<DoorClient['next']> {
  const frame = await client.next()
  return frame?.op === op.credit ? await next(client) : frame
}

async function texts(client: DoorClient, count: number): Promise<string[]> {
  const read: string[] = []
  while (read.length < count) {
    const frame = await next(client)
    read.push(`${frame?.op} ${frame?.payload}`.trim())
  }
  return read
}

test('a method that streams answers, gives its values, and then closes or fails', async () => {
  await using world = await openWorld()
  const client = await world.program()
  client.send(following('count', 1))
  assert.deepEqual(await texts(client, 3), ['2', '6 {"n":1}', '4'])
  client.send(following('count', 2))
  assert.match((await texts(client, 4)).join(), /^2,6 \{"n":1\},6 \{"n":2\},3 .*two fails/)
  assert.equal(await attempt(client, following('count', -1)), 'NODE_CONTROL')
  assert.equal(await attempt(client, calling('count', { value: 1 })), 'NODE_CONTROL')
  client.send(following('echo', 5))
  assert.deepEqual(await texts(client, 3), ['2', '6 {"value":5}', '4'])
})

test('a method runs no further than its credit, and ends when its channel is closed', async () => {
  await using world = await openWorld()
  const client = await world.program()
  client.send({ ...following('count', 1e9), options: '{"credit":50}' })
  assert.deepEqual(await texts(client, 3), ['2', '6 {"n":1}', '6 {"n":2}'])
  assert.equal(await attempt(client, calling('status')), 'ok')
  assert.equal(world.seen.made, 2)
  client.send({ op: op.credit, id: 7, number: 20 })
  assert.deepEqual(await texts(client, 1), ['6 {"n":3}'])
  client.send({ op: op.close, id: 7 })
  await eventually(() => world.seen.ended === 1)
})

test('a method is aborted when its caller closes it, loses the right or leaves', async () => {
  await using world = await openWorld()
  const { seen } = world
  const [client, narrowed] = [await world.program(), await world.program()]
  client.send({ ...calling('wait'), id: 5 })
  await eventually(() => seen.waiting === 1)
  client.send({ op: op.close, id: 5 })
  assert.equal(await client.outcome(), 'NODE_DOOR')
  for (const one of [client, narrowed]) assert.equal(await attempt(one, following('idle')), 'ok')
  assert.equal(seen.waiting, 2)
  narrowed.send({ op: op.hello, id: 1, options: '{"version":1,"types":["data"]}' })
  assert.deepEqual(
    [await narrowed.outcome(), await narrowed.outcome()],
    ['NODE_DOOR_FORBIDDEN', 'ok'],
  )
  assert.equal(await attempt(narrowed, following('idle')), 'NODE_DOOR_FORBIDDEN')
  client.write(Buffer.alloc(4, 0xff))
  await eventually(() => seen.waiting === 0)
})

test('each connection has state of its own, which ends with it', async () => {
  await using world = await openWorld()
  const [one, other] = [await world.program(), await world.program()]
  for (const client of [one, one, other]) client.send({ ...calling('visit'), id: 2 })
  assert.deepEqual([await texts(one, 2), await texts(other, 1)], [['2 1', '2 2'], ['2 1']])
  one.write(Buffer.alloc(4, 0xff))
  await eventually(() => world.seen.left === 1)
})

test('values stay what they are, in MessagePack and in JSON, also beyond 1 MiB', async () => {
  await using world = await openWorld()
  const client = await world.program()
  const packed = async (type: string, payload: Uint8Array) => {
    client.send({ op: op.call, id: 2, flags: packedFlag, type, payload })
    return (await next(client))?.payload as Buffer
  }
  const big = 'x'.repeat(2_000_000)
  const value = [2n ** 63n, Number.NaN, Uint8Array.of(1), { agent: 'a', name: 'b' }, big]
  const echoed = await packed('echo', encodeMsgpack({ value }))
  assert.deepEqual(decodeMsgpack(echoed, { stringBytesMax: 3e6 }), { ok: true, value: { value } })
  const one = 'cb3ff0000000000000'
  const kept = await packed('keep', Buffer.from(`81a576616c75659291c081a161${one}`, 'hex'))
  assert.equal(kept.toString('hex'), one)
  assert.match(`${await packed('echo', Uint8Array.of(0x81, 1, 1))}`, /a key must be a text/)
  assert.equal(decodeMsgpack(await packed('status', new Uint8Array())).ok, true)
  const payload = Buffer.from(`{"value":[9007199254740993,{"$bytes":"AQ=="},"${big}"]}`)
  client.send({ op: op.call, id: 2, type: 'echo', payload })
  const written = `2 {"value":[9007199254740993,{"$bytes":"AQ=="},"${big}"]}`
  assert.ok((await texts(client, 1))[0] === written)
})

for (const way of ['socket', 'process'])
  test(`a command follows a method by the ${way}, and ends it by leaving`, async () => {
    await using world = await openWorld()
    const { host: agent, folder, seen } = world
    const home = mkdtempSync(join(folder, 'home-'))
    await using _server = await serveHome(agent, { home })
    const control =
      way === 'socket' ? await connectControl(home) : localControl({ agent, clock: systemClock })
    const follow = (method: string, value?: unknown) =>
      control.follow(method as 'status', { value } as never) as Promise<AsyncIterable<unknown>>
    const value = { $bytes: [2n ** 60n, -0, Uint8Array.of(1), 2 ** 60] }
    assert.deepEqual(await control.call('echo' as 'status', { value } as never), { value })
    assert.deepEqual(await Array.fromAsync(await follow('echo', value)), [{ value }])
    await assert.rejects(follow('count', -1), /too low/)
    const read: unknown[] = []
    await assert.rejects(async () => {
      for await (const one of await follow('count', 2)) read.push(one)
    }, /two fails/)
    assert.deepEqual(read, [{ n: 1 }, { n: 2 }])
    for await (const _ of await follow('count', 1e9)) break
    await eventually(() => seen.ended === 2)
    assert.ok(seen.made < 100_000)
    await follow('idle')
    assert.equal(seen.waiting, 1)
    await control[Symbol.asyncDispose]()
    await eventually(() => seen.waiting === 0)
  })
