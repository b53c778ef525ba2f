// Over TLS the agents' certificates serve there too, before any session begins: one verifier for both.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connect, type PeerCertificate } from 'node:tls'
import { CertifiedSwarm, nextEnd } from '@myelin/fixtures/certificates/certified-swarm'
import { verifies } from '@myelin/testkit'
import { portOf } from './line.ts'

verifies('R175')

const listen = ['/ip4/127.0.0.1/tcp/0/tls']
const hello = new TextEncoder().encode('hello')

test('agents meet over mutual TLS with the certificates of their authority', async () => {
  await using swarm = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice', { listen, hasKey: true })
  const bob = await swarm.agent('bob', { hasKey: true })
  alice.agent.handle('echo', ({ payload }) => payload)
  const address = alice.agent.addresses[0] as string
  assert.match(address, /\/tls\/p2p\//)
  assert.deepEqual((await bob.agent.request(address, 'echo', hello)).payload, hello)
  // It is alice's own certificate that TLS shows.
  const shown = await new Promise<PeerCertificate>((resolve, reject) => {
    const options = { port: portOf(address), host: '127.0.0.1', rejectUnauthorized: false }
    const socket = connect(options, () => {
      resolve(socket.getPeerCertificate())
      socket.destroy()
    }).on('error', reject)
  })
  assert.deepEqual(new Uint8Array(shown.raw), alice.issued.certificate.encoded)
})

test('a revoked agent does not get as far as a session', async () => {
  await using swarm = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice', { listen, hasKey: true })
  const bob = await swarm.agent('bob', { hasKey: true })
  const address = alice.agent.addresses[0] as string
  await bob.agent.connect(address)
  const ended = nextEnd(bob.agent)
  await swarm.revoke(bob, alice.agent.security.certificates.verifier as never)
  await ended
  await assert.rejects(bob.agent.connect(address))
  const { counts } = alice.agent.security.log
  // Once for the open session, once for TLS.
  assert.equal(counts['certificate-revoked'], 2)
  assert.equal(counts['handshake-refused'], undefined)
})

test('a dialler does not believe a server whose certificate is of another authority', async () => {
  await using swarm = await CertifiedSwarm.open()
  await using others = await CertifiedSwarm.open()
  const alice = await others.agent('alice', { listen, hasKey: true })
  const bob = await swarm.agent('bob', { hasKey: true })
  await assert.rejects(bob.agent.connect(alice.agent.addresses[0] as string), {
    code: 'TRANSPORT_UNTRUSTED',
  })
})

test('agents of a hybrid issuer meet over mutual TLS, and refuse those of another', async () => {
  const open = () => CertifiedSwarm.open(undefined, undefined, 'ml-dsa-65-ed25519')
  await using swarm = await open()
  await using others = await open()
  const alice = await swarm.agent('alice', { listen, hasKey: true, tls: { requestCert: true } })
  const address = alice.agent.addresses[0] as string
  const bob = await swarm.agent('bob', { hasKey: true })
  assert.equal((await bob.agent.connect(address)).transport, 'tls')
  const carol = await others.agent('carol', { hasKey: true })
  await assert.rejects(carol.agent.connect(address), { code: 'TRANSPORT_UNTRUSTED' })
})
