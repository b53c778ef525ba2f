import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { Guard, type GuardOptions, SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'

const agent = '12D3KooWexample' as AgentId

function world(options: Partial<GuardOptions>) {
  const clock = new VirtualClock()
  const log = new SecurityLog(clock, silentLogger)
  const guard = new Guard({ clock, log, ...options })
  return { clock, log, guard, gate: guard.gate(agent, { roles: ['member'] }) }
}

test('one type of message can have a rate of its own', async () => {
  verifies('R073', 'R166')
  const { gate, clock } = world({
    typeRates: { 'neural-update': { messagesPerSecond: 2, messagesBurst: 2 } },
  })
  const send = (type: string) => gate.incoming(type, 1)
  assert.deepEqual(
    [send('neural-update'), send('neural-update'), send('neural-update'), send('echo')],
    ['allowed', 'allowed', 'rate-limited', 'allowed'],
  )
  await clock.advance(500)
  assert.deepEqual([send('neural-update'), send('neural-update')], ['allowed', 'rate-limited'])
})

test('a role can have rates of its own, the highest of several', () => {
  verifies('R073')
  const everything = { sends: ['*'], receives: ['*'] }
  const { guard } = world({
    policy: {
      slow: { ...everything, rates: { messagesPerSecond: 1, messagesBurst: 1 } },
      fast: { ...everything, rates: { messagesPerSecond: 3, messagesBurst: 3 } },
    },
  })
  const allowedOf = (name: string, roles: string[]) => {
    const gate = guard.gate(name as AgentId, { roles })
    return Array.from({ length: 5 }, () => gate.incoming('echo', 1)).filter((v) => v === 'allowed')
      .length
  }
  assert.deepEqual([allowedOf('a', ['slow']), allowedOf('b', ['slow', 'fast'])], [1, 3])
})

test('the bytes of a day are counted until midnight UTC, whatever the number of sessions', async () => {
  verifies('R073')
  const { guard, gate, clock, log } = world({ rates: { bytesPerDay: 1000 } })
  const toMidnightMs = 86_400_000 - (clock.wallMs() % 86_400_000)
  assert.deepEqual(
    [gate.incoming('echo', 600), gate.incoming('echo', 600)],
    ['allowed', 'rate-limited'],
  )
  assert.equal(gate.incoming('echo', 400), 'allowed')
  await clock.advance(toMidnightMs - 1)
  assert.equal(guard.gate(agent, { roles: ['member'] }).incoming('echo', 1), 'rate-limited')
  await clock.advance(1)
  assert.equal(gate.incoming('echo', 1000), 'allowed')
  assert.equal(log.counts['quota-exhausted'], 2)
})

test('new rules hold for open sessions, and give nobody a second helping', () => {
  verifies('R073')
  const { guard, gate } = world({ rates: { bytesPerDay: 1000 } })
  assert.equal(gate.incoming('echo', 900), 'allowed')
  guard.replaceRules({ ...guard.rules, rates: { bytesPerDay: 1500 } })
  assert.deepEqual(
    [gate.incoming('echo', 601), gate.incoming('echo', 600)],
    ['rate-limited', 'allowed'],
  )
  guard.replaceRules({ ...guard.rules, policy: { member: { sends: [], receives: ['echo'] } } })
  assert.deepEqual([gate.incoming('echo', 1), gate.outgoing('echo')], ['forbidden', 'allowed'])
})

test('rules with a fault are refused, and the old ones stay', () => {
  const { guard, gate } = world({})
  const bad = { member: { sends: ['No Pattern'], receives: [] } }
  assert.throws(() => guard.replaceRules({ ...guard.rules, policy: bad }), { code: 'GUARD_POLICY' })
  assert.equal(gate.incoming('echo', 1), 'allowed')
})

test('a run uses up each rate as single messages do', () => {
  const limits = [
    { rates: { messagesPerSecond: 1, messagesBurst: 3 } },
    { rates: { bytesPerSecond: 1, bytesBurst: 30 } },
    { rates: { bytesPerDay: 30 } },
    { typeRates: { echo: { messagesPerSecond: 1, messagesBurst: 3 } } },
  ]
  for (const options of limits) {
    const { gate } = world(options)
    const admits = gate.incomingRun('echo')
    assert.deepEqual(
      [10, 10, 10, 10].map((bytes) => admits?.(bytes)),
      [true, true, true, false],
    )
    assert.equal(gate.incoming('echo', 10), 'rate-limited')
  }
})

test('a run needs the right to its type and resource, and ends with the rules or the certificate', async () => {
  const member = { sends: ['echo'], receives: [], resources: ['topic/news'] }
  const { guard, gate, clock } = world({ policy: { member } })
  assert.deepEqual(
    [gate.incomingRun('data'), gate.incomingRun('echo', 'topic/orders')],
    [undefined, undefined],
  )
  const lasting = gate.incomingRun('echo', 'topic/news')
  const brief = guard
    .gate(agent, { roles: ['member'], expiresMs: clock.wallMs() + 5 })
    .incomingRun('echo')
  assert.deepEqual([lasting?.(1), brief?.(1)], [true, true])
  await clock.advance(5)
  assert.deepEqual([lasting?.(1), brief?.(1)], [true, false])
  guard.replaceRules(guard.rules)
  assert.equal(lasting?.(1), false)
})
