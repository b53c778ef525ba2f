import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { type GossipOptions, trainByGossip } from '@myelin/learning'
import { assertNear, patient, startMembers, towards } from './members.ts'

const weights = Float32Array.of(0, 0)
const train = towards(8, -8)
const slow = { tags: ['slow'] }

test('terms that cannot hold are refused at the start', async () => {
  await using group = await startMembers(4)
  const { members } = group
  const refused: [Partial<GossipOptions>, RegExp][] = [
    [{ members: members.slice(0, 3) }, /needs 4 members, and there are 3/],
    [{ rule: 'krum' }, /needs 6 members, and there are 4/],
    [{ rule: 'mean' as never }, /use one of trimmed-mean/],
    [{ members: members.slice(1), liars: 0 }, /this agent is not a member/],
    [{ members: [...members, members[1]!] }, /twice/],
    [{ members: [...members, 'bob'] }, /members\[4\] is no agent id/],
    [{ liars: 0.5 }, /liars is 0.5/],
    [{ rounds: 0 }, /rounds is 0/],
    [{ waitMs: Number.POSITIVE_INFINITY }, /waitMs is Infinity/],
    [{ weights: Float32Array.of(0, Number.NaN) }, /NaN at index 1/],
    [{ weights: [0] as never }, /must be a Float32Array/],
  ]
  for (const [change, message] of refused) {
    const options = { members, liars: 1, rounds: 1, weights, train, ...change }
    await assert.rejects(trainByGossip(group.agents[0]!, options), { message })
  }
})

test('a member that stays away is named by each round, and the others finish', slow, async () => {
  await using group = await startMembers(4)
  const [away, ...rest] = group.agents
  await away!.close()
  const terms = { ...patient, members: group.members, liars: 1, rounds: 3, weights, train }
  const told: string[] = []
  const onRound: GossipOptions['onRound'] = ({ round, missing }) =>
    told.push(`${round} ${missing.map(({ member }) => member)}`)
  const outcomes = await Promise.all(
    rest.map((agent) => trainByGossip(agent, { ...terms, waitMs: 50, onRound })),
  )
  for (const outcome of outcomes) assertNear(outcome.weights, [7, -7], 0)
  assert.deepEqual(
    told.sort(),
    [1, 1, 1, 2, 2, 2, 3, 3, 3].map((round) => `${round} ${away!.id}`),
  )
})

test('a training that cannot go on names who is missing, and why', async () => {
  await using group = await startMembers(2)
  const [one, other] = group.agents
  const terms = { members: group.members, liars: 0, rounds: 1, weights, train }
  await assert.rejects(trainByGossip(one!, { ...terms, timeoutMs: 50 }), {
    code: 'LEARNING_SWARM_FAILED',
    message: new RegExp(`cannot begin without 2 of the 2 members: ${other!.id}`),
  })
  // Time runs out at the first pause between two calls, when the reason is known.
  let expire = (): void => {}
  const setTimer = (ms: number, callback: () => void) => {
    if (ms === patient.timeoutMs) expire = callback
    else queueMicrotask(expire)
    return { cancel: () => {} }
  }
  const stop = new AbortController()
  const longer = trainByGossip(other!, { ...terms, ...patient, rounds: 2, signal: stop.signal })
  const clock = { ...systemClock, setTimer }
  await assert.rejects(
    trainByGossip(one!, { ...terms, ...patient, clock }),
    /has other members, liars, rounds/,
  )
  stop.abort()
  await assert.rejects(longer, { name: 'AbortError' })
})

test(
  'a member whose own training fails says so, and takes part again after a restart',
  slow,
  async () => {
    await using group = await startMembers(2)
    const [one, other] = group.agents
    const terms = { ...patient, members: group.members, liars: 0, rounds: 6, weights }
    const steady = trainByGossip(one!, { ...terms, train })
    const failing: GossipOptions['train'] = (model, round) =>
      round < 4 ? train(model, round) : model.fill(Number.NaN)
    await assert.rejects(trainByGossip(other!, { ...terms, train: failing }), {
      code: 'LEARNING_WEIGHTS_INVALID',
      message: /from train in round 4 have NaN/,
    })
    const trained: number[] = []
    const again = await trainByGossip(other!, {
      ...terms,
      train: (model, round) => {
        trained.push(round)
        return train(model, round)
      },
    })
    assert.ok(trained[0]! >= 3 && trained.at(-1) === 6, `${trained}`)
    assert.deepEqual(again.missing[0], { round: 1, member: other!.id, reason: 'late' })
    assert.deepEqual(again.weights, (await steady).weights)
    // Six steps without a break reach 7.875, and the three after it alone 7.
    assertNear(again.weights, [7.9, -7.9], 0.1)
  },
)

test('members that have finished stay for one that is far behind', slow, async () => {
  await using group = await startMembers(4)
  const [last, ...rest] = group.agents
  const terms = { ...patient, members: group.members, liars: 1, rounds: 3, weights }
  const finished = rest.map(() => Promise.withResolvers<void>())
  const isTraining = Promise.withResolvers<void>()
  const behind = trainByGossip(last!, {
    ...terms,
    train: async (model) => {
      isTraining.resolve()
      await Promise.all(finished.map(({ promise }) => promise))
      return model
    },
  })
  const ahead = rest.map(async (agent, at) => {
    const outcome = await trainByGossip(agent, {
      ...terms,
      waitMs: 20,
      // The time stands still, so a busy machine does not make the last member seem gone.
      clock: { ...systemClock, monotonicMs: () => 0 },
      train: (model, round) => isTraining.promise.then(() => train(model, round)),
      onRound: ({ round }) => round === 3 && finished[at]!.resolve(),
    })
    await agent.close()
    return outcome
  })
  for (const outcome of await Promise.all([behind, ...ahead])) {
    assertNear(outcome.weights, [7, -7], 0)
    assert.ok(outcome.missing.some(({ round, member }) => round === 2 && member === last!.id))
  }
})

test(
  'a second training with the same terms does not take the result of the first',
  slow,
  async () => {
    await using group = await startMembers(3)
    const terms = { ...patient, members: group.members, liars: 0, rounds: 2, train }
    const trainings = group.agents.map(async (agent) => {
      let model: Float32Array = weights
      for (let run = 0; run < 3; run += 1)
        model = (await trainByGossip(agent, { ...terms, weights: model })).weights
      return model
    })
    for (const model of await Promise.all(trainings)) assertNear(model, [7.875, -7.875], 0)
  },
)

test('closing an agent ends its part in a training', async () => {
  await using group = await startMembers(2)
  const [agent, { members }] = [group.agents[0]!, group]
  const terms = { members, liars: 0, rounds: 1, weights, train, ...patient }
  const ended = assert.rejects(trainByGossip(agent, terms), { code: 'FABRIC_CLOSED' })
  await Promise.all([agent.close(), ended])
})
