// Streams through holes, over simulated links. All times are simulated ones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, emptyBytes, equalBytes, kib, mib } from '@myelin/base'
import { type LinkQuality, verifies } from '@myelin/testkit'
import type { ByteStream, TransportError } from '@myelin/transport'
import { holeStream } from '../../../features/nat/src/hole-stream.ts'
import { segmentBytesMax, silenceMsMax, windowSegments } from '../../../features/nat/src/limits.ts'
import { HoleWorld } from './hole-world.ts'

verifies('R278')

class End {
  readonly stream: ByteStream
  readonly chunks: Uint8Array[] = []
  bytes = 0
  /** The code of the error, or `in order`. */
  closed: string | undefined

  constructor(stream: ByteStream) {
    this.stream = stream
    stream.attach({
      data: (chunk) => {
        this.chunks.push(chunk)
        this.bytes += chunk.length
      },
      drain: () => {},
      end: () => stream.end(),
      closed: (error) => {
        this.closed = (error as TransportError | undefined)?.code ?? 'in order'
      },
    })
  }
}

async function connected(seed: number, link: Partial<LinkQuality>) {
  const world = new HoleWorld(seed, link)
  const { simulation } = world
  const pair = await world.pair()
  const client = new End(holeStream(pair.near, pair.east.system.clock))
  await simulation.complete(pair.far.opened, 30_000, 'the other end')
  const server = new End(holeStream(pair.far, pair.west.system.clock))
  const noise = (bytes: number) => simulation.random(`data/${bytes}`).fill(new Uint8Array(bytes))
  /** Returns how long it takes until the server has everything. */
  const transfer = async (bytes: number) => {
    const [startedMs, goal] = [simulation.nowMs, server.bytes + bytes]
    client.stream.write(new Uint8Array(bytes))
    assert.ok(await simulation.until(() => server.bytes === goal, 120_000), `seed ${seed}`)
    return simulation.nowMs - startedMs
  }
  return { ...pair, world, simulation, client, server, noise, transfer }
}

test('all bytes arrive in order in both directions, whatever the link loses, repeats or reorders', async () => {
  for (const [seed, loss] of [0, 0.01, 0.05, 0.1, 0.1, 0.2].entries()) {
    const link = { delayMs: 10, jitterMs: 2, loss, duplication: 0.05, reordering: 0.05 }
    const { simulation, client, server, noise } = await connected(seed, link)
    const [there, back] = [noise(300 * kib + seed), noise(100 * kib)]
    server.stream.write(back)
    for (let at = 0; at < there.length; at += 777) client.stream.write(there.subarray(at, at + 777))
    client.stream.end()
    await simulation.until(() => client.closed !== undefined && server.closed !== undefined, 60_000)
    assert.deepEqual([client.closed, server.closed], ['in order', 'in order'], `seed ${seed}`)
    assert.ok(equalBytes(concatBytes(...server.chunks), there), `seed ${seed}`)
    assert.ok(equalBytes(concatBytes(...client.chunks), back), `seed ${seed}`)
  }
})

test('a link of 10 MB/s with a round trip of 20 ms and 1 % loss carries more than 5 MB/s', async () => {
  const { transfer } = await connected(1, { delayMs: 10, loss: 0.01, bandwidth: 10_000 })
  const bytesPerMs = (6 * mib) / (await transfer(6 * mib))
  assert.ok(bytesPerMs > 5_000, `${bytesPerMs} kB/s`)
})

test('a slow link is filled and not flooded', async () => {
  const { world, transfer } = await connected(1, { delayMs: 20, bandwidth: 500 })
  const bytesPerMs = (3 * mib) / (await transfer(3 * mib))
  assert.ok(bytesPerMs > 425, `${bytesPerMs} kB/s`)
  const segments = (3 * mib) / segmentBytesMax
  assert.ok(world.overflowed < 0.05 * segments, `${world.overflowed} of ${segments} were dropped`)
})

test('a reader that pauses holds up the writer, and loses nothing', async () => {
  const { simulation, client, server } = await connected(1, { loss: 0.05 })
  server.stream.pause()
  client.stream.write(new Uint8Array(3 * mib))
  await simulation.advance(2 * silenceMsMax)
  assert.equal(server.bytes, 0)
  assert.equal(client.stream.bufferedBytes >= 3 * mib - windowSegments * segmentBytesMax, true)
  server.stream.resume()
  assert.ok(await simulation.until(() => server.bytes === 3 * mib, 10_000))
})

test('a stream follows either side to a new address within a second', async () => {
  verifies('R266')
  const { east, west, transfer } = await connected(1, { delayMs: 10 })
  await transfer(100 * kib)
  east.host = '203.0.113.1'
  assert.ok((await transfer(100 * kib)) < 1_000)
  west.host = '203.0.113.2'
  // The receiver has nothing to say, so its next sign of life shows the way.
  assert.ok((await transfer(100 * kib)) < 6_000)
})

test('a stream does not follow to an address that is denied', async () => {
  const { world, simulation, east, west, client, server } = await connected(1, { delayMs: 10 })
  west.denied = /203\.0\.113\./
  east.host = '203.0.113.1'
  client.stream.write(new Uint8Array(kib))
  await simulation.advance(3_000)
  assert.deepEqual([server.bytes, world.sent.filter(({ to }) => west.denied.test(to))], [0, []])
})

test('a packet with a false sender gets one probe that is no larger, and a recorded one nothing', async () => {
  const { world, simulation, east, west, client, server } = await connected(1, { delayMs: 10 })
  const victim = '/ip4/203.0.113.9/udp/5000'
  server.stream.write(new Uint8Array(mib))
  await simulation.advance(30)
  const old = world.sent.filter(({ from }) => from.includes(east.host))
  for (const packet of old.slice(0, 3)) world.deliver({ ...packet, from: victim })
  const toVictim = () => world.sent.filter(({ to }) => to === victim)
  assert.deepEqual(toVictim(), [])
  // An attacker on the path is faster than the packet itself.
  client.stream.write(Uint8Array.of(1))
  const fresh = world.sent.findLast(({ to }) => to.includes(west.host))
  assert.ok(fresh)
  world.deliver({ ...fresh, from: victim })
  assert.ok(await simulation.until(() => client.bytes === mib, 10_000))
  const sizes = toVictim().map(({ bytes }) => bytes.length)
  assert.equal(sizes.length, 1)
  assert.ok((sizes[0] as number) <= fresh.bytes.length)
})

test('a peer that acknowledges what was never sent, or sends beyond its limit, is cut off', async () => {
  const lies = [
    { kind: 'ack', order: 1_000, next: 0, limit: 9, bits: emptyBytes },
    { kind: 'ack', order: 0, next: 1_000, limit: 9, bits: emptyBytes },
    { kind: 'data', order: 1, segment: windowSegments, bytes: Uint8Array.of(1) },
  ] as const
  for (const lie of lies) {
    const { simulation, near, client, server } = await connected(1, {})
    near.send(lie)
    await simulation.advance(100)
    assert.deepEqual([server.closed, client.closed], ['TRANSPORT_PROTOCOL', 'TRANSPORT_RESET'])
  }
})

test('a quiet stream stays open, and one whose peer has gone ends', async () => {
  const { simulation, west, client } = await connected(1, {})
  await simulation.advance(10 * silenceMsMax)
  assert.equal(client.closed, undefined)
  west.system.crash()
  west.sockets.clear()
  await simulation.advance(2 * silenceMsMax)
  assert.equal(client.closed, 'TRANSPORT_TIMEOUT')
})

test('a hole opens only if both directions carry full packets', async () => {
  for (const [there, back, isOpen] of [
    [1_200, 1_200, true],
    [1_199, 1_200, false],
    [1_200, 1_199, false],
  ] as const) {
    const world = new HoleWorld(1)
    const [east, west] = [world.machine('198.51.100.1'), world.machine('198.51.100.2')]
    east.mtu = there
    west.mtu = back
    const [near] = [await east.hole(true), await west.hole(false)]
    near.probe(`/ip4/${west.host}/udp/${(await west.ports.main(4)).number}`)
    await world.simulation.advance(3_000)
    assert.equal(near.path !== undefined, isOpen)
  }
})

test('the initiator learns within 13 s that a path has shrunk or died, whichever side sends', async () => {
  for (const mtu of [0, 1_100])
    for (const sender of ['client', 'server'] as const) {
      const pair = await connected(1, { delayMs: 20 })
      await pair.transfer(10 * kib)
      pair.east.mtu = pair.west.mtu = mtu
      pair[sender].stream.write(new Uint8Array(20_000))
      assert.ok(await pair.simulation.until(() => pair.client.closed !== undefined, 13_000))
    }
})

test('a stream at 256 kbit/s survives stalls of 10 s, busy or idle', async () => {
  const { simulation, east, west, client, server, transfer } = await connected(1, {
    delayMs: 150,
    bandwidth: 32,
    loss: 0.01,
  })
  client.stream.write(new Uint8Array(mib))
  for (let round = 0; round < 30; round += 1) {
    await simulation.advance(5_000 + 137 * round)
    east.mtu = west.mtu = 0
    await simulation.advance(10_000)
    east.mtu = west.mtu = 1_200
  }
  assert.equal(server.bytes, mib)
  await transfer(kib)
})
