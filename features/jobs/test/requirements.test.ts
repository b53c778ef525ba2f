// The decisions of a worker about agents that it knows only through a broker.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { type AgentOptions, CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { noonClock } from '@myelin/fixtures/certificates/issuing-authority'
import { folderOf } from '@myelin/fixtures/guard/audit-scene'
import {
  auditEntries,
  auditedIn,
  pin,
  requires,
  withKey,
} from '@myelin/fixtures/rights/requirements'
import { coreOf } from '@myelin/node'
import type { JobsHost } from '../src/feature/host.ts'
import { allows, mayAnswer } from '../src/feature/rights.ts'

async function scene(t: TestContext, required: AgentOptions) {
  const clock = noonClock(systemClock)
  const swarm = await CertifiedSwarm.open(clock)
  t.after(() => swarm[Symbol.asyncDispose]())
  const { agent: worker } = await swarm.agent('worker', required)
  const { agent: peer } = await swarm.agent('peer', { ...withKey, lifetimeMs: 3_600_000 })
  const { judge } = coreOf(worker).security.access
  judge.learnCredentials(peer.id, peer.security.certificates.credentials ?? assert.fail())
  const host = { fabric: worker, judge, core: judge } as unknown as JobsHost
  const approves = (wasAdmitted = false) =>
    mayAnswer(host, 'q', { sender: peer.id, isNamed: true, wasAdmitted })
  return { clock, worker, peer, host, approves }
}

test('jobs, results and approvals count only when a required key is known', async (t) => {
  const { worker, peer, host, approves } = await scene(t, requires.key)
  const rights = () => [
    allows(host, { agent: peer.id, right: 'give', queue: 'q' }),
    allows(host, { agent: peer.id, right: 'work', queue: 'q' }),
    approves(),
  ]
  assert.deepEqual(rights(), [false, false, false])
  await pin(worker, peer)
  assert.deepEqual(rights(), [true, true, true])
})

for (const admission of ['require', 'accept'] as const)
  test(`with "${admission}", an approval that was taken outlasts its certificate`, async (t) => {
    const { clock, approves } = await scene(t, { certificates: { admission } })
    assert.ok(approves())
    clock.skipHours(2)
    assert.ok(approves(true))
    assert.equal(approves(), admission === 'accept', 'a new one needs a required certificate')
  })

test('the audit log records a named approver', { tags: ['slow'] }, async (t) => {
  const file = join(folderOf(t), 'audit.db')
  const { worker, peer, approves } = await scene(t, auditedIn(file, requires.audit))
  assert.ok(approves())
  await worker.close()
  assert.match(auditEntries(file).join('\n'), new RegExp(`peer-admitted.*${peer.id}`))
})
