import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { Guard, type Policy, SecurityLog } from '@myelin/guard'
import { type AgentId, allCapabilities, capabilityBits } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'
import { builtInMessageTypes } from '@myelin/wire'

const agent = '12D3KooWexample' as AgentId
const everything = { sends: ['*'], receives: ['*'] }
const policy: Policy = {
  all: { ...everything, capabilities: ['forward-propagation', 'backpropagation', 'weight-sync'] },
  forward: { ...everything, capabilities: ['forward-propagation'] },
  hebbian: { ...everything, capabilities: ['hebbian-learning'] },
  plain: everything,
}

function world(options: Partial<ConstructorParameters<typeof Guard>[0]> = {}) {
  const clock = new VirtualClock()
  const log = new SecurityLog(clock, silentLogger)
  return { clock, log, guard: new Guard({ clock, log, policy, ...options }) }
}

/** Document 002, send_secure_message, with WeightSync as ruling B7 has it. */
const neural = [
  ['forward-data', 0x01],
  ['backward-data', 0x02],
  ['hebbian-data', 0x04],
  ['weight-sync', 0x08],
] as const

test('each neural message needs its one capability, to send it and to be sent it', () => {
  verifies('R178', 'R172', 'R168')
  const { guard, log } = world({
    policy: {
      any: {
        ...everything,
        capabilities: [
          'forward-propagation',
          'backpropagation',
          'hebbian-learning',
          'weight-sync',
          'correlation-analysis',
          'multi-layer',
          'real-time',
          'compression',
        ],
      },
    },
  })
  for (const [type, bit] of neural) {
    const only = guard.gate(agent, { roles: ['any'], capabilities: bit })
    assert.deepEqual([only.incoming(type, 1), only.outgoing(type)], ['allowed', 'allowed'])
    const allBut = guard.gate(agent, { roles: ['any'], capabilities: allCapabilities & ~bit })
    assert.deepEqual([allBut.incoming(type, 1), allBut.outgoing(type)], ['incapable', 'incapable'])
    assert.equal(allBut.incoming('status-update', 1), 'allowed')
  }
  assert.deepEqual(log.counts, {
    'capabilities-insufficient': 4,
    'send-capabilities-insufficient': 4,
  })
  assert.equal(log.recent()[0]?.detail, 'forward-data needs 00000001, has 000000fe')
})

test('the passes of a stage and their pieces need the capability of their direction', () => {
  verifies('R178')
  const { guard } = world()
  const verdicts = (role: string, type: string) =>
    [type, `${type}+pieces`].map((one) => guard.gate(agent, { roles: [role] }).incoming(one, 1))
  assert.deepEqual(verdicts('plain', 'module-forward-head'), ['incapable', 'incapable'])
  assert.deepEqual(verdicts('forward', 'module-forward-head'), ['allowed', 'allowed'])
  assert.deepEqual(verdicts('forward', 'module-backward-head'), ['incapable', 'incapable'])
  assert.deepEqual(verdicts('all', 'module-backward-head'), ['allowed', 'allowed'])
})

test('pieces have the roles and the required capabilities of their whole type', () => {
  const { guard } = world({
    policy: { narrow: { sends: ['open', 'needy'], receives: [] } },
    requires: { needy: 0x40 },
  })
  const gate = guard.gate(agent, { roles: ['narrow'] })
  const verdicts = ['open', 'needy', 'closed'].map((type) => gate.incoming(`${type}+pieces`, 1))
  assert.deepEqual(verdicts, ['allowed', 'incapable', 'forbidden'])
})

test('a certificate limits what a role gives, and gives nothing itself', () => {
  verifies('R178')
  const { guard } = world()
  const capable = (roles: string[], capabilities?: number) =>
    guard.gate(agent, { roles, capabilities }).capabilities
  assert.equal(capable(['all']), 0x0b)
  assert.equal(capable(['all'], 0x05), 0x01)
  assert.equal(capable(['plain'], 0xff), 0)
  assert.equal(capable([], 0xff), 0)
  assert.equal(capable(['forward', 'hebbian']), 0x05)
  assert.equal(capable(['all'], 0), 0)
})

test('from the moment its certificate expires a peer may nothing more', async () => {
  verifies('R178')
  const { guard, clock, log } = world()
  const expiresMs = clock.wallMs() + 1000
  const gate = guard.gate(agent, { roles: ['all'], capabilities: 0xff, expiresMs })
  assert.deepEqual([gate.incoming('echo', 1), gate.outgoing('echo')], ['allowed', 'allowed'])
  await clock.advance(999)
  assert.equal(gate.incoming('echo', 1), 'allowed')
  await clock.advance(1)
  assert.deepEqual([gate.incoming('echo', 1), gate.outgoing('echo')], ['expired', 'expired'])
  assert.deepEqual(log.counts, { 'certificate-expired': 1, 'send-certificate-expired': 1 })
})

test('a type can demand capabilities by its registration, also after its first message', () => {
  const types = builtInMessageTypes()
  const { guard } = world({ types })
  const gate = guard.gate(agent, { roles: ['forward'] })
  assert.equal(gate.incoming('layer-map', 1), 'allowed')
  const codec = {
    encode: (bytes: Uint8Array) => bytes,
    decode: () => ({ ok: false, fault: '' }) as const,
  }
  types.register({ name: 'layer-map', capabilities: capabilityBits['multi-layer'], ...codec })
  assert.equal(gate.incoming('layer-map', 1), 'incapable')
})

test('the policy can demand more of a type, never less', () => {
  const { guard } = world({ requires: { echo: 0x08, 'forward-data': 0x02 } })
  const forward = guard.gate(agent, { roles: ['forward'] })
  assert.equal(forward.incoming('echo', 1), 'incapable')
  assert.equal(forward.incoming('forward-data', 1), 'incapable')
  const all = guard.gate(agent, { roles: ['all'] })
  assert.deepEqual(
    [all.incoming('echo', 1), all.incoming('forward-data', 1)],
    ['allowed', 'allowed'],
  )
})

test('a capability that does not exist is refused with those that do', () => {
  const bad = { r: { ...everything, capabilities: ['telepathy'] } } as unknown as Policy
  assert.throws(() => world({ policy: bad }), {
    code: 'GUARD_POLICY',
    message: /forward-propagation/,
  })
})
