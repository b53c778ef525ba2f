import assert from 'node:assert/strict'
import { createHash, createPublicKey, verify } from 'node:crypto'
import { test } from 'node:test'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { publicKeyOf } from '@myelin/identity'
import { createAgent, frameworks, mechanisms, verifyEvidence } from '@myelin/node'
import { verifies } from '@myelin/testkit'

test('the evidence of an agent is signed, and a changed word shows', async () => {
  verifies('R194')
  await using swarm = await CertifiedSwarm.open()
  const { agent } = await swarm.agent('alice')
  const evidence = await agent.security.evidence()
  const text = JSON.stringify(evidence, null, 2)
  const verified = verifyEvidence(text)
  assert.equal(verified.ok && verified.value.agent, agent.id)
  const changed = text.replace('"requireHybrid": true', '"requireHybrid": false')
  assert.notEqual(changed, text)
  assert.deepEqual(verifyEvidence(changed), { ok: false, fault: 'evidence_signature' })
  for (const wrong of ['', 'null', '{}', '{"evidence":1,"agent":"x","signature":"y"}'])
    assert.deepEqual(verifyEvidence(wrong), { ok: false, fault: 'evidence_malformed' })
})

test('another program checks the signature with what the page says', async () => {
  verifies('R194')
  await using agent = await createAgent({ name: 'alice' })
  const { evidence, signature } = await agent.security.evidence()
  // RFC 8785 for values whose names are ASCII: members sorted, nothing between tokens.
  const sorted = (value: unknown): unknown =>
    Array.isArray(value)
      ? value.map(sorted)
      : typeof value === 'object' && value !== null
        ? Object.fromEntries(
            Object.entries(value)
              .sort(([a], [b]) => (a < b ? -1 : 1))
              .map(([name, member]) => [name, sorted(member)]),
          )
        : value
  const message = Buffer.from(`myelin evidence 1\0${JSON.stringify(sorted(evidence))}`)
  const x = Buffer.from(publicKeyOf(agent.id)).toString('base64url')
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' })
  assert.ok(verify(null, message, key, Buffer.from(signature, 'base64url')))
})

test('in it are certificates, rules and the log, and no secret', async () => {
  verifies('R194')
  await using swarm = await CertifiedSwarm.open()
  const passphrase = createHash('sha256').update('a passphrase').digest('hex')
  const { agent } = await swarm.agent('alice', { audit: { mode: 'best-effort' }, passphrase })
  const { evidence } = await agent.security.evidence()
  const text = JSON.stringify(evidence)
  const { certificates, rules, auditCheckpoint, controls } = JSON.parse(text)
  assert.equal(certificates[0].subject, 'CN=alice')
  assert.ok(rules.policy.member.sends.includes('*'))
  assert.equal(controls.length, 6)
  assert.match(auditCheckpoint, /^\S+\n\d+\n/)
  assert.ok(!text.includes(passphrase) && !text.includes('PRIVATE KEY'))
})

test('each claim serves a control, and each control says what is left to do or nothing', () => {
  verifies('R194')
  const used = new Set(frameworks.flatMap(({ controls }) => controls.flatMap(({ by }) => by)))
  assert.deepEqual([...used].sort(), Object.keys(mechanisms).sort())
  for (const { name, controls } of frameworks)
    assert.equal(new Set(controls.map(({ id }) => id)).size, controls.length, name)
})
