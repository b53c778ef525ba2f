// Which expired certificates count for what their holders have signed earlier.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import {
  type AgentOptions,
  type CertifiedAgent,
  CertifiedSwarm,
} from '@myelin/fixtures/certificates/certified-swarm'
import { noonClock } from '@myelin/fixtures/certificates/issuing-authority'
import { encodeRevocationList } from '@myelin/identity/x509'
import { coreOf } from '@myelin/node'

const yearHours = 365 * 24

async function scene(t: TestContext, options: AgentOptions = {}) {
  const clock = noonClock(systemClock)
  const swarm = await CertifiedSwarm.open(clock)
  t.after(() => swarm[Symbol.asyncDispose]())
  const { agent: reader } = await swarm.agent('reader', options)
  const { judge } = coreOf(reader).security.access
  const verdict = ({ agent }: CertifiedAgent, shown = agent) => {
    judge.past.learn(agent.id, shown.security.certificates.credentials ?? assert.fail())
    const past = judge.past.of(agent.id)
    return past?.gate === undefined ? past?.refusal : 'counts'
  }
  const { authority } = swarm
  const { verifier = assert.fail() } = coreOf(reader).security.certificates
  const issuer = authority.issuers.all().find(({ isRoot }) => !isRoot) ?? assert.fail()
  const key = (await authority.issuers.keyOf(issuer.label)) ?? assert.fail()
  const publish = async () =>
    verifier.updateCrl((await authority.lists.publish(issuer, key)).encoded)
  return { clock, swarm, judge, verdict, verifier, issuer, key, publish }
}

test('an expired certificate counts for its own agent while its issuer is valid, and admits none', async (t) => {
  const { clock, swarm, judge, verdict } = await scene(t)
  const [old, other] = [await swarm.agent('old'), await swarm.agent('other')]
  await using foreign = await CertifiedSwarm.open(clock)
  const stranger = await foreign.agent('stranger')
  assert.equal(verdict(old), undefined)
  clock.skipHours(yearHours)
  assert.equal(verdict(old), 'counts')
  assert.equal(judge.gateOf(old.agent.id), undefined)
  assert.equal(verdict(other, old.agent), 'certificate_of_another_agent')
  assert.notEqual(verdict(stranger), 'counts')
  clock.skipHours(5 * yearHours)
  assert.equal(verdict(old), 'certificate_expired')
})

test('a revocation outlasts the certificate, and covers the earlier ones of its agent', async (t) => {
  const { clock, swarm, verdict, publish } = await scene(t)
  const [eve, namesake] = [await swarm.agent('eve'), await swarm.agent('eve', { listen: [] })]
  clock.skipHours(48)
  await swarm.revoke({ ...eve, ...(await swarm.issue('eve', eve.keys)) })
  for (const hours of [0, 48, 48, yearHours]) {
    clock.skipHours(hours)
    await publish()
    assert.deepEqual([verdict(eve), verdict(namesake)], ['certificate_revoked', 'counts'])
  }
})

test('the name of an agent can be revoked after its certificates have expired', async (t) => {
  const { clock, swarm, verdict, publish } = await scene(t)
  const old = await swarm.agent('old')
  clock.skipHours(48)
  await publish()
  assert.equal(verdict(old), 'counts')
  await swarm.authority.recovery.exclude('old', 'keyCompromise')
  await publish()
  assert.equal(verdict(old), 'certificate_revoked')
})

test('a list that may have dropped an expired certificate says nothing good of it', async (t) => {
  const { clock, swarm, verdict, verifier, issuer, key } = await scene(t)
  const old = await swarm.agent('old')
  clock.skipHours(48)
  const [thisUpdateMs, { subject, subjectKeyId: issuerKeyId }] = [
    clock.wallMs(),
    issuer.certificate,
  ]
  const list = { issuer: subject.encoded, issuerKeyId, thisUpdateMs, revoked: [] }
  for (const [number, expiredSinceMs, expected] of [
    [10, undefined, 'revocation_unknown'],
    [11, thisUpdateMs - 1000, 'revocation_unknown'],
    [12, 0, 'counts'],
  ] as const) {
    const nextUpdateMs = thisUpdateMs + 60_000
    verifier.updateCrl(
      await encodeRevocationList({ ...list, nextUpdateMs, number, expiredSinceMs }, key),
    )
    assert.equal(verdict(old), expected)
  }
})
