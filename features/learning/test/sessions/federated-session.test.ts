import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type Candidate,
  type DeviceState,
  FederatedSession,
  type FLSession,
  type Strategy,
} from '@myelin/learning'
import { verifies } from '@myelin/testkit'

const terms: Omit<FLSession, 'status'> = {
  sessionId: 'noise-model-7',
  config: {
    strategy: 'fedavg',
    limits: { batteryMin: 0.3, memoryBytesMin: 1_000, transferSecMax: 10 },
  },
  targetParticipants: 3,
  minParticipants: 2,
  maxRounds: 3,
  roundTimeoutSec: 60,
  convergenceThreshold: 0.01,
}

const fit: DeviceState = { battery: 0.8, isCharging: false, memoryBytes: 5_000, bandwidth: 100 }
const phones = (...ids: string[]): Candidate[] => ids.map((id) => ({ id, device: fit }))
const update = (round: number, value: number, examples = 1) => ({
  round,
  examples,
  weights: Float32Array.of(value / 8, value / 4),
})
const faultOf = (result: { ok: boolean; fault?: string }) => result.fault ?? 'none'

test('a session asks its devices in rounds until the last one', () => {
  verifies('R240')
  const session = new FederatedSession(terms, new Float32Array(2))
  assert.deepEqual(session.session, { ...terms, status: 'waiting' })
  assert.equal(session.begin(phones('a'), 0), undefined)
  assert.equal(session.session.status, 'waiting')

  const first = session.begin(phones('a', 'b', 'c', 'd'), 1_000)!
  assert.equal(session.session.status, 'training')
  assert.deepEqual(first.options.participants, ['a', 'b', 'c'])
  assert.equal(first.options.deadlineMs, 61_000)
  assert.equal(faultOf(first.take('a', update(1, 1), 2_000)), 'none')
  assert.equal(faultOf(first.take('b', update(1, 4, 2), 2_000)), 'none')
  assert.ok(!first.isOver(60_999) && first.isOver(61_000))
  assert.deepEqual(first.missing, ['c'])
  assert.equal(session.end(), 'waiting')
  assert.deepEqual(session.weights, Float32Array.of(3 / 8, 3 / 4))

  // The device that has not had a turn comes first.
  assert.equal(session.begin(phones('a', 'b', 'c', 'd'), 0)?.options.participants[0], 'd')
  // Nobody answers, so the round is repeated.
  assert.equal(session.end(), 'waiting')
  assert.equal(session.rounds, 1)
  for (const round of [2, 3]) {
    const open = session.begin(phones('a', 'b'), 0)!
    for (const id of ['a', 'b']) assert.ok(open.take(id, update(round, 5 * round), 0).ok)
    assert.ok(open.isOver(0))
    assert.equal(session.end(), round === 3 ? 'finished' : 'waiting')
  }
  assert.throws(() => session.begin(phones('a', 'b'), 0), { code: 'LEARNING_OPTION_INVALID' })
})

test('a session is over when its weights have come to rest', () => {
  verifies('R240')
  const session = new FederatedSession(terms, Float32Array.of(1 / 8, 1 / 4))
  const round = session.begin(phones('a', 'b'), 0)!
  for (const id of ['a', 'b']) assert.ok(round.take(id, update(1, 1.001), 0).ok)
  assert.equal(session.end(), 'converged')
})

test('devices that cannot afford a round are not asked', () => {
  verifies('R243')
  const session = new FederatedSession(terms, new Float32Array(100))
  const devices: Record<string, DeviceState> = {
    empty: { ...fit, battery: 0.2 },
    charging: { ...fit, battery: 0.2, isCharging: true },
    full: { ...fit, memoryBytes: 999 },
    // 800 bytes in 10 seconds.
    slow: { ...fit, bandwidth: 79 },
    fine: { ...fit, bandwidth: 80 },
    roaming: { ...fit, isMetered: true },
    broken: { ...fit, battery: Number.NaN },
  }
  const round = session.begin(
    Object.entries(devices).map(([id, device]) => ({ id, device })),
    0,
  )
  assert.deepEqual(round?.options.participants, ['charging', 'fine'])
  assert.deepEqual(Object.fromEntries(session.declined), {
    empty: 'battery_low',
    full: 'memory_short',
    slow: 'connection_slow',
    roaming: 'connection_metered',
    broken: 'battery_low',
  })
})

test('what cannot be used is refused by name and counted, and the round goes on', () => {
  const session = new FederatedSession(terms, new Float32Array(2))
  const round = session.begin(phones('a', 'b', 'c'), 0)!
  const faults = [
    round.take('stranger', update(1, 1), 0),
    round.take('a', update(2, 1), 0),
    round.take('a', update(1, Number.NaN), 0),
    round.take('a', update(1, Number.POSITIVE_INFINITY), 0),
    round.take('a', { ...update(1, 1), weights: new Float32Array(3) }, 0),
    round.take('a', update(1, 1, 1e9), 0),
    round.take('a', update(1, 1e6), 0),
    round.take('a', update(1, 1), 0),
    round.take('a', update(1, 1), 0),
    round.take('b', update(1, 3), 60_000),
    round.take('c', update(1, 9), 60_001),
  ].map(faultOf)
  assert.deepEqual(faults, [
    'participant_unknown',
    'update_round_wrong',
    'update_not_finite',
    'update_not_finite',
    'update_length_mismatch',
    'update_examples_invalid',
    'update_norm_excessive',
    'none',
    'update_repeated',
    'none',
    'update_too_late',
  ])
  assert.equal(round.refusals.get('update_not_finite'), 2)
  assert.ok(!round.isOver(0))
  round.decline('c')
  assert.ok(round.isOver(0))
  assert.equal(session.end(), 'waiting')
  assert.deepEqual(session.weights, Float32Array.of(1 / 4, 1 / 2))
})

const configured = (strategy: Strategy, further: Partial<FLSession> = {}) => ({
  ...terms,
  ...further,
  config: { ...terms.config, strategy },
})

test('with fedbuff, a slow device counts in a later round, but less', () => {
  const session = new FederatedSession(configured('fedbuff'), new Float32Array(2))
  const first = session.begin(phones('a', 'b', 'c', 'd'), 0)!
  assert.deepEqual(first.invited, ['a', 'b', 'c'])
  for (const id of ['a', 'b']) assert.ok(first.take(id, update(1, 8), 0).ok)
  // Two updates are enough.
  assert.ok(first.isOver(0))
  assert.equal(session.end(), 'waiting')
  assert.deepEqual(session.weights, Float32Array.of(1, 2))

  const second = session.begin(phones('a', 'b', 'c', 'd'), 0)!
  assert.deepEqual(second.options.participants, ['c', 'd', 'a'])
  assert.deepEqual(second.invited, ['d', 'a'])
  assert.equal(faultOf(second.take('c', update(2, 8), 0)), 'update_round_wrong')
  assert.equal(faultOf(second.take('d', update(1, 8), 0)), 'update_round_wrong')
  assert.ok(second.take('c', update(1, 4), 0).ok)
  assert.ok(second.take('d', update(2, 8), 0).ok)
  session.end()
  // The change of d is 0, and that of c counts 1 / sqrt(2) after one round.
  const expected = [1 + 0.5 / Math.SQRT2 / 2, 2 + 1 / Math.SQRT2 / 2]
  for (const [at, one] of expected.entries()) assert.ok(Math.abs(session.weights[at]! - one) < 1e-6)
  // If too few devices answer, all of them are asked again.
  session.begin(phones('a', 'b', 'c', 'd'), 0)
  session.end()
  assert.equal(session.begin(phones('a', 'b', 'c', 'd'), 0)?.invited.length, 3)
})

test('with scaffold, devices with different data meet where the sum of their losses is least', () => {
  // One device has steeper losses, so that the mean of where both want to go is not the best place.
  const goals = { a: { goal: 1, steep: 1 }, b: { goal: -1, steep: 4 } }
  const distances = (['fedavg', 'scaffold'] as const).map((strategy) => {
    const further = { maxRounds: 200, convergenceThreshold: 0, minParticipants: 2 }
    const session = new FederatedSession(configured(strategy, further), new Float32Array(1))
    for (let round = 1; round <= 60; round += 1) {
      const open = session.begin(phones('a', 'b'), 0)!
      for (const [id, { goal, steep }] of Object.entries(goals)) {
        const correction = open.correctionFor(id)?.[0] ?? 0
        let weight = session.weights[0]!
        for (let step = 0; step < 10; step += 1)
          weight -= 0.05 * (steep * (weight - goal) + correction)
        const sent = { round, examples: 1, weights: Float32Array.of(weight), pace: 0.5 }
        assert.ok(open.take(id, sent, 0).ok)
      }
      session.end()
    }
    // (w - 1)² + 4 (w + 1)² is least at -0.6.
    return Math.abs(session.weights[0]! + 0.6)
  })
  assert.ok(distances[0]! > 0.1 && distances[1]! < 1e-3, `${distances}`)
  const session = new FederatedSession(configured('scaffold'), new Float32Array(2))
  const open = session.begin(phones('a', 'b'), 0)!
  assert.equal(faultOf(open.take('a', update(1, 1), 0)), 'update_pace_invalid')
})
