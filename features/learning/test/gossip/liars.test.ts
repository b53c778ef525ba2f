import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import {
  createNetwork,
  evaluate,
  generateDigits,
  networkFromWeights,
  type RobustRule,
  SeededRandom,
  train,
  trainByGossip,
} from '@myelin/learning'
import { eventually, verifies } from '@myelin/testkit'
import type { Coordination } from '@myelin/wire'
import { assertNear, lieAs, patient, startMembers, towards } from './members.ts'

const floats = (...values: number[]) => Float32Array.from(values)
const weights = floats(0, 0)

test('a round gives all members what the definition of its rule gives', {
  tags: ['slow'],
}, async () => {
  verifies('R296')
  await using group = await startMembers(6)
  const models = [
    floats(1, 0),
    floats(2, 0),
    floats(4, 1),
    floats(5, 1),
    floats(7, 3),
    floats(1e30, -1e30),
  ]
  // Squared distances to the three nearest others: 1 + 10 + 17, 1 + 5 + 10, 1 + 5 + 10, 1 + 8 + 10 and 8 + 13 + 34.
  const expected: [RobustRule, number[][]][] = [
    ['trimmed-mean', [[(2 + 4 + 5 + 7) / 4, (0 + 0 + 1 + 1) / 4]]],
    ['median', [[4.5, 0.5]]],
    [
      'krum',
      [
        [2, 0],
        [4, 1],
      ],
    ],
    ['multi-krum', [[(2 + 4 + 5) / 3, (0 + 1 + 1) / 3]]],
  ]
  for (const [rule, right] of expected) {
    const terms = { ...patient, members: group.members, liars: 1, rounds: 1, weights, rule }
    const outcomes = await Promise.all(
      group.agents.map((agent, at) => trainByGossip(agent, { ...terms, train: () => models[at]! })),
    )
    const tie = right.find(([first]) => first === outcomes[0]!.weights[0]) ?? right[0]!
    for (const outcome of outcomes) {
      assertNear(outcome.weights, tie, 1e-6)
      assert.deepEqual(outcome.missing, [])
    }
  }
})

test('liars that tell each member something else neither part nor mislead the others', {
  tags: ['slow'],
}, async () => {
  verifies('R296')
  await using group = await startMembers(9)
  const { members } = group
  const honest = group.agents.slice(2)
  const side = (from: string) => (members.indexOf(from) % 2 === 0 ? 3e38 : -3e38)
  for (const liar of group.agents.slice(0, 2))
    lieAs(liar, (from) => ({ weights: floats(side(from), -side(from)) }))
  for (const rule of ['trimmed-mean', 'median', 'krum', 'geometric-median'] as const) {
    const terms = { ...patient, members, liars: 2, rounds: 2, weights, rule }
    const outcomes = await Promise.all(
      honest.map((agent, at) =>
        trainByGossip(agent, { ...terms, train: () => floats(10 + at, -at) }),
      ),
    )
    for (const outcome of outcomes) {
      // The honest models lie within 3 of this point, so they are 6 apart.
      assertNear(outcome.weights, [13, -3], 3.01)
      assertNear(outcome.weights, outcomes[0]!.weights, 0.06)
    }
  }
})

test('a model with NaN, another length or a wrong round is left out, and the round says so', {
  tags: ['slow'],
}, async () => {
  await using group = await startMembers(4)
  const [liar, ...honest] = group.agents
  const lies = [
    { weights: floats(Number.NaN, 1) },
    { weights: floats(1, Number.POSITIVE_INFINITY) },
    { weights: floats(1) },
    { weights: floats(1, 1, 1) },
    { weights: floats(1, 1), term: 2 ** 31 },
  ]
  for (const lie of lies) {
    using _lying = lieAs(liar!, () => lie)
    const terms = { ...patient, members: group.members, liars: 1, rounds: 2, weights }
    const outcomes = await Promise.all(
      honest.map((agent, at) => trainByGossip(agent, { ...terms, train: towards(4 * at, 8) })),
    )
    const missing = [1, 2].map((round) => ({ round, member: liar!.id, reason: 'invalid' }))
    for (const outcome of outcomes) assert.deepEqual(outcome, { weights: floats(3, 6), missing })
  }
})

test('a liar that takes requests and never answers only delays the others', {
  tags: ['slow'],
}, async () => {
  await using group = await startMembers(4)
  const [liar, ...honest] = group.agents
  liar!.handle('coordination', ({ payload, signal }) =>
    payload.action === 'gossip-done' ? payload : once(signal, 'abort'),
  )
  const terms = { ...patient, waitMs: 20, members: group.members, liars: 1, rounds: 1, weights }
  const outcomes = await Promise.all(
    honest.map((agent) => trainByGossip(agent, { ...terms, train: towards(2, 4) })),
  )
  const missing = [{ round: 1, member: liar!.id, reason: 'late' }]
  for (const outcome of outcomes) assert.deepEqual(outcome, { weights: floats(1, 2), missing })
})

test('a liar that claims to be in the last round makes no member skip one', async () => {
  await using group = await startMembers(4)
  const [liar, ...honest] = group.agents
  lieAs(liar!, (_, term) => ({ weights, term: Math.max(term, 3) }))
  const rounds: number[] = []
  const terms = { ...patient, members: group.members, liars: 1, rounds: 3, weights }
  const train = (model: Float32Array, round: number) => {
    rounds.push(round)
    return model
  }
  await Promise.all(honest.map((agent) => trainByGossip(agent, { ...terms, train })))
  assert.deepEqual(rounds, [1, 1, 1, 2, 2, 2, 3, 3, 3])
})

test('a stranger gets no model, and of many requests for later rounds only one is kept', async () => {
  await using group = await startMembers(3)
  const [member, liar, stranger] = group.agents
  const heard = Promise.withResolvers<Coordination>()
  liar!.handle('coordination', ({ payload, signal }) => {
    heard.resolve(payload)
    return once(signal, 'abort')
  })
  const stop = new AbortController()
  const terms = { ...patient, members: group.members.slice(0, 2), liars: 0, rounds: 1_000, weights }
  const training = trainByGossip(member!, { ...terms, train: towards(1, 1), signal: stop.signal })
  const question = await heard.promise
  await assert.rejects(stranger!.request(member!.id, 'coordination', question), /only the members/)
  let ended = 0
  const count = () => (ended += 1)
  for (let term = 950; term < 1_000; term += 1)
    liar!.request(member!.id, 'coordination', { ...question, term }).then(count, count)
  await eventually(() => ended === 49)
  stop.abort(new Error('enough'))
  await assert.rejects(training, /enough/)
  await eventually(() => ended === 50)
})

test('with a liar, the members learn digits about as well as without', {
  tags: ['slow'],
}, async () => {
  verifies('R296')
  await using group = await startMembers(4)
  const shape = [784, 10]
  const first = createNetwork(shape, new SeededRandom(1)).weights
  const unseen = generateDigits({ seed: 99, count: 500 })
  const shards = group.agents.map((_, seed) => generateDigits({ seed, count: 400 }))
  const accuracies = async (count: number, liars: number): Promise<number[]> => {
    const terms = { ...patient, members: group.members, liars, rounds: 5, weights: first }
    const trainings = group.agents.slice(0, count).map((agent, at) =>
      trainByGossip(agent, {
        ...terms,
        train: (model, round) => {
          const network = networkFromWeights(shape, model)
          const rates = { epochs: 2, batchSize: 20, learningRate: 0.05, momentum: 0.5 }
          train(network, shards[at]!, { ...rates, random: new SeededRandom(round) })
          return network.weights
        },
      }),
    )
    const outcomes = await Promise.all(trainings)
    return outcomes.map((one) => evaluate(networkFromWeights(shape, one.weights), unseen).accuracy)
  }
  const [plain] = await accuracies(4, 0)
  lieAs(group.agents[3]!, (from) => ({
    weights: first.map((one) => one * (from === group.members[0] ? 1e9 : -1e9)),
  }))
  assert.ok(plain! > 0.5, `${plain}`)
  for (const accuracy of await accuracies(3, 1))
    assert.ok(accuracy > plain! - 0.05, `${accuracy} of ${plain}`)
})
