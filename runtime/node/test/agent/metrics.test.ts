import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { Logger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { addressOf, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, VirtualClock, verifies } from '@myelin/testkit'

/** The values of a metric under their labels. */
function valuesOf({ metrics }: NodeAgent, name: string): Record<string, number> {
  const samples = metrics.families().flatMap((family) => family.samples)
  const found = samples.filter((sample) => sample.name === name)
  return Object.fromEntries(
    found.map(({ labels, value }) => [Object.values(labels).join(' ').trim(), value]),
  )
}

test('handshakes are counted by who began them, how they ended and why', async () => {
  verifies('R189', 'R161')
  const listen = ['/memory/metrics-door']
  await using alice = await createAgent({ name: 'alice', listen })
  await using bob = await createAgent({ name: 'bob' })
  await using mallory = await createAgent({ name: 'mallory' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await mallory.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await assert.rejects(mallory.connect(alice.addresses[0] ?? ''), { code: 'SESSION_NOT_TRUSTED' })
  assert.deepEqual(valuesOf(alice, 'myelin_handshakes_total'), {
    'in success': 1,
    'in failure SESSION_NOT_TRUSTED': 1,
  })
  assert.deepEqual(valuesOf(bob, 'myelin_handshakes_total'), { 'out success': 1 })
  assert.deepEqual(valuesOf(mallory, 'myelin_handshakes_total'), {
    'out failure SESSION_NOT_TRUSTED': 1,
  })
  assert.deepEqual(valuesOf(alice, 'myelin_handshake_seconds_count'), { full: 1 })
  assert.equal(valuesOf(alice, 'myelin_security_events_total')['peer-not-trusted'], 1)
})

test('the events of which one raises an alert are counted from 0', async () => {
  verifies('R161')
  await using agent = await createAgent()
  const alerts = new URL('../../../../deploy/prometheus/alerts.yml', import.meta.url)
  const rule = /myelin_security_events_total\{kind=~"([^"]+)"\}\[\w+\]\) > 0$/m
  const [, kinds = ''] = rule.exec(readFileSync(alerts, 'utf8')) ?? []
  assert.notEqual(kinds, '')
  const counted = valuesOf(agent, 'myelin_security_events_total')
  for (const kind of kinds.split('|')) assert.equal(counted[kind], 0, kind)
})

test('sessions are measured when they end, messages when somebody looks', async () => {
  verifies('R189', 'R161')
  const listen = ['/memory/metrics-sessions']
  await using alice = await createAgent({ name: 'alice', listen })
  await using bob = await createAgent({ name: 'bob' })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const payload = new Uint8Array(5000)
  for (let i = 0; i < 3; i += 1) await bob.request(alice.id, 'echo', payload)
  assert.equal(valuesOf(alice, 'myelin_peers')[''], 1)
  assert.deepEqual(valuesOf(alice, 'myelin_messages_total'), { sent: 3, received: 3 })
  assert.deepEqual(valuesOf(alice, 'myelin_session_duration_seconds_count'), { '': 0 })
  await bob.disconnect(alice.id)
  assert.deepEqual(valuesOf(bob, 'myelin_session_duration_seconds_count'), { '': 1 })
  const volume = valuesOf(bob, 'myelin_session_volume_bytes_sum')[''] ?? 0
  const { sent = 0, received = 0 } = valuesOf(bob, 'myelin_wire_bytes_total')
  assert.equal(volume, sent + received)
  assert.ok(volume > 0)
})

test('memory for records is used again, and that is counted', async () => {
  verifies('R086')
  const listen = ['/memory/metrics-buffers']
  await using alice = await createAgent({ name: 'alice', listen })
  await using bob = await createAgent({ name: 'bob' })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  for (let i = 0; i < 50; i += 1) await bob.request(alice.id, 'echo', new Uint8Array(1000))
  const { pool = 0, new: made = 0 } = valuesOf(bob, 'myelin_record_buffers_total')
  assert.ok(made > 0 && pool >= 40 && pool > 10 * made, `${pool} reused, ${made} made`)
})

test('messages that need a capability which the peer lacks are counted as denied', async () => {
  verifies('R189')
  const policy = { viewer: { sends: ['*'], receives: ['*'] } }
  const listen = ['/memory/metrics-denials']
  await using alice = await createAgent({ name: 'alice', listen, policy })
  await using bob = await createAgent({ name: 'bob' })
  await bob.join(await alice.invite({ roles: ['viewer'] }), { roles: ['member'] })
  const data = { layer: 0, values: new Float32Array(1) }
  await assert.rejects(bob.request(alice.id, 'forward-data', data))
  await assert.rejects(alice.send(bob.id, 'forward-data', data))
  assert.deepEqual(valuesOf(alice, 'myelin_capability_denials_total'), { received: 1, sent: 1 })
})

test('certificates that are refused are counted by what was wrong with them', async () => {
  verifies('R189', 'R190')
  await using swarm = await CertifiedSwarm.open()
  const require = { certificates: { admission: 'require' } } as const
  const alice = await swarm.agent('alice', require)
  const mallory = await swarm.agent('mallory', { shows: alice })
  const revoked = await swarm.agent('revoked')
  await swarm.revoke(revoked, alice.agent.security.certificates.verifier as never)
  await using stranger = await CertifiedSwarm.open()
  const foreign = await stranger.agent('foreign', {
    certificates: { anchors: swarm.anchors },
  })
  const nobody = await swarm.agent('nobody', { shows: 'nothing' })
  for (const { agent } of [mallory, revoked, foreign, nobody]) {
    await agent.trust.add({
      agent: alice.agent.id,
      roles: ['member'],
      source: 'manual',
      addedMs: 0,
    })
    await assert.rejects(agent.connect(addressOf(alice)))
  }
  assert.deepEqual(valuesOf(alice.agent, 'myelin_certificate_errors_total'), {
    'certificate-invalid certificate_of_another_agent': 1,
    'certificate-revoked certificate_revoked': 1,
    // The other authority has the same name and another key.
    'certificate-invalid signature_invalid': 1,
    'certificate-invalid certificate_missing': 1,
  })
})

test('the log warns before a certificate ends, and a metric tells how long it lasts', async () => {
  verifies('R190')
  const clock = new VirtualClock()
  const lines: string[] = []
  const logger: Logger = {
    log: (level, event, { days } = {}) => {
      if (event.startsWith('certificate-')) lines.push(`${level} ${event} ${days}`)
    },
    child: () => logger,
  }
  await using swarm = await CertifiedSwarm.open(clock)
  const { agent } = await swarm.agent('alice', { logger })
  const hours = () =>
    Math.round((valuesOf(agent, 'myelin_certificate_remaining_seconds')['CN=alice'] ?? 0) / 3600)
  assert.equal(hours(), 24)
  // A day's certificate warns for its last eight hours.
  await clock.advance(15 * 3_600_000)
  assert.deepEqual([hours(), lines], [9, []])
  await clock.advance(2 * 3_600_000)
  assert.deepEqual([hours(), lines.at(-1)], [7, 'warn certificate-expiring 0.3'])
  await clock.advance(8 * 3_600_000)
  assert.equal(lines.at(-1), 'error certificate-expired 0')
})

test('an authority whose lists cannot be fetched is counted as a failed check', async () => {
  verifies('R190')
  // Nobody listens on port 1.
  await using swarm = await CertifiedSwarm.open(systemClock, 'http://127.0.0.1:1')
  const alice = await swarm.agent('alice')
  const bob = await swarm.agent('bob')
  await bob.agent.connect(addressOf(alice))
  const failures = () => valuesOf(alice.agent, 'myelin_revocation_check_failures_total')
  await eventually(() => Object.keys(failures()).length > 0)
  assert.deepEqual(Object.keys(failures()), ['unreachable'])
})
