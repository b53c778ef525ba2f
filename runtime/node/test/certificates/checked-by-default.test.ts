// An agent that knows an authority checks the certificates of its peers, although they admit no agent.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import {
  type AgentOptions,
  addressOf,
  type CertifiedAgent,
  CertifiedSwarm,
  nextEnd,
} from '@myelin/fixtures/certificates/certified-swarm'
import { createAgent, type NodeAgent } from '@myelin/node'
import { VirtualClock } from '@myelin/testkit'

const byDefault = { certificates: { admission: 'ignore' } } as const
const revoked = { code: 'SESSION_CERTIFICATE_REVOKED' }

async function befriend(...agents: readonly NodeAgent[]): Promise<void> {
  for (const one of agents)
    for (const { id } of agents.filter((other) => other !== one))
      await one.trust.add({ agent: id, roles: ['member'], source: 'manual', addedMs: 0 })
}

async function pairOf(swarm: CertifiedSwarm, ofBob: AgentOptions = {}) {
  const store = memoryStore()
  const ann = await swarm.agent('ann', byDefault)
  const bob = await swarm.agent('bob', { ...byDefault, store, ...ofBob })
  await befriend(ann.agent, bob.agent)
  /** Bob again, with his key and another certificate or none. */
  const bobWith = async (chain?: string) => {
    await bob.agent.close({ drainMs: 0 })
    return await createAgent({ store, certificates: { chain } })
  }
  return { ann, bob, bobWith }
}

function verifierOf({ agent }: CertifiedAgent) {
  return agent.security.certificates.verifier
}

test('a revocation ends the session of a trusted peer, which gains nothing by hiding its certificate', async () => {
  await using swarm = await CertifiedSwarm.open()
  await using other = await CertifiedSwarm.open()
  const { ann, bob, bobWith } = await pairOf(swarm)
  await bob.agent.connect(addressOf(ann))
  const foreign = (await other.issue('bob', bob.keys)).chain
  const ended = nextEnd(bob.agent)
  await swarm.revoke(bob, verifierOf(ann))
  assert.equal(await ended, revoked.code)
  for (const chain of [bob.chain, undefined, foreign]) {
    await using again = await bobWith(chain)
    await assert.rejects(again.connect(addressOf(ann)), revoked)
  }
})

test('a certificate of another authority does not displace the one that is revoked later', async () => {
  await using swarm = await CertifiedSwarm.open()
  await using other = await CertifiedSwarm.open()
  const { ann, bob, bobWith } = await pairOf(swarm)
  await bob.agent.connect(addressOf(ann))
  await using again = await bobWith((await other.issue('bob', bob.keys)).chain)
  await again.connect(addressOf(ann))
  const ended = nextEnd(again)
  await swarm.revoke(bob, verifierOf(ann))
  assert.equal(await ended, revoked.code)
})

test('a certificate that is first shown after its revocation is remembered', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { ann, bob, bobWith } = await pairOf(swarm)
  await swarm.revoke(bob, verifierOf(ann))
  await assert.rejects(bob.agent.connect(addressOf(ann)), revoked)
  await using again = await bobWith()
  await assert.rejects(again.connect(addressOf(ann)), revoked)
})

test('an expired certificate is refused', async () => {
  const clock = new VirtualClock()
  await using swarm = await CertifiedSwarm.open(clock)
  const { ann, bob } = await pairOf(swarm, { lifetimeMs: 3_600_000 })
  await clock.advance(2 * 3_600_000)
  await assert.rejects(bob.agent.connect(addressOf(ann)), { code: 'SESSION_CERTIFICATE_EXPIRED' })
})

test('a valid certificate admits no stranger', async () => {
  await using swarm = await CertifiedSwarm.open()
  const ann = await swarm.agent('ann', byDefault)
  const eva = await swarm.agent('eva')
  await assert.rejects(eva.agent.connect(addressOf(ann)), { code: 'SESSION_NOT_TRUSTED' })
})

test('trusted peers need no certificate, and may have one of another authority', async () => {
  await using swarm = await CertifiedSwarm.open()
  await using other = await CertifiedSwarm.open()
  const { ann, bob } = await pairOf(swarm, { shows: 'nothing' })
  const eva = await other.agent('eva', byDefault)
  await befriend(ann.agent, eva.agent)
  for (const { agent } of [bob, eva]) await agent.connect(addressOf(ann))
})

test('without revocation, certificates that admit no agent are not checked', async () => {
  await using swarm = await CertifiedSwarm.open()
  const ann = await swarm.agent('ann', { certificates: { admission: 'ignore', revocation: 'off' } })
  const bob = await swarm.agent('bob', { ...byDefault, shows: ann })
  await befriend(ann.agent, bob.agent)
  await bob.agent.connect(addressOf(ann))
})
