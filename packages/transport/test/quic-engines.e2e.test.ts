import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import {
  mixedQuic,
  noOpenssl,
  opensslQuic,
  packageQuic,
} from '@myelin/fixtures/transports/quic-engines'
import {
  eventually,
  runTool,
  skipWithoutTool,
  streamTransportCompliance,
  verifies,
} from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'
import type { ConnectionFacts } from '../src/quic/openssl/connection-facts.ts'
import { host, ports } from './quic-ports.ts'

const subjects = {
  'quic from OpenSSL to the package': mixedQuic(opensslQuic, packageQuic),
  'quic from the package to OpenSSL': mixedQuic(packageQuic, opensslQuic),
}

for (const [name, make] of Object.entries(subjects)) {
  streamTransportCompliance(
    async () => ({
      // QUIC does not repeat the end of a connection. A peer that misses it has to notice the silence
      // before a test gives up.
      transport: make({ handshakeTimeoutMs: 3_000, idleTimeoutMs: 8_000 }),
      address: () => '/ip4/127.0.0.1/udp/0/quic-v1',
      dispose: async () => {},
    }),
    { test: (title, body) => test(title, { skip: noOpenssl }, body), name },
  )
}

test('a peer learns of the end although the way to it is full of unanswered packets', {
  skip: noOpenssl,
}, async (t) => {
  const transport = opensslQuic({ idleTimeoutMs: 600_000, keepAliveMs: 300_000 })
  const seen = { bytes: 0, isClosed: false, isAnswerLost: false, clientPort: 0 }
  const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
  const listener = await transport.listen('/ip4/127.0.0.1/udp/0/quic-v1', (stream) =>
    stream.attach({
      ...nothing,
      data: ({ length }) => void Object.assign(seen, { bytes: seen.bytes + length }),
      closed: () => void Object.assign(seen, { isClosed: true }),
    }),
  )
  t.after(() => listener.close())
  const serverPort = Number(listener.addresses[0]?.split('/')[4])
  await using between = createSocket('udp4').bind(0, host)
  between.on('message', (packet, { port }) => {
    if (port !== serverPort) seen.clientPort = port
    else if (seen.isAnswerLost) return
    between.send(packet, port === serverPort ? seen.clientPort : serverPort, host)
  })
  await once(between, 'listening')
  const client = await transport.dial(`/ip4/${host}/udp/${between.address().port}/quic-v1`)
  client.attach(nothing)
  client.write(Uint8Array.of(1))
  await eventually(() => seen.bytes > 0, { what: 'the first byte' })
  seen.isAnswerLost = true
  client.write(new Uint8Array(200_000))
  await eventually(() => seen.bytes > 1, { what: 'a part of the rest' })
  client.destroy()
  await eventually(() => seen.isClosed, { what: 'the end' })
})

test('two ports agree on a hybrid key exchange, and know the same secrets', {
  skip: noOpenssl,
}, async () => {
  verifies('R265', 'R268')
  const arrival = Promise.withResolvers<ConnectionFacts>()
  await using pair = await ports(arrival.resolve)
  const near = await pair.client.dial(host, pair.server.udp.port).facts
  const far = await arrival.promise
  for (const { group } of [near, far]) assert.equal(group, 'X25519MLKEM768')
  assert.equal(near.channelBinding?.length, 32)
  assert.deepEqual(far.channelBinding, near.channelBinding)
  assert.deepEqual(far.probeKey, near.probeKey)
  assert.notDeepEqual(near.probeKey, near.channelBinding)
})

test('the openssl command connects with the hybrid key exchange alone', {
  skip: noOpenssl || skipWithoutTool('openssl-hybrid'),
}, async () => {
  verifies('R265')
  const arrival = Promise.withResolvers<ConnectionFacts>()
  await using pair = await ports(arrival.resolve)
  const place = `${host}:${pair.server.udp.port}`
  const words = ['s_client', '-quic', '-alpn', 'myelin', '-groups', 'X25519MLKEM768']
  const { stdout } = await runTool('openssl-hybrid', [...words, '-connect', place])
  assert.match(stdout, /Protocol: QUICv1[\s\S]*ALPN protocol: myelin/)
  assert.equal((await arrival.promise).group, 'X25519MLKEM768')
})

test('beyond the streams that the peer permits, a lane is refused and not left waiting', {
  skip: noOpenssl,
}, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  const address = '/ip4/127.0.0.1/udp/0/quic-v1'
  await using listener = await opensslQuic().listen(address, arrival.resolve)
  const client = await opensslQuic().dial(listener.addresses[0] ?? '')
  const server = await arrival.promise
  const { lanes } = client
  assert.ok(lanes !== undefined)
  // OpenSSL permits 100 streams, of which the main one and one for the end are not lanes.
  for (let i = 0; i < 98; i += 1) lanes.open()
  assert.throws(() => lanes.open(), { code: 'TRANSPORT_EXHAUSTED' })
  client.destroy()
  server.destroy()
})
