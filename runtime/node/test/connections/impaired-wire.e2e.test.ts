// What `npm run lab -- impair` puts between two agents does what it says.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'
import { datagramProxyTo, proxyTo } from '../../../../lab/networks/wire.ts'

test('agents talk over a slow and narrow wire, and notice when it is cut', async () => {
  verifies('R289')
  await using alice = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  alice.handle('echo', ({ payload }) => payload)
  const there = Number(/\/tcp\/(\d+)/.exec(alice.addresses[0] ?? '')?.[1])
  const quality = { delayMs: 20, jitterMs: 5, bytesPerSecond: 1_000_000 }
  await using wire = await proxyTo(there, quality)
  await using bob = await createAgent()
  const addresses = [`/ip4/127.0.0.1/tcp/${wire.port}`]
  await bob.join(await alice.invite({ addresses, roles: ['member'] }), {
    roles: ['member'],
  })
  // Timers may be a millisecond early.
  assert.ok((await bob.sessions.ping(alice.id)) >= 2 * 20 - 2)
  const payload = crypto.getRandomValues(new Uint8Array(60_000))
  const startMs = performance.now()
  assert.deepEqual((await bob.request(alice.id, 'echo', payload)).payload, payload)
  assert.ok(performance.now() - startMs >= 2 * (20 + 60) - 2, 'no faster than the wire')
  const gone = new Promise<void>((resolve) => {
    bob.sessions.watch(({ kind }) => kind === 'disconnected' && resolve())
  })
  assert.equal(wire.cut(), 1)
  await gone
})

test('bytes stay in order, however late each of them is', async () => {
  verifies('R289')
  const sent = Buffer.from(Array.from({ length: 3_000 }, (_, index) => index % 251))
  const received: Buffer[] = []
  const server = createServer((socket) =>
    socket.on('data', (chunk: Buffer) => received.push(chunk)),
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await using wire = await proxyTo(port, { delayMs: 3, jitterMs: 3, bytesPerSecond: 1_000_000 })
  const near = connect({ port: wire.port, host: '127.0.0.1', noDelay: true })
  for (const byte of sent) {
    near.write(Buffer.of(byte))
    await setImmediate()
  }
  near.end()
  await once(near.resume(), 'close')
  server.close()
  assert.ok(received.length > 10, 'one byte after the other')
  assert.ok(Buffer.concat(received).equals(sent), 'the same bytes in the same order')
})

test('datagrams are lost and doubled as often as asked for', async () => {
  verifies('R289')
  const sent = 2_000
  const far = createSocket('udp4')
  const times = new Map<number, number>()
  far.on('message', (datagram) => {
    const number = datagram.readUInt32BE()
    times.set(number, (times.get(number) ?? 0) + 1)
  })
  far.bind(0, '127.0.0.1')
  await once(far, 'listening')
  await using wire = await datagramProxyTo(far.address().port, { loss: 0.25, duplication: 0.5 })
  const near = createSocket('udp4')
  const post = async (number: number) => {
    const datagram = Buffer.alloc(4)
    datagram.writeUInt32BE(number)
    near.send(datagram, wire.port, '127.0.0.1')
    await setImmediate()
  }
  for (let number = 0; number < sent; number += 1) await post(number)
  // What comes last says that all before it has come.
  await eventually(() => post(sent).then(() => times.has(sent)))
  times.delete(sent)
  near.close()
  far.close()
  const twice = [...times.values()].filter((count) => count === 2).length
  // Six standard deviations around 1,500 and 750.
  assert.ok(Math.abs(times.size - 0.75 * sent) < 6 * 20, `${times.size} of ${sent} arrived`)
  assert.ok(Math.abs(twice - 0.375 * sent) < 6 * 22, `${twice} arrived twice`)
})
