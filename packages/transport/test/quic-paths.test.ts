// QUIC by OpenSSL on a network in memory that loses packets, changes addresses and forges senders.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noOpenssl as skip } from '@myelin/fixtures/transports/quic-engines'
import { eventually, verifies } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'
import { quicAmplificationMax, quicUnprovenMax } from '../src/limits.ts'
import { markBytes, portMessageByte } from '../src/quic/openssl/port-messages.ts'
import { type Endpoint, MemoryUdp, type Packet } from './memory-udp.ts'
import {
  address,
  connect,
  echo,
  first,
  isCode,
  nothing,
  portOf,
  readAll,
  turns,
  whenClosed,
} from './quic-streams.ts'

verifies('R268')

const elsewhere: Endpoint = { host: '198.51.100.7', port: 7_000 }

/** A NAT gives the client the address `elsewhere`. Packets to its old address are lost. */
function rebind(network: MemoryUdp, client: ByteStream): void {
  const inside = { host: '127.0.0.1', port: Number(client.localAddress.split('/')[4]) }
  network.route = (packet) => {
    if (packet.from.port === inside.port) return { ...packet, from: elsewhere }
    return packet.to.host === elsewhere.host ? { ...packet, to: inside } : undefined
  }
}

function echoed(stream: ByteStream, bytes: Uint8Array): Promise<Buffer> {
  const answer = readAll(stream)
  stream.write(bytes)
  stream.end()
  return answer
}

/** The first packet of each of `count` dials, without the mark that asks for a cookie. */
async function firstPackets(count: number): Promise<Uint8Array[]> {
  const network = new MemoryUdp()
  const packets: Uint8Array[] = []
  network.route = ({ bytes }) => void packets.push(bytes.subarray(0, -markBytes))
  const [transport, stop] = [network.quic(), new AbortController()]
  const dials = Array.from({ length: count }, () =>
    transport.dial('/ip4/127.0.0.1/udp/9/quic-v1', { signal: AbortSignal.any([stop.signal]) }),
  )
  await eventually(() => packets.length >= 2 * count, { everyMs: 0 })
  const recorded = packets.slice(0, 2 * count)
  stop.abort()
  await Promise.allSettled(dials)
  return recorded
}

/** Sends the packets under a false address, and returns the answers that go there. */
async function forge(network: MemoryUdp, port: number, packets: Uint8Array[]): Promise<Packet[]> {
  const answers: Packet[] = []
  network.route = (packet) =>
    packet.to.host === elsewhere.host ? void answers.push(packet) : packet
  for (const bytes of packets)
    network.deliver({ bytes, from: elsewhere, to: { host: '127.0.0.1', port } })
  await turns(5)
  return answers
}

test('bytes arrive whole and in order although every tenth packet is lost', { skip }, async () => {
  const network = new MemoryUdp()
  await using pair = await connect(network.quic)
  let packets = 0
  network.route = (packet) => (++packets % 10 === 0 ? undefined : packet)
  echo(pair.server)
  const sent = Buffer.from(Array.from({ length: 50_000 }, (_, index) => index % 251))
  assert.deepEqual(await echoed(pair.client, sent), sent)
  assert.ok(packets > 50)
  network.route = (packet) => packet
})

test('a server follows a client whose NAT gives it another address', { skip }, async () => {
  const network = new MemoryUdp()
  await using pair = await connect(network.quic)
  echo(pair.server)
  rebind(network, pair.client)
  assert.deepEqual(await echoed(pair.client, Uint8Array.of(1, 2, 3)), Buffer.of(1, 2, 3))
})

test('a client cannot move to an address that the server denies', { skip }, async () => {
  const network = new MemoryUdp()
  const admits = (remote: string): boolean => !remote.includes(elsewhere.host)
  await using pair = await connect(network.quic, { admits })
  const closed = [whenClosed(pair.client), whenClosed(pair.server)]
  rebind(network, pair.client)
  pair.client.write(Uint8Array.of(1))
  for (const error of await Promise.all(closed)) assert.ok(isCode('TRANSPORT_RESET')(error))
})

test('both ends time out when the network carries nothing', { skip, tags: ['slow'] }, async () => {
  const network = new MemoryUdp()
  await using pair = await connect(network.quic, { idleTimeoutMs: 900, keepAliveMs: 100 })
  network.route = () => undefined
  for (const error of await Promise.all([whenClosed(pair.client), whenClosed(pair.server)]))
    assert.ok(isCode('TRANSPORT_TIMEOUT')(error))
})

test('forged first packets get a limited answer, and keep no client out', { skip }, async () => {
  const network = new MemoryUdp()
  const transport = network.quic()
  await using listener = await transport.listen(address, echo)
  const packets = await firstPackets(2 * quicUnprovenMax)
  const answers = await forge(network, portOf(listener), packets)
  // RFC 9000 §17.2: the destination id of an answer names the client that it is for.
  const clients = new Set(answers.map(({ bytes }) => bytes.subarray(6, 6 + (bytes[5] ?? 0)).join()))
  assert.ok(clients.size > 0 && clients.size <= quicUnprovenMax, `${clients.size} handshakes`)
  const bytesOf = (all: Uint8Array[]): number => Buffer.concat(all).length
  assert.ok(bytesOf(answers.map(({ bytes }) => bytes)) <= quicAmplificationMax * bytesOf(packets))
  const stream = await transport.dial(first(listener))
  assert.deepEqual(await echoed(stream, Uint8Array.of(7)), Buffer.of(7))
})

test('with requireCookie, a forged first packet gets no answer', { skip }, async () => {
  const network = new MemoryUdp()
  await using listener = await network.quic({ requireCookie: true }).listen(address, echo)
  assert.deepEqual(await forge(network, portOf(listener), await firstPackets(1)), [])
  const stream = await network.quic().dial(first(listener))
  assert.deepEqual(await echoed(stream, Uint8Array.of(7)), Buffer.of(7))
})

test('a client with an unknown version is offered version 1', { skip }, async () => {
  const network = new MemoryUdp()
  await using listener = await network.quic().listen(address, echo)
  const [packet = new Uint8Array()] = await firstPackets(1)
  packet.set([0x1a, 0x2a, 0x3a, 0x4a], 1)
  const answers = await forge(network, portOf(listener), [packet])
  // RFC 9000 §17.2.1: the version is 0, and the packet ends with the supported ones.
  const versions = answers.map(({ bytes }) => [...bytes.subarray(1, 5), ...bytes.subarray(-4)])
  assert.deepEqual(versions, [[0, 0, 0, 0, 0, 0, 0, 1]])
})

test('stalled handshakes give up their slots to a new client', { skip }, async () => {
  const network = new MemoryUdp()
  const server = network.quic({ handshakesPendingMax: 2, handshakeTimeoutMs: 60_000 })
  await using listener = await server.listen(address, (stream) => stream.attach(nothing))
  const stalled = new Set<number>()
  // The first two clients get their cookies, and nothing of the handshake.
  network.route = (packet) => {
    const isHandshake = packet.from.port === portOf(listener) && packet.bytes[0] !== portMessageByte
    if (isHandshake && stalled.size < 2) stalled.add(packet.to.port)
    return stalled.has(packet.to.port) ? undefined : packet
  }
  const stop = new AbortController()
  const dials = [1, 2].map(() => network.quic().dial(first(listener), { signal: stop.signal }))
  await eventually(() => stalled.size === 2, { everyMs: 0 })
  const stream = await network.quic().dial(first(listener))
  stream.destroy()
  stop.abort()
  await Promise.all(dials.map((dial) => assert.rejects(dial, isCode('TRANSPORT_ABORTED'))))
})
