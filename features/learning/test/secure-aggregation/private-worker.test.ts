import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { Coordinator } from '@myelin/fabric'
import { signerOf, termsOf, unwrap } from '@myelin/fixtures/learning/cohort'
import { type AgentId, AgentKeys, publicKeyOf } from '@myelin/identity'
import { Aggregation, AggregationMember, runSwarmWorker, weightsToBytes } from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { eventually, SeededRandom, VirtualClock, verifies } from '@myelin/testkit'
import { PrivateWorker } from '../../src/digits/private-worker.ts'
import type { ReceivedTask, ShardTrainer } from '../../src/digits/shard-trainer.ts'
import { ReceiptChecker } from '../../src/receipts/receipt-checker.ts'
import { reliableMembers } from '../../src/secure-aggregation/fellows.ts'
import {
  aggregationActions,
  commonPart,
  offerMessage,
  rosterMessage,
  taskMessage,
  termsMessage,
} from '../../src/secure-aggregation/messages.ts'

const random = new SeededRandom('private worker')
const clock: Clock = new VirtualClock()
const coordinator = AgentKeys.generate(random).agent
const weights = weightsToBytes(Float32Array.of(1, 2, 3))

/** A worker that has shared its secrets with two others, and awaits its task. */
async function workerBeforeTask(fellowsOf?: (others: readonly AgentId[]) => readonly AgentId[]) {
  const otherKeys = [AgentKeys.generate(random), AgentKeys.generate(random)]
  const shown: ReceivedTask[] = []
  const parameters = { learningRate: 0.1, shardIndex: 0 }
  const terms = { ...termsOf(3), task: commonPart({ parameters, weights }) }
  const aggregation = new Aggregation(terms)
  const keys = AgentKeys.generate(random)
  const trained = { weights: Float32Array.of(1.5, 2, 3), examples: 10 }
  const train = async (received: ReceivedTask) => {
    shown.push(received)
    return { update: trained, before: Float32Array.of(1, 2, 3) }
  }
  const worker = new PrivateWorker({
    trainer: { train } as unknown as ShardTrainer,
    fellows: fellowsOf?.(otherKeys.map((other) => other.agent)),
    receipts: new ReceiptChecker(keys.publicKey),
    signer: signerOf(keys),
    clock,
    random,
    signal: new AbortController().signal,
  })
  const ask = (step: keyof typeof aggregationActions, body: Uint8Array, from = coordinator) =>
    worker.answer(step, body, from)
  unwrap(aggregation.takeKeys(keys.publicKey, await ask('terms', termsMessage.encode(terms))))
  const others = otherKeys.map((other) => {
    return { other, member: new AggregationMember({ terms, random, signer: signerOf(other) }) }
  })
  for (const { other, member } of others)
    unwrap(aggregation.takeKeys(other.publicKey, unwrap(await member.advertise())))
  const roster = unwrap(aggregation.closeRoster())
  for (const { other, member } of others) {
    const place = aggregation.numberOf(other.publicKey)
    unwrap(aggregation.takeShares(place, unwrap(member.shareKeys(roster.members))))
  }
  unwrap(offerMessage.decode(await ask('roster', rosterMessage.encode(roster))))
  const shares = aggregation.sharesFor(aggregation.numberOf(keys.publicKey))
  const task = { taskId: 'one', parameters, weights, ...shares }
  return { worker, ask, task, terms, shown }
}

test('a worker trains only the task that all members have agreed to', async () => {
  verifies('R242')
  const honest = await workerBeforeTask()
  assert.equal((await honest.ask('task', taskMessage.encode(honest.task))).length, 4 * 4)
  const changes = [
    { weights: weightsToBytes(Float32Array.of(1, 2, 4)) },
    { parameters: { learningRate: 0, shardIndex: 0 } },
  ]
  for (const change of changes) {
    const { ask, task } = await workerBeforeTask()
    const changed = taskMessage.encode({ ...task, ...change })
    await assert.rejects(ask('task', changed), /not the one that all members have agreed to/)
  }
})

test('a worker answers no other agent in the middle of an aggregation', async () => {
  const { ask, task } = await workerBeforeTask()
  const stranger = AgentKeys.generate(random).agent
  await assert.rejects(ask('task', taskMessage.encode(task), stranger), /no aggregation of yours/)
})

test('a worker begins no aggregation for a peer that is not its coordinator', {
  tags: ['slow'],
}, async () => {
  await using hub = await createAgent({ listen: ['/memory/private-hub'] })
  await using agent = await createAgent({ listen: ['/memory/private-worker'] })
  await using fellow = await createAgent({})
  const parts = { clock: systemClock, logger: silentLogger }
  using chief = new Coordinator({ ...parts, agent: hub })
  await agent.join(await hub.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
  await fellow.join(await agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const stop = new AbortController()
  const signer = { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
  const own = { agent, random, signal: stop.signal, privacy: { signer, isRequired: true } }
  const working = runSwarmWorker({ ...parts, ...own, coordinator: hub.id })
  await eventually(() => chief.has(agent.id))
  const terms = { action: aggregationActions.terms, body: termsMessage.encode(termsOf(3)) }
  await assert.rejects(fellow.request(agent.id, 'coordination', terms), /handler/)
  stop.abort()
  await working
  await eventually(() => !chief.has(agent.id))
})

test('a worker trains once in an aggregation, and only after its roster', async () => {
  const { ask, task, terms, shown } = await workerBeforeTask()
  await Promise.allSettled([1, 2, 3].map(() => ask('task', taskMessage.encode(task))))
  await ask('terms', termsMessage.encode(terms))
  await assert.rejects(ask('task', taskMessage.encode(task)), /one task, after its roster/)
  assert.equal(shown.length, 1)
})

test('a worker relies on its own share of the noise, and on more only among its fellows', async () => {
  const shareWith = async (...fellows: Parameters<typeof workerBeforeTask>) => {
    const { ask, task, shown } = await workerBeforeTask(...fellows)
    await ask('task', taskMessage.encode(task))
    return shown[0]?.noiseShare
  }
  assert.equal(await shareWith(), 1 / 2)
  assert.equal(await shareWith((others) => others), 1)
  await assert.rejects(
    shareWith((others) => others.slice(1)),
    /strangers_too_many/,
  )
})

test('each stranger in a roster takes the place of a fellow in the quorum', () => {
  const keys = Array.from({ length: 10 }, () => AgentKeys.generate(random))
  const [self, ...others] = keys.map(({ agent }) => agent)
  const found = [0, 1, 3, 4].map((strangers) => {
    const reliable = reliableMembers(
      { members: keys as never },
      { self: self!, fellows: others.slice(strangers) },
    )
    return reliable.ok ? reliable.value : reliable.fault
  })
  assert.deepEqual(found, [7, 6, 4, 'strangers_too_many'])
})
