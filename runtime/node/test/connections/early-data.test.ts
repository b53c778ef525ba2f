// 0-RTT between agents. The trips are counted and not timed: what a side writes is one trip further
// than the furthest that it has read.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import { type ByteStream, memory, type StreamTransport } from '@myelin/transport'

/** The one-way trips that lie behind each side of the newest connection. */
interface Trips {
  caller: number
  callee: number
}

function counting(): { readonly transport: StreamTransport; trips(): Trips } {
  const inner = memory()
  let trips: Trips = { caller: 0, callee: 0 }
  let writes: Record<keyof Trips, { bytes: number; trips: number }[]> = { caller: [], callee: [] }
  const watch = (stream: ByteStream, own: keyof Trips, other: keyof Trips) => {
    const [write, attach] = [stream.write.bind(stream), stream.attach.bind(stream)]
    const [counts, sent, coming] = [trips, writes[own], writes[other]]
    let unread = 0
    stream.write = (bytes) => {
      sent.push({ bytes: bytes.length, trips: counts[own] + 1 })
      return write(bytes)
    }
    stream.attach = (handlers) =>
      attach({
        data: (chunk) => {
          for (unread += chunk.length; coming[0] !== undefined && unread >= coming[0].bytes; ) {
            unread -= coming[0].bytes
            counts[own] = coming[0].trips
            coming.shift()
          }
          handlers.data(chunk)
        },
        drain: () => handlers.drain(),
        end: () => handlers.end(),
        closed: (error) => handlers.closed(error),
      })
    return stream
  }
  const transport: StreamTransport = {
    ...inner,
    dial: async (address) => {
      trips = { caller: 0, callee: 0 }
      writes = { caller: [], callee: [] }
      return watch(await inner.dial(address), 'caller', 'callee')
    },
    listen: (address, take) => inner.listen(address, (s) => take(watch(s, 'callee', 'caller'))),
  }
  return { transport, trips: () => trips }
}

let pairs = 0

/** Bob has been connected to alice, and is not any more. */
async function apart(earlyData: { readonly alice?: boolean; readonly bob?: boolean }) {
  pairs += 1
  const { transport, trips } = counting()
  const optionsOf = (name: 'alice' | 'bob') => ({
    name,
    transports: [transport],
    session: earlyData[name] === undefined ? {} : { earlyData: earlyData[name] },
  })
  const alice = await createAgent({ ...optionsOf('alice'), listen: [`/memory/early-${pairs}`] })
  const bob = await createAgent(optionsOf('bob'))
  const handledAfter: number[] = []
  alice.handle('echo', ({ payload }) => {
    handledAfter.push(trips().callee)
    return payload
  })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  /** Returns the round trips until the request was handled, and until it was answered. */
  const ask = async (isRepeatable: boolean, bytes = 100) => {
    await bob.disconnect(alice.id)
    const payload = new Uint8Array(bytes).fill(7)
    const answer = await bob.request(alice.id, 'echo', payload, { isRepeatable })
    assert.deepEqual(answer.payload, payload)
    return [...handledAfter.splice(0), trips().caller].map((oneWay) => oneWay / 2)
  }
  const close = async () => {
    await bob.close()
    await alice.close()
  }
  return { alice, bob, ask, [Symbol.asyncDispose]: close }
}

const on = { alice: true, bob: true }
const [early, usual] = [
  [0.5, 1],
  [2.5, 3],
]

test('a repeatable request is answered after one round trip instead of three', async () => {
  verifies('R266')
  await using two = await apart(on)
  for (let i = 0; i < 3; i += 1) assert.deepEqual(await two.ask(true), early)
  assert.deepEqual(await two.ask(true, 1_536), early)
})

test('a request that is not marked, or too long, waits for the handshake', async () => {
  verifies('R266')
  await using two = await apart(on)
  assert.deepEqual(await two.ask(false), usual)
  assert.deepEqual(await two.ask(true, 1_537), usual)
})

test('early data is off by default, and needs both agents', async () => {
  verifies('R264')
  for (const earlyData of [{}, { alice: true }, { bob: true }]) {
    await using two = await apart(earlyData)
    assert.deepEqual(await two.ask(true), usual)
  }
})

test('an early message arrives once, and before those that follow it', async () => {
  await using two = await apart(on)
  const { alice, bob } = two
  const heard: unknown[] = []
  alice.handle('data', ({ payload }) => void heard.push(payload[0]))
  await bob.disconnect(alice.id)
  const send = (n: number) => bob.send(alice.id, 'data', Uint8Array.of(n), { isRepeatable: true })
  await Promise.all([1, 2, 3].map(send))
  await bob.request(alice.id, 'data', Uint8Array.of(4))
  assert.deepEqual(heard, [1, 2, 3, 4])
})

test('the present roles of both agents apply to an early request', async () => {
  for (const side of ['alice', 'bob'] as const) {
    await using two = await apart(on)
    const { trust } = two[side]
    const [entry] = trust.list()
    assert.ok(entry !== undefined)
    await two.bob.disconnect(two.alice.id)
    await trust.add({ ...entry, roles: [] })
    await assert.rejects(two.ask(true), { code: 'FABRIC_FORBIDDEN' })
  }
})
