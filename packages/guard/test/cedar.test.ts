import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { type AccessRequest, Guard, type PolicyEngine, SecurityLog } from '@myelin/guard'
import { cedarEngine } from '@myelin/guard/cedar'
import type { AgentId } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'

const request: AccessRequest = {
  self: '12D3KooWself' as AgentId,
  peer: '12D3KooWpeer' as AgentId,
  name: 'bob',
  roles: ['worker'],
  capabilities: 0x09,
  remoteAddress: '/ip4/10.1.2.3/tcp/4001',
  isInitiator: false,
  nowMs: Date.UTC(2026, 0, 1, 12),
}

test('Cedar policies decide by role, network, certificate and time, and deny by default', {
  tags: ['slow'],
}, async () => {
  verifies('R071')
  const engine = await cedarEngine(`
    permit (principal in Role::"worker", action == Action::"connect", resource == Agent::"12D3KooWself")
    when { context has ip && context.ip.isInRange(ip("10.0.0.0/8")) };
    forbid (principal, action, resource) unless { context.capabilities.contains("weight-sync") };
    forbid (principal, action, resource) when { context.now > datetime("2026-06-01") };
  `)
  const decide = (changes: Partial<AccessRequest> = {}) =>
    engine.authorize({ ...request, ...changes })
  assert.equal(decide(), 'allow')
  assert.equal(decide({ roles: ['observer'] }), 'deny')
  assert.equal(decide({ self: '12D3KooWother' as AgentId }), 'deny')
  assert.equal(decide({ remoteAddress: '/ip4/192.0.2.1/tcp/1' }), 'deny')
  assert.equal(decide({ remoteAddress: '/memory/a' }), 'deny')
  assert.equal(decide({ remoteAddress: '/ip6/fe80::1%eth0/tcp/1' }), 'deny')
  assert.equal(decide({ capabilities: 0x01 }), 'deny', 'forbid wins')
  assert.equal(decide({ capabilities: undefined }), 'deny')
  assert.equal(decide({ nowMs: Date.UTC(2026, 6) }), 'deny')
})

test('policies that read addresses refuse a caller whose address is unknown', {
  tags: ['slow'],
}, async () => {
  const { authorize } = await cedarEngine(`
    permit (principal, action, resource);
    forbid (principal, action, resource) when { context has ip && context.ip.isInRange(ip("10.9.0.0/16")) };
  `)
  const via = (host: string) => ({ ...request, remoteAddress: `/unknown-via/ip4/${host}/tcp/1/ws` })
  assert.deepEqual([authorize(via('10.9.0.1')), authorize(via('10.8.0.1'))], ['deny', 'deny'])
  const open = await cedarEngine('permit (principal, action, resource);')
  assert.equal(open.authorize(via('10.8.0.1')), 'allow')
})

test('policies that mean nothing are refused when the engine is made, with what is wrong', async () => {
  const faults = {
    'permit (principal, action, resource) when { context.adress == "x" };': /adress/,
    'permit (principal in Rolle::"a", action, resource);': /Rolle/,
    'permit principal;': /unexpected/,
  }
  for (const [policies, message] of Object.entries(faults))
    await assert.rejects(cedarEngine(policies), { code: 'GUARD_POLICY', message })
})

test('without its package Cedar says which command installs it', async () => {
  const missing = () => Promise.reject(new Error('not found'))
  const message = /run: myelin install cedar/
  await assert.rejects(cedarEngine('', missing), { code: 'GUARD_ENGINE', message })
})

test('an engine that fails refuses, and the log says so', () => {
  const clock = new VirtualClock()
  const log = new SecurityLog(clock, silentLogger)
  const engine: PolicyEngine = {
    authorize: () => {
      throw new Error('out of order')
    },
  }
  const guard = new Guard({ clock, log, engine })
  assert.equal(guard.admits(request), false)
  assert.deepEqual(log.counts, { 'policy-engine-failed': 1, 'policy-engine-denied': 1 })
})
