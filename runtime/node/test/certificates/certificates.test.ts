// Certificates decide who gets a session, what it may do there, and how long.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressOf, CertifiedSwarm, nextEnd } from '@myelin/fixtures/certificates/certified-swarm'
import type { NodeAgent } from '@myelin/node'
import { VirtualClock, verifies } from '@myelin/testkit'

const hello = new TextEncoder().encode('hello')
const forward = { layer: 0, values: Float32Array.of(1) }
const kinds = (agent: NodeAgent) => Object.keys(agent.security.log.counts)

test('two agents that have only an authority in common talk, within their certificates', async () => {
  verifies('R069', 'R178')
  await using swarm = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice')
  const bob = await swarm.agent('bob', { capabilities: 0x02 })
  alice.agent.handle('echo', ({ payload }) => payload)
  const answer = await bob.agent.request(addressOf(alice), 'echo', hello)
  assert.deepEqual(answer.payload, hello)
  assert.equal(alice.agent.peers()[0]?.capabilities, 0x02)
  await assert.rejects(bob.agent.request(alice.agent.id, 'forward-data', forward), {
    code: 'FABRIC_INCAPABLE',
  })
  // The other way round alice would send what bob may not be sent.
  await assert.rejects(alice.agent.send(bob.agent.id, 'forward-data', forward), {
    code: 'FABRIC_INCAPABLE',
  })
})

test('who shows no certificate, a foreign one or another agent’s gets no session', async () => {
  verifies('R183')
  await using swarm = await CertifiedSwarm.open()
  await using strangers = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice')
  const bob = await swarm.agent('bob')
  const anchors = swarm.anchors
  const nobody = await swarm.agent('nobody', { shows: 'nothing' })
  const stranger = await strangers.agent('stranger', { certificates: { anchors } })
  const thief = await swarm.agent('thief', { shows: bob })
  for (const [who, code, kind] of [
    [nobody, 'SESSION_NOT_TRUSTED', 'peer-not-trusted'],
    [stranger, 'SESSION_CERTIFICATE', 'certificate-invalid'],
    [thief, 'SESSION_CERTIFICATE', 'certificate-invalid'],
  ] as const) {
    await assert.rejects(who.agent.connect(addressOf(alice)), { code }, who.agent.name)
    assert.ok(kinds(alice.agent).includes(kind))
  }
  assert.deepEqual(alice.agent.peers(), [])
})

test('a certificate for another network or organisation does not count', async () => {
  verifies('R173', 'R177')
  await using swarm = await CertifiedSwarm.open()
  const rules = { network: '123e4567-e89b-12d3-a456-426614174000', organizations: ['Labs'] }
  const alice = await swarm.agent('alice', { organization: 'Labs', certificates: rules })
  const right = await swarm.agent('right', { organization: 'Labs' })
  const other = '00000000-0000-4000-8000-000000000000'
  const wrongNetwork = await swarm.agent('net', { organization: 'Labs', network: other })
  const wrongLab = await swarm.agent('lab', { organization: 'Others' })
  await right.agent.connect(addressOf(alice))
  for (const { agent } of [wrongNetwork, wrongLab])
    await assert.rejects(agent.connect(addressOf(alice)), { code: 'SESSION_CERTIFICATE' })
})

test('where certificates are required, trust alone does not do', async () => {
  await using swarm = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice', { certificates: { admission: 'require' } })
  const friend = await swarm.agent('friend', { shows: 'nothing' })
  const { id } = friend.agent
  await alice.agent.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: 1 })
  await assert.rejects(friend.agent.connect(addressOf(alice)), { code: 'SESSION_CERTIFICATE' })
  // Nor does a join token, which stays good.
  const token = await alice.agent.invite()
  await assert.rejects(friend.agent.join(token), { code: 'SESSION_CERTIFICATE' })
  const bob = await swarm.agent('bob')
  assert.equal(await bob.agent.join(token), alice.agent.id)
})

test('a revoked agent is out of its open session, and comes back neither anew nor resumed', async () => {
  verifies('R176', 'R184')
  await using swarm = await CertifiedSwarm.open()
  const alice = await swarm.agent('alice')
  const bob = await swarm.agent('bob')
  const carol = await swarm.agent('carol')
  await bob.agent.connect(addressOf(alice))
  await carol.agent.connect(addressOf(alice))
  const ended = nextEnd(bob.agent)
  await swarm.revoke(bob, alice.agent.security.certificates.verifier as never)
  assert.equal(await ended, 'SESSION_CERTIFICATE_REVOKED')
  assert.deepEqual(
    alice.agent.peers().map(({ name }) => name),
    ['carol'],
  )
  // Bob has a ticket of the session that was cut.
  for (let i = 0; i < 2; i += 1)
    await assert.rejects(bob.agent.connect(alice.agent.id), { code: 'SESSION_CERTIFICATE_REVOKED' })
  assert.ok(kinds(alice.agent).includes('certificate-revoked'))
})

test('a session ends with the certificate that it stands on, and a renewed one opens the next', async () => {
  verifies('R181')
  const clock = new VirtualClock()
  await using swarm = await CertifiedSwarm.open(clock)
  const alice = await swarm.agent('alice')
  const bob = await swarm.agent('bob', { lifetimeMs: 120_000 })
  await bob.agent.connect(addressOf(alice))
  const ended = nextEnd(bob.agent)
  await clock.advance(60_000)
  const renewed = await swarm.renew(bob)
  await clock.advance(60_000)
  assert.equal(await ended, 'SESSION_CERTIFICATE_EXPIRED')
  await assert.rejects(bob.agent.connect(alice.agent.id), { code: 'SESSION_CERTIFICATE_EXPIRED' })
  bob.agent.security.certificates.show({ chain: renewed })
  await bob.agent.connect(alice.agent.id)
})
