import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { after, test } from 'node:test'
import { Authority, skipWithoutOpenssl } from '@myelin/fixtures/certificates/certificates'
import { verifies } from '@myelin/testkit'
import { type ByteStream, type TlsPeer, type TlsTransportOptions, tls } from '@myelin/transport'

const skip = skipWithoutOpenssl
const authority = skip ? undefined : new Authority()
after(() => authority?.dispose())
const nobody = { key: '', cert: '', pin: '' }
const bob = authority?.issue('DNS:bob.example') ?? nobody
const alice = authority?.issue('DNS:alice.example') ?? nobody
const chained = ({ key, cert }: typeof bob) => ({ key, cert: `${cert}${authority?.cert}` })
const address = '/ip4/127.0.0.1/tcp/0/tls'

/** Notes what it is shown, and accepts it unless there is a fault. */
function verifier(fault?: string) {
  const seen: TlsPeer[] = []
  const verifyPeer = (peer: TlsPeer) => {
    seen.push(peer)
    return fault
  }
  return { seen, verifyPeer }
}

const names = ({ chain }: TlsPeer) =>
  chain.map((one) => new X509Certificate(one).subjectAltName ?? 'authority')

/** Dials once; resolves when each side has heard the other, or rejects where one refuses. */
async function meet(server: TlsTransportOptions, client: TlsTransportOptions): Promise<void> {
  const greeted = (stream: ByteStream) =>
    new Promise<void>((resolve, reject) => {
      stream.attach({
        data: () => resolve(),
        drain: () => {},
        end: () => {},
        closed: (error) => reject(error ?? new Error('closed')),
      })
      stream.write(Uint8Array.of(1))
    })
  const accepted = Promise.withResolvers<void>()
  const listener = await tls(server).listen(address, (stream) => accepted.resolve(greeted(stream)))
  try {
    const stream = await tls(client).dial(listener.addresses[0] ?? '')
    await Promise.all([greeted(stream), accepted.promise])
    stream.destroy()
  } finally {
    await listener.close()
  }
}

test('one verifier judges both directions, with the whole chain and what is stapled', {
  skip,
}, async () => {
  verifies('R175')
  const [atBob, atAlice] = [verifier(), verifier()]
  const ocsp = Uint8Array.of(0x30, 0x03, 0x0a, 0x01, 0x00)
  const identity = { ...chained(bob), ocsp }
  // Neither has heard of the authority, nor are the names those of the address: the verifier alone decides.
  await meet({ identity: () => identity, ...atBob }, { ...chained(alice), ...atAlice })
  assert.deepEqual(atBob.seen.map(names), [['DNS:alice.example', 'authority']])
  assert.deepEqual(atAlice.seen.map(names), [['DNS:bob.example', 'authority']])
  assert.deepEqual(
    [atBob.seen[0]?.role, atAlice.seen[0]?.role, atAlice.seen[0]?.ocsp],
    ['client', 'server', ocsp],
  )
})

test('whoever it refuses gets no stream, on either side', { skip }, async () => {
  const server = chained(bob)
  await assert.rejects(
    meet({ ...server, ...verifier() }, { ...chained(alice), ...verifier('it is on no list') }),
    /it is on no list/,
  )
  await assert.rejects(meet({ ...server, ...verifier('no') }, { ...chained(alice), ...verifier() }))
})

test('who shows no certificate is judged too', { skip }, async () => {
  const atBob = verifier()
  await meet({ ...chained(bob), ...atBob }, verifier())
  assert.deepEqual(atBob.seen[0]?.chain, [])
})

test('a verifier is asked in every handshake: none is resumed', { skip }, async () => {
  const [atBob, atAlice] = [verifier(), verifier()]
  const transport = tls({ ...chained(alice), ...atAlice })
  const server = tls({ ...chained(bob), ...atBob })
  const open = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
  await using listener = await server.listen(address, (stream) => stream.attach(open))
  for (let times = 1; times <= 3; times += 1) {
    const stream = await transport.dial(listener.addresses[0] ?? '')
    const ended = new Promise<void>((closed) => stream.attach({ ...open, closed: () => closed() }))
    stream.end()
    stream.destroy()
    await ended
    assert.deepEqual(atAlice.seen.map(names)[times - 1], ['DNS:bob.example', 'authority'])
  }
  assert.equal(atAlice.seen.length, 3)
})

test('a renewed certificate is shown without a restart', { skip }, async () => {
  const atAlice = verifier()
  let identity = chained(bob)
  const server = tls({ identity: () => identity })
  const open = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
  await using listener = await server.listen(address, (stream) => stream.attach(open))
  const client = tls(atAlice)
  const dial = async () => (await client.dial(listener.addresses[0] ?? '')).destroy()
  await dial()
  identity = chained(authority?.issue('DNS:bob-renewed.example') ?? nobody)
  await dial()
  const shown = atAlice.seen.map((peer) => names(peer)[0])
  assert.deepEqual(shown, ['DNS:bob.example', 'DNS:bob-renewed.example'])
})
