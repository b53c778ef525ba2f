import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FabricError } from '@myelin/fabric'
import {
  createNetwork,
  generateDigits,
  joinWeights,
  localStage,
  networkFromWeights,
  RemoteStage,
  SeededRandom,
  type Stage,
  serveStages,
  splitWeights,
  train,
  trainPipeline,
} from '@myelin/learning'
import { verifies } from '@myelin/testkit'

const shape = [784, 24, 16, 10]
const data = generateDigits({ seed: 5, count: 120 })
const first = createNetwork(shape, new SeededRandom(1))
const options = { learningRate: 0.1, parts: 4 }
const plan = { data, epochs: 2, batchSize: 20, parts: 4 }

/** Agents that call each other's handlers. One of them ends after so many messages. */
class Servers {
  readonly #handlers = new Map<string, Map<string, (message: object) => unknown>>()
  readonly #left = new Map<string, number>()

  add(name: string, messages = Number.POSITIVE_INFINITY): string {
    const handlers = new Map<string, (message: object) => unknown>()
    const handle = (type: string, handler: (message: object) => unknown) => {
      handlers.set(type, handler)
      return { [Symbol.dispose]: () => {} }
    }
    serveStages({ handle } as never, options)
    this.#handlers.set(name, handlers)
    this.#left.set(name, messages)
    return name
  }

  request = async (to: string, type: string, payload: object) => {
    const left = this.#left.get(to) ?? 0
    this.#left.set(to, left - 1)
    if (left <= 0) throw new FabricError('FABRIC_UNREACHABLE', `${to} is gone`)
    const answer = this.#handlers.get(to)?.get(type)?.({ payload, from: 'owner' })
    return { type, payload: (answer as { payload: object }).payload }
  }
}

function stagesOf(
  servers: Servers,
  names: readonly (readonly string[])[],
  replaced: number[] = [],
) {
  return splitWeights(first).map((weights, layer): Stage => {
    const of = names[layer] ?? []
    if (of.length === 0) return localStage(weights, options)
    const onReplaced = ({ replayed }: { replayed: number }) => void replaced.push(replayed)
    const agent = { request: servers.request as never }
    return new RemoteStage({ agent, servers: of, layer, weights, onReplaced })
  })
}

async function trained(stages: readonly Stage[]) {
  await trainPipeline({ ...plan, stages, random: new SeededRandom(2), batchesPerSync: 3 })
  return await joinWeights(shape, stages)
}

test('layers on several agents learn the same as a network on one', async () => {
  const network = networkFromWeights(shape, first.weights.slice())
  train(network, data, {
    epochs: 2,
    batchSize: 20,
    learningRate: 0.1,
    momentum: 0,
    random: new SeededRandom(2),
  })
  const servers = new Servers()
  const split = await trained(stagesOf(servers, [[], [servers.add('one')], [servers.add('two')]]))
  const distance = Math.max(...split.weights.map((one, at) => Math.abs(one - network.weights[at]!)))
  assert.ok(distance < 1e-5, `${distance}`)
  assert.ok(Math.max(...split.weights.map((one, at) => Math.abs(one - first.weights[at]!))) > 0.01)
})

test('when an agent ends, another one gets its messages again and gives the same weights', async () => {
  verifies('R296')
  const servers = new Servers()
  const whole = await trained(stagesOf(servers, [[], [servers.add('whole')]]))
  for (const messages of [0, 1, 2, 6, 11, 25, 26, 33, 60]) {
    const replaced: number[] = []
    const [lost, spare] = [`lost ${messages}`, `spare ${messages}`]
    const names = [[], [servers.add(lost, messages), servers.add(spare)]]
    const { weights } = await trained(stagesOf(servers, names, replaced))
    assert.deepEqual(weights, whole.weights)
    assert.equal(replaced.length, 1)
  }
})

test('without another agent, or with a message that is refused, the training ends with the reason', async () => {
  const servers = new Servers()
  const lost = stagesOf(servers, [[], [servers.add('lost', 7)]])
  await assert.rejects(trained(lost), { code: 'LEARNING_SWARM_FAILED', message: /lost is gone/ })
  const stages = stagesOf(servers, [[servers.add('strict'), servers.add('other')]])
  const wrong = stages[0]!.forward(new Float32Array(783))
  await assert.rejects(wrong, { code: 'LEARNING_SWARM_FAILED', message: /rows_invalid/ })
})

test('a server whose answers do not fit its layer is replaced', async () => {
  const weights = splitWeights(first)[1]!
  const inputs = new Float32Array(weights.weights.length / weights.biases.length).fill(0.5)
  const right = await localStage(weights, options).forward(inputs)
  for (const values of [right.slice(1), right.map(() => Number.NaN)]) {
    const servers = new Servers()
    const request = (to: string, type: string, payload: object) =>
      to === 'liar' ? { type, payload: { layer: 1, values } } : servers.request(to, type, payload)
    const agent = { request: request as never }
    const stage = new RemoteStage({
      agent,
      servers: ['liar', servers.add('one')],
      layer: 1,
      weights,
    })
    assert.deepEqual(await stage.forward(inputs), right)
  }
})
