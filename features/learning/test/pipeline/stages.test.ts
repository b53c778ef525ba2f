import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { test } from 'node:test'
import { unwrap } from '@myelin/fixtures/learning/cohort'
import {
  createNetwork,
  generateDigits,
  joinWeights,
  localStage,
  type Network,
  networkFromFile,
  networkToFile,
  type PipelineOptions,
  RemoteStage,
  SeededRandom,
  type Stage,
  serveStages,
  splitWeights,
  trainPipeline,
} from '@myelin/learning'
import { createAgent, type NodeAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

const shape = [784, 8, 10]
const first = createNetwork(shape, new SeededRandom(1))
const rates = { learningRate: 0.1, parts: 4 }
const data = generateDigits({ seed: 5, count: 32 })

function startServer(): Promise<NodeAgent> {
  return createAgent({ name: 'server', listen: [`/memory/${randomUUID()}`] })
}

async function startOwner(...servers: NodeAgent[]): Promise<NodeAgent> {
  const owner = await createAgent({ name: 'owner' })
  for (const server of servers)
    await owner.join(await server.invite({ roles: ['member'] }), { roles: ['member'] })
  return owner
}

function stagesOf(agent: NodeAgent, servers: NodeAgent[], network: Network = first): Stage[] {
  const [near, weights] = splitWeights(network)
  const far = { agent, servers: servers.map(({ id }) => id), layer: 1, weights: weights! }
  return [localStage(near!, rates), new RemoteStage({ ...far, timeoutMs: 120_000 })]
}

async function epoch(stages: Stage[], more: Partial<PipelineOptions> = {}): Promise<Network> {
  const plan = { data, epochs: 1, batchSize: 8, parts: 4, random: new SeededRandom(2) }
  await trainPipeline({ ...plan, stages, ...more })
  return await joinWeights(shape, stages)
}

test('a server computes layers only for its owners', async () => {
  await using server = await startServer()
  await using owner = await startOwner(server)
  await using other = await startOwner(server)
  serveStages(server, { ...rates, owners: [owner.id] })
  await assert.rejects(epoch(stagesOf(other, [server])), /only for its owners/)
  assert.notDeepEqual((await epoch(stagesOf(owner, [server]))).weights, first.weights)
})

test('a server that restarts ends the training by name, and the saved layers go on exactly', async () => {
  verifies('R296')
  await using server = await startServer()
  await using owner = await startOwner(server)
  const serving = serveStages(server, rates)
  const whole = stagesOf(owner, [server])
  await epoch(whole)
  const expected = await epoch(whole)
  const stages = stagesOf(owner, [server])
  let file: Uint8Array = new Uint8Array()
  const onBatch = async ({ number }: { number: number }): Promise<void> => {
    if (number !== 4) return
    file = networkToFile(await joinWeights(shape, stages))
    serving[Symbol.dispose]()
    serveStages(server, rates)
  }
  await assert.rejects(epoch(stages, { epochs: 2, onBatch }), {
    code: 'LEARNING_SWARM_FAILED',
    message: new RegExp(`layer 1.*${server.id}.*restart`),
  })
  const resumed = await epoch(stagesOf(owner, [server], unwrap(networkFromFile(file))))
  assert.deepEqual(resumed.weights, expected.weights)
})

test('a server that expects another number of parts ends the training in its first batch', async () => {
  await using server = await startServer()
  await using owner = await startOwner(server)
  for (const parts of [1, 2, 8]) {
    using _serving = serveStages(server, { ...rates, parts })
    const onBatch = () => assert.fail('a batch has counted')
    await assert.rejects(
      epoch(stagesOf(owner, [server]), { onBatch }),
      new RegExp(`batches of ${parts} parts`),
    )
  }
})

test('a training whose layer another one has taken ends, and does not train the wrong weights', async () => {
  await using server = await startServer()
  await using owner = await startOwner(server)
  serveStages(server, rates)
  const onBatch = () => epoch(stagesOf(owner, [server]))
  await assert.rejects(
    epoch(stagesOf(owner, [server]), { onBatch }),
    /another stage .* has taken the layer/,
  )
})

test('a spare server also gets what was sent while the weights were fetched', async () => {
  await using lost = await startServer()
  await using spare = await startServer()
  await using owner = await startOwner(lost, spare)
  const serving = serveStages(lost, rates)
  serveStages(spare, rates)
  const stage = stagesOf(owner, [lost, spare])[1]!
  await Promise.all([stage.weights(), stage.forward(new Float32Array(8).fill(1))])
  serving[Symbol.dispose]()
  assert.equal((await stage.backward(new Float32Array(10).fill(1))).length, 8)
})

test('layers that do not fit each other or the labels, and impossible rates, are refused', async () => {
  const layers = (...sizes: number[]) =>
    splitWeights(createNetwork(sizes, new SeededRandom(1))).map((one) => localStage(one, rates))
  await assert.rejects(
    epoch([...layers(784, 16), ...layers(8, 10)]),
    /stage 1 takes 8 inputs and gets 16/,
  )
  await assert.rejects(epoch(layers(784, 2)), /2 outputs, too few for the label/)
  const [weights] = splitWeights(first)
  assert.throws(
    () => localStage(weights!, { ...rates, learningRate: Number.NaN }),
    /learning rate is NaN/,
  )
})

test('a server with another learning rate is refused, also as a spare', async () => {
  await using server = await startServer()
  await using other = await startServer()
  await using owner = await startOwner(server, other)
  const serving = serveStages(server, rates)
  serveStages(other, { ...rates, learningRate: 0.2 })
  await assert.rejects(
    epoch(stagesOf(owner, [other])),
    /stage 1 has the learning rate 0.2 instead of 0.1/,
  )
  const onBatch = () => serving[Symbol.dispose]()
  await assert.rejects(
    epoch(stagesOf(owner, [server, other]), { onBatch }),
    /another learning rate/,
  )
})
