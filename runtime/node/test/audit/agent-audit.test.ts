import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { emptyBytes, utf8Encode } from '@myelin/base'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { folderOf } from '@myelin/fixtures/guard/audit-scene'
import { checkLog, decodeAuditRecord } from '@myelin/guard/audit'
import { parseAgentId } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import { AuditDatabase } from '../../../../packages/audit/src/audit-database.ts'
import { agentLogKey } from '../../../../packages/audit/src/log-origin.ts'

function eventsOf(log: AuditDatabase): string[] {
  return log.entries(0, log.size).map((entry) => {
    const record = decodeAuditRecord(entry ?? new Uint8Array(0))
    return record.ok ? `${record.value.kind} ${record.value.fields.event}` : 'malformed'
  })
}

test('an agent puts on record whom it lets in and whom it refuses, under its own key', {
  tags: ['slow'],
}, async (t) => {
  verifies('R191')
  const home = folderOf(t)
  await using bob = await createAgent({ name: 'bob' })
  await using eve = await createAgent({ name: 'eve' })
  let id = ''
  {
    const audit = { mode: 'required' } as const
    const listen = ['/memory/audited']
    await using alice = await createAgent({ name: 'alice', home, audit, listen })
    id = alice.id
    await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
    eve.sessions.learn({
      agent: alice.id,
      addresses: alice.addresses,
      staticKey: alice.security.record().staticKey,
    })
    await eve.trust.add({ agent: alice.id, roles: ['member'], source: 'manual', addedMs: 1 })
    await assert.rejects(eve.connect(alice.id), { code: 'SESSION_NOT_TRUSTED' })
  }
  using log = AuditDatabase.read(join(home, 'audit', 'log.db'))
  assert.deepEqual(eventsOf(log).toSorted(), [
    'AUDIT_LOG opened',
    'NEURAL_NET_AUTH peer_authenticated',
    'NEURAL_NET_AUTH peer_refused',
    'SECURITY agent-joined',
    'SECURITY handshake-refused',
    'SECURITY peer-not-trusted',
  ])
  const agent = parseAgentId(id)
  assert.ok(agent.ok)
  const policy = { log: agentLogKey(agent.value), witnesses: [], quorum: 0 }
  const check = checkLog(log, { policy })
  assert.deepEqual([check.damage, check.unsigned, check.refused], [undefined, 0, []])
})

test('a certified peer is on record with what its certificate says', {
  tags: ['slow'],
}, async (t) => {
  verifies('R191')
  const file = join(folderOf(t), 'log.db')
  await using swarm = await CertifiedSwarm.open()
  const { agent: alice } = await swarm.agent('alice', { audit: { mode: 'required', file } })
  const named = { organization: 'Example Labs', capabilities: 0x2f }
  const { agent: bob } = await swarm.agent('bob', named)
  await bob.connect(alice.addresses[0] as string)
  using log = AuditDatabase.read(file)
  const records = log.entries(0, log.size).map((entry) => decodeAuditRecord(entry ?? emptyBytes))
  const record = records.find((read) => read.ok && read.value.kind === 'NEURAL_NET_AUTH')
  assert.ok(record?.ok)
  const { timestamp, ...fields } = record.value.fields
  assert.match(String(timestamp), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/)
  assert.deepEqual(fields, {
    event: 'peer_authenticated',
    peer_id: bob.id,
    certificate_cn: 'bob',
    organization: 'Example Labs',
    capabilities: '0000002f',
  })
})

test('a certificate that does not hold and a capability that is missing are on record', {
  tags: ['slow'],
}, async (t) => {
  verifies('R191')
  const file = join(folderOf(t), 'log.db')
  await using swarm = await CertifiedSwarm.open()
  const { agent: alice } = await swarm.agent('alice', { audit: { mode: 'required', file } })
  const bob = await swarm.agent('bob', { capabilities: 0 })
  const { agent: mallory } = await swarm.agent('mallory', { shows: bob })
  const address = alice.addresses[0] as string
  await assert.rejects(mallory.connect(address), { code: 'SESSION_CERTIFICATE' })
  const met = Promise.withResolvers<void>()
  alice.sessions.watch(({ kind }) => kind === 'connected' && met.resolve())
  await bob.agent.connect(address)
  await met.promise
  const weights = { layer: 0, weights: Float32Array.of(1), biases: Float32Array.of(1) }
  await assert.rejects(alice.send(bob.agent.id, 'weight-sync', weights))
  await alice.close()
  using log = AuditDatabase.read(file)
  const events = eventsOf(log)
  for (const event of ['certificate-invalid', 'send-capabilities-insufficient']) {
    assert.ok(events.includes(`SECURITY ${event}`), events.join())
  }
})

test('where the log is required and cannot be written, nobody gets in', async () => {
  for (const mode of ['required', 'best-effort'] as const) {
    const audit = { mode }
    const address = `/memory/unwritable-${mode}`
    await using alice = await createAgent({ name: 'alice', audit, listen: [address] })
    await using bob = await createAgent({ name: 'bob' })
    const token = await alice.invite()
    // Whatever stops it: here it is closed before its agent.
    await alice.security.auditLog?.close()
    if (mode === 'required') await assert.rejects(bob.join(token), { code: 'SESSION_BUSY' })
    else assert.equal(await bob.join(token), alice.id)
  }
})

test('an agent without the setting has no log', async () => {
  await using alice = await createAgent({ name: 'alice' })
  assert.equal(alice.security.auditLog, undefined)
  assert.ok(utf8Encode(alice.id).length > 0)
})

test('the settings of the audit log are checked before anything starts', async () => {
  verifies('R111')
  const wrong = [
    { witnesses: ['https://witness.example'] },
    { personalFields: ['timestamp'] },
    { checkpointIntervalMs: 0 },
    { quorum: 33 },
    { keepDays: -1 },
  ]
  for (const audit of wrong) {
    await assert.rejects(createAgent({ name: 'alice', audit }), { code: 'NODE_CONFIGURATION' })
  }
})

test('a log that cannot be opened stops an agent that needs it, and no other', {
  tags: ['slow'],
}, async (t) => {
  const file = join(folderOf(t), 'log.db')
  writeFileSync(file, 'this is no database, and longer than the header that one has '.repeat(20))
  const required = createAgent({ name: 'alice', audit: { mode: 'required', file } })
  await assert.rejects(required, { code: 'NODE_AUDIT', message: /cannot open/ })
  await using alice = await createAgent({ name: 'alice', audit: { mode: 'best-effort', file } })
  assert.equal(alice.security.auditLog, undefined)
})
