// An agent without a certificate shows that of its delegator.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, silentLogger } from '@myelin/base'
import { memoryStore, systemClock } from '@myelin/base/system'
import {
  addressOf,
  type CertifiedAgent,
  CertifiedSwarm,
  nextEnd,
} from '@myelin/fixtures/certificates/certified-swarm'
import type { AgentId } from '@myelin/identity'
import { type CreateAgentOptions, coreOf, createAgentForTask, type NodeAgent } from '@myelin/node'
import { VirtualClock } from '@myelin/testkit'

const hourMs = 3_600_000
const strict = { certificates: { admission: 'require' } } as const
const revoked = { code: 'SESSION_CERTIFICATE_REVOKED' }
const invalid = { code: 'SESSION_CERTIFICATE' }

const verifierOf = ({ agent }: CertifiedAgent) => agent.security.certificates.verifier
const trust = (at: NodeAgent, agent: AgentId) =>
  at.trust.add({ agent, roles: ['coordinator'], source: 'token', addedMs: 0 })

/** It trusts the site. With `signsFor`, it gets the delegation of another agent. */
async function delegateOf(
  { agent: delegator }: CertifiedAgent,
  site: CertifiedAgent,
  { signsFor, ...options }: CreateAgentOptions & { readonly signsFor?: AgentId } = {},
): Promise<NodeAgent> {
  const grant = (id: AgentId) => coreOf(delegator).security.certificates.delegate(signsFor ?? id)
  const agent = await createAgentForTask(
    { ...strict, logger: silentLogger, ...options },
    { grant, isRequired: true },
  )
  await trust(agent, site.agent.id)
  return agent
}

async function sceneOf(clock: Clock = systemClock, isAttested = false) {
  const swarm = await CertifiedSwarm.open(clock)
  const lab = await swarm.agent('lab', {
    capabilities: 3,
    isAttested,
    lifetimeMs: 3 * hourMs,
  })
  const site = await swarm.agent('site', {
    certificates: { admission: 'require', roles: ['subscriber'], attestedRoles: ['worker'] },
  })
  return { swarm, lab, site, [Symbol.asyncDispose]: () => swarm[Symbol.asyncDispose]() }
}

test('a delegate has the capabilities of its delegator, and gains no role and no attestation', async () => {
  await using scene = await sceneOf(systemClock, true)
  const { lab, site } = scene
  await using training = await delegateOf(lab, site)
  await assert.rejects(training.connect(addressOf(site)), { code: 'SESSION_NOT_TRUSTED' })
  const roles = ['coordinator', 'worker']
  await site.agent.trust.add({ agent: training.id, roles, source: 'token', addedMs: 0 })
  await training.connect(addressOf(site))
  const decision = coreOf(site.agent).security.access.judge.of(training.id)
  assert.ok(decision.isAdmitted)
  assert.deepEqual([decision.roles, decision.capabilities], [['coordinator'], 3])
})

test('a delegate verifies its peers with the authorities of its delegator', async () => {
  await using scene = await sceneOf()
  const bare = await scene.swarm.agent('bare', { shows: 'nothing' })
  await using training = await delegateOf(scene.lab, bare)
  await trust(bare.agent, training.id)
  await assert.rejects(training.connect(addressOf(bare)), invalid)
})

test('a revocation of the delegator ends the session of its delegate', async () => {
  await using scene = await sceneOf()
  const { swarm, lab, site } = scene
  await using training = await delegateOf(lab, site)
  await trust(site.agent, training.id)
  await training.connect(addressOf(site))
  const ended = nextEnd(training)
  await swarm.revoke(lab, verifierOf(site), verifierOf(lab))
  assert.equal(await ended, revoked.code)
  await assert.rejects(training.connect(addressOf(site)), revoked)
  await assert.rejects(delegateOf(lab, site), { code: 'NODE_CERTIFICATE' })
})

test('a removal of the delegator ends the session of its delegate', async () => {
  await using scene = await sceneOf()
  const { lab, site } = scene
  await using training = await delegateOf(lab, site)
  await trust(site.agent, training.id)
  await trust(site.agent, lab.agent.id)
  await training.connect(addressOf(site))
  const ended = nextEnd(training)
  await site.agent.trust.remove(lab.agent.id)
  assert.equal(await ended, invalid.code)
})

test('the delegation of another agent is refused', async () => {
  await using scene = await sceneOf()
  const { lab, site } = scene
  await using thief = await delegateOf(lab, site, { signsFor: site.agent.id })
  await trust(site.agent, thief.id)
  await assert.rejects(thief.connect(addressOf(site)), invalid)
})

test('an agent cannot hide its own certificate behind a delegation', async () => {
  await using scene = await sceneOf()
  const { swarm, lab, site } = scene
  const store = memoryStore()
  const eva = await swarm.agent('eva', { store })
  await trust(site.agent, eva.agent.id)
  await eva.agent.connect(addressOf(site))
  await eva.agent.close({ drainMs: 0 })
  await swarm.revoke(eva, verifierOf(site))
  await using again = await delegateOf(lab, site, { store })
  await assert.rejects(again.connect(addressOf(site)), invalid)
})

test('a delegate follows the renewals of its delegator, and lapses without them', async () => {
  const clock = new VirtualClock()
  await using scene = await sceneOf(clock)
  const { swarm, lab, site } = scene
  await using training = await delegateOf(lab, site, { clock })
  await trust(site.agent, training.id)
  await clock.advance(1.5 * hourMs)
  lab.agent.security.certificates.show({ chain: await swarm.renew(lab) })
  await clock.advance(2 * hourMs)
  await training.connect(addressOf(site))
  await training.disconnect(site.agent.id)
  await clock.advance(2 * hourMs)
  await assert.rejects(training.connect(addressOf(site)), { code: 'SESSION_CERTIFICATE_EXPIRED' })
})
