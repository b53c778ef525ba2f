// Strangers and peers who misuse a port with QUIC by OpenSSL: damaged packets, floods of first
// packets, false addresses.

import assert from 'node:assert/strict'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import { noOpenssl, packageQuic } from '@myelin/fixtures/transports/quic-engines'
import { eventually } from '@myelin/testkit'
import * as fc from 'fast-check'
import { quicUnprovenMax } from '../src/limits.ts'
import {
  cookieOfMark,
  encodeMark,
  markBytes,
  portMessageByte,
} from '../src/quic/openssl/port-messages.ts'
import type { QuicPort } from '../src/quic/openssl/quic-port.ts'
import { host, ports } from './quic-ports.ts'

async function bound(): Promise<Socket> {
  const socket = createSocket('udp4')
  socket.bind(0, host)
  await once(socket, 'listening')
  return socket
}

/** The first packets of `count` dials, without their marks: what a client of others sends. */
async function firstPackets(client: QuicPort, count: number): Promise<Buffer[]> {
  const socket = await bound()
  const packets: Buffer[] = []
  const all = new Promise<void>((resolve) => {
    socket.on('message', (packet) => {
      packets.push(packet)
      if (packets.length === 2 * count) resolve()
    })
  })
  const dials = Array.from({ length: count }, () => client.dial(host, socket.address().port))
  await all
  socket.close()
  for (const { route } of dials) route.connection.end('closed')
  for (const packet of packets) assert.ok(cookieOfMark(packet) !== undefined)
  return packets.map((packet) => packet.subarray(0, -markBytes))
}

/** Sends everything, and waits until the port has dealt with it. */
async function flood(server: QuicPort, packets: readonly Uint8Array[], isDone: () => boolean) {
  const socket = await bound()
  let received = 0
  socket.on('message', (packet) => {
    received += packet.length
  })
  let sent = 0
  for (const [index, packet] of packets.entries()) {
    sent += packet.length
    socket.send(packet, server.udp.port, host)
    // The system's buffers are small.
    if (index % 20 === 0) await new Promise((resolve) => setImmediate(resolve))
  }
  await eventually(() => isDone(), { everyMs: 0 })
  socket.close()
  return { sent, received }
}

/** A relay at an address, which brings cookies to its clients, and nothing of the handshake. */
async function cookieRelay(server: QuicPort, address: string) {
  const [near, far] = [await bound(), createSocket('udp4')]
  far.bind(0, address)
  await once(far, 'listening')
  let caller = 0
  near.on('message', (packet, from) => {
    caller = from.port
    far.send(packet, server.udp.port, host)
  })
  far.on('message', (packet) => {
    if (packet[0] === portMessageByte) near.send(packet, caller, host)
  })
  const close = () => {
    near.close()
    far.close()
  }
  return { port: near.address().port, close }
}

test('clients that do not prove their address are few, and keep out none that does', {
  skip: noOpenssl,
}, async () => {
  await using pair = await ports()
  const { server, client } = pair
  const packets = await firstPackets(client, 150)
  const { counts } = server
  const { sent, received } = await flood(server, packets, () => counts.refused > 0)
  assert.ok(server.connections <= quicUnprovenMax, `${server.connections}`)
  assert.ok(received <= 3 * sent, `${received} bytes for ${sent}`)
  await client.dial(host, server.udp.port).facts
  // Their time is limited, too.
  await eventually(() => server.connections <= 1, { everyMs: 0 })
  assert.ok(counts.failed > 0)
})

test('a client that asks for a cookie takes no memory, and gets less than it sends', {
  skip: noOpenssl,
}, async () => {
  await using pair = await ports()
  const { server, client } = pair
  const packets = (await firstPackets(client, 50)).map((packet) =>
    Buffer.concat([packet, encodeMark(Buffer.alloc(16, 1))]),
  )
  const { counts } = server
  const { sent, received } = await flood(server, packets, () => counts.cookies === packets.length)
  assert.equal(server.connections, 0)
  assert.ok(received < sent / 10, `${received} bytes for ${sent}`)
})

test('with requireCookie, nothing begins for a client without one', {
  skip: noOpenssl,
}, async () => {
  await using pair = await ports(undefined, { requireCookie: true })
  const { server, client } = pair
  const packets = await firstPackets(client, 5)
  const { counts } = server
  const isDone = () => counts.strangers === packets.length || server.connections > 0
  const { received } = await flood(server, packets, isDone)
  assert.deepEqual([server.connections, received], [0, 0])
  await client.dial(host, server.udp.port).facts
  const listening = packageQuic({ requireCookie: true }).listen(
    `/ip4/${host}/udp/0/quic-v1`,
    () => {},
  )
  await assert.rejects(listening, { code: 'TRANSPORT_OPTION' })
})

test('damaged and invented packets end no connection and begin none', {
  skip: noOpenssl,
}, async () => {
  await using pair = await ports()
  const { server, client } = pair
  const recorded = await firstPackets(client, 10)
  const { route } = client.dial(host, server.udp.port)
  await eventually(() => route.connection.isOpen, { everyMs: 0 })
  const stranger = await bound()
  const id = Buffer.alloc(8)
  const damaged = fc
    .tuple(fc.constantFrom(...recorded), fc.nat(1_199), fc.nat(255), fc.nat(1_200))
    .map(([packet, at, value, length]) => {
      const copy = Buffer.from(packet)
      copy[at] = value
      return copy.subarray(0, length)
    })
  const beside = fc
    .tuple(fc.nat(4), fc.uint8Array({ maxLength: 60 }))
    .map(([kind, rest]) => Buffer.concat([Buffer.of(15, kind), id, rest]))
  const invented = fc.uint8Array({ maxLength: 1_400 })
  const samples = await fc.sample(fc.oneof(damaged, beside, invented), {
    numRuns: 600,
    seed: 20_260_101,
  })
  for (const [index, sample] of samples.entries()) {
    for (const { udp } of [server, client]) stranger.send(sample, udp.port, host)
    if (index % 20 === 0) await new Promise((resolve) => setImmediate(resolve))
  }
  const stream = await route.connection.outboundStream()
  await stream.write(Uint8Array.of(1))
  await client.dial(host, server.udp.port).facts
  assert.equal(route.connection.isOpen, true)
  assert.equal(client.connections, 2)
  stranger.close()
})

test('who fills all places with handshakes that stall keeps out nobody else', {
  skip: noOpenssl,
}, async () => {
  await using pair = await ports(undefined, { handshakesPendingMax: 4, handshakeTimeoutMs: 10_000 })
  const { server, client } = pair
  const relay = await cookieRelay(server, '127.0.0.2')
  const stalled = Array.from({ length: 12 }, () => client.dial(host, relay.port))
  await eventually(() => server.counts.refused !== 0, { everyMs: 0 })
  assert.ok(server.connections <= 4)
  await client.dial(host, server.udp.port).facts
  for (const { route } of stalled) route.connection.end('closed')
  relay.close()
})

test('a denied address takes no place of a handshake away, although it has a cookie', {
  skip: noOpenssl,
}, async () => {
  let denials = 0
  const admits = (from: string) => {
    if (from !== host) denials += 1
    return from === host
  }
  const changes = { handshakesPendingMax: 1, handshakeTimeoutMs: 600_000 }
  await using pair = await ports(undefined, changes, admits)
  const { server, client } = pair
  const [stalling, denied] = [
    await cookieRelay(server, host),
    await cookieRelay(server, '127.0.0.2'),
  ]
  const dials = [client.dial(host, stalling.port)]
  await eventually(() => server.connections !== 0, { everyMs: 0 })
  dials.push(client.dial(host, denied.port))
  await eventually(() => denials !== 0, { everyMs: 0 })
  const { connections } = server
  for (const { route } of dials) route.connection.end('closed')
  for (const relay of [stalling, denied]) relay.close()
  assert.equal(connections, 1)
})
