// Agents over QUIC by OpenSSL, where the system has a version with all fixes. The variable
// MYELIN_LIBSSL can name its library.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { freePort } from '@myelin/testkit'
import { findQuicOpenssl } from '@myelin/transport'

const { MYELIN_LIBSSL: opensslFile } = process.env
const found = findQuicOpenssl(opensslFile)
const skip = found.version === undefined && found.reasons.join('; ')
const quic = { engine: 'openssl', ...(opensslFile === undefined ? {} : { opensslFile }) } as const

test('agents talk over QUIC and in datagrams through one port', { skip }, async () => {
  const port = await freePort()
  const udp = `/ip4/127.0.0.1/udp/${port}`
  await using alice = await createAgent({ quic, listen: [udp, `${udp}/quic-v1`] })
  await using bob = await createAgent({ quic, listen: ['/ip4/127.0.0.1/udp/0'] })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const large = new Uint8Array(300_000).fill(7)
  assert.deepEqual((await bob.request(alice.id, 'echo', large)).payload, large)
  const heard = Promise.withResolvers<Uint8Array>()
  alice.udp.handle('data', (channel) => channel.handle(({ payload }) => heard.resolve(payload)))
  using channel = await bob.udp.open(alice.id, { type: 'data' })
  const payload = Uint8Array.of(1, 2, 3)
  assert.equal(channel.send(payload), true)
  assert.deepEqual(await heard.promise, payload)
})
