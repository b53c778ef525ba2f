import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noOpenssl, opensslQuic } from '@myelin/fixtures/transports/quic-engines'
import { eventually } from '@myelin/testkit'
import { type ByteStream, udp } from '@myelin/transport'

const host = '/ip4/127.0.0.1/udp'
const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }

test('QUIC and datagrams share a port, and each gets its own packets', {
  skip: noOpenssl,
}, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  const listener = await opensslQuic().listen(`${host}/0/quic-v1`, arrival.resolve)
  const address = (listener.addresses[0] ?? '').replace('/quic-v1', '')
  const [guest, other] = [await udp().bind(address), await udp().bind(`${host}/0`)]
  assert.equal(guest.localAddress, address)
  await assert.rejects(udp().bind(address), { code: 'TRANSPORT_IN_USE' }, 'there is one guest')

  const atGuest = Promise.withResolvers<string>()
  const atOther = Promise.withResolvers<string>()
  guest.attach({
    message: (bytes, from) => atGuest.resolve(`${bytes} ${from}`),
    closed: () => {},
  })
  other.attach({
    message: (bytes, from) => atOther.resolve(`${bytes} ${from}`),
    closed: () => {},
  })
  const client = await opensslQuic().dial(listener.addresses[0] ?? '')
  const server = await arrival.promise
  const received = new Promise((resolve) => server.attach({ ...nothing, data: resolve }))
  client.attach(nothing)
  client.write(Uint8Array.of(7))
  // 13 begins the datagrams of channels.
  other.send(Uint8Array.from([13, 65]), address)
  assert.equal(await atGuest.promise, `\rA ${other.localAddress}`)
  guest.send(Uint8Array.of(66), other.localAddress)
  assert.equal(await atOther.promise, `B ${address}`)
  assert.deepEqual(await received, Uint8Array.of(7))

  client.destroy()
  server.destroy()
  await listener.close()
  await guest.close()
  await other.close()
  const again = await eventually(() =>
    udp()
      .bind(address)
      .catch(() => undefined),
  )
  await again.close()
})

test('an agent dials from the port on which it listens, and the connection outlives the listener', {
  skip: noOpenssl,
}, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  await using far = await opensslQuic().listen(`${host}/0/quic-v1`, arrival.resolve)
  const transport = opensslQuic()
  const own = await transport.listen('/ip4/0.0.0.0/udp/0/quic-v1', () => {})
  const client = await transport.dial(far.addresses[0] ?? '')
  const server = await arrival.promise
  const port = own.addresses[0]?.split('/')[4]
  assert.equal(server.remoteAddress, `${host}/${port}/quic-v1`)
  await own.close()
  const received = new Promise((resolve) => server.attach({ ...nothing, data: resolve }))
  client.attach(nothing)
  client.write(Uint8Array.of(7))
  assert.deepEqual(await received, Uint8Array.of(7))
  client.destroy()
  server.destroy()
})

test('an agent can dial itself through one port', { skip: noOpenssl }, async () => {
  const arrival = Promise.withResolvers<ByteStream>()
  const transport = opensslQuic()
  await using own = await transport.listen('/ip4/0.0.0.0/udp/0/quic-v1', arrival.resolve)
  const port = own.addresses[0]?.split('/')[4]
  const client = await transport.dial(`${host}/${port}/quic-v1`)
  const server = await arrival.promise
  const received = new Promise((resolve) => server.attach({ ...nothing, data: resolve }))
  client.attach(nothing)
  client.write(Uint8Array.of(7))
  assert.deepEqual(await received, Uint8Array.of(7))
  client.destroy()
  server.destroy()
})
