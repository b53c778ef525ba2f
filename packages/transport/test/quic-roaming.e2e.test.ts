// Peers whose address changes, and strangers who pretend that one did. A relay on the loopback
// stands for the network: it can give a client another port, as a NAT or a new network does.

import assert from 'node:assert/strict'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import { noOpenssl, opensslQuic } from '@myelin/fixtures/transports/quic-engines'
import { verifies } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'

verifies('R268')

const address = '/ip4/127.0.0.1/udp/0/quic-v1'
const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }

const portOf = (written = '') => Number(written.split('/')[4])

async function bound(): Promise<Socket> {
  const socket = createSocket('udp4')
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  return socket
}

/**
 * Passes packets between one client and a server, except the first `lost` ones. `move` gives the
 * client another port.
 */
async function relayTo(port: number, lost = 0) {
  const near = await bound()
  let far = await bound()
  let client = 0
  /** What the client has sent. */
  const sent: Buffer[] = []
  const listen = (socket: Socket) =>
    socket.on('message', (packet) => near.send(packet, client, '127.0.0.1'))
  listen(far)
  near.on('message', (packet, from) => {
    client = from.port
    sent.push(packet)
    if (sent.length <= lost) return
    far.send(packet, port, '127.0.0.1')
  })
  const move = async () => {
    // The old port is in use until there is a new one, so that they differ.
    const next = await bound()
    far.close()
    far = next
    listen(far)
  }
  const close = async () => {
    near.close()
    far.close()
  }
  return { port: near.address().port, sent, move, [Symbol.asyncDispose]: close }
}

/** Resolves when this many bytes have come since the last call. */
function counter(stream: ByteStream) {
  let count = 0
  let wanted = Number.POSITIVE_INFINITY
  let reach: () => void = () => {}
  const check = () => {
    if (count < wanted) return
    count -= wanted
    wanted = Number.POSITIVE_INFINITY
    reach()
  }
  stream.attach({
    ...nothing,
    data: (chunk) => {
      count += chunk.length
      check()
    },
  })
  return (bytes: number) =>
    new Promise<void>((resolve) => {
      reach = resolve
      wanted = bytes
      check()
    })
}

test('a connection goes on when the address of the client changes', {
  skip: noOpenssl,
}, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  await using listener = await opensslQuic().listen(address, arrival.resolve)
  await using relay = await relayTo(portOf(listener.addresses[0]))
  const client = await opensslQuic().dial(`/ip4/127.0.0.1/udp/${relay.port}/quic-v1`)
  const server = await arrival.promise
  const [toClient, toServer] = [counter(client), counter(server)]
  for (let round = 0; round < 3; round += 1) {
    client.write(new Uint8Array(100_000))
    await toServer(100_000)
    server.write(new Uint8Array(100_000))
    await toClient(100_000)
    await relay.move()
  }
  client.destroy()
  server.destroy()
})

test('a server finds a silent client that has moved by itself', { skip: noOpenssl }, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  const options = { keepAliveMs: 50, idleTimeoutMs: 10_000 }
  await using listener = await opensslQuic(options).listen(address, arrival.resolve)
  await using relay = await relayTo(portOf(listener.addresses[0]))
  const client = await opensslQuic(options).dial(`/ip4/127.0.0.1/udp/${relay.port}/quic-v1`)
  const server = await arrival.promise
  const toClient = counter(client)
  server.attach(nothing)
  await relay.move()
  server.write(new Uint8Array(1_000))
  await toClient(1_000)
  client.destroy()
  server.destroy()
})

test('who repeats the packets of a client gets little, and the client loses nothing', {
  skip: noOpenssl,
}, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  await using listener = await opensslQuic().listen(address, arrival.resolve)
  const port = portOf(listener.addresses[0])
  await using relay = await relayTo(port)
  const client = await opensslQuic().dial(`/ip4/127.0.0.1/udp/${relay.port}/quic-v1`)
  const server = await arrival.promise
  const [toClient, toServer] = [counter(client), counter(server)]
  client.write(new Uint8Array(50_000))
  await toServer(50_000)
  const stranger = await bound()
  let received = 0
  stranger.on('message', (packet) => {
    received += packet.length
  })
  const asked = once(stranger, 'message')
  let sent = 0
  for (const packet of relay.sent) {
    sent += packet.length
    stranger.send(packet, port, '127.0.0.1')
  }
  await asked
  // What the server sends from now on would go to the stranger, if it were followed.
  server.write(new Uint8Array(200_000))
  await toClient(200_000)
  assert.ok(received <= 3 * sent, `${received} bytes for ${sent}`)
  assert.ok(received < 10_000, `${received} bytes`)
  stranger.close()
  client.destroy()
  server.destroy()
})

test('a client repeats its first packets until they arrive', { skip: noOpenssl }, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  await using listener = await opensslQuic().listen(address, arrival.resolve)
  await using relay = await relayTo(portOf(listener.addresses[0]), 3)
  const client = await opensslQuic().dial(`/ip4/127.0.0.1/udp/${relay.port}/quic-v1`)
  client.destroy()
  ;(await arrival.promise).destroy()
  assert.ok(relay.sent.length > 4)
})

test('a connection ends when its client moves to an address that is not allowed', {
  skip: noOpenssl,
}, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  let first: string | undefined
  const admits = (from: string) => {
    first ??= from
    return from === first
  }
  await using listener = await opensslQuic({ admits }).listen(address, arrival.resolve)
  await using relay = await relayTo(portOf(listener.addresses[0]))
  const client = await opensslQuic().dial(`/ip4/127.0.0.1/udp/${relay.port}/quic-v1`)
  const server = await arrival.promise
  const outcome = Promise.withResolvers<string>()
  server.attach({ ...nothing, closed: () => outcome.resolve('ended') })
  client.attach({ ...nothing, data: () => outcome.resolve('followed') })
  await relay.move()
  client.write(Uint8Array.of(1))
  server.write(Uint8Array.of(1))
  const result = await outcome.promise
  for (const stream of [client, server]) stream.destroy()
  assert.equal(result, 'ended')
})
