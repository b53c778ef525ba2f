import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  createNetwork,
  type Dataset,
  dataset,
  decodeTask,
  defaultPlan,
  encodeTask,
  evaluate,
  models,
  type Network,
  networkFromFile,
  networkFromWeights,
  networkToFile,
  plainBackend,
  planRound,
  SeededRandom,
  type TrainingOptions,
  train,
  vectorBackend,
} from '@myelin/learning'
import { SeededRandom as ByteSource } from '@myelin/testkit'

const picture = 'picture:2:8 convolution:3:3 gelu average-pooling:2 flatten norm dense:4'
const text = 'embedding:9:6 positions norm attention:2 dense:5 gelu flatten dense:4'

function examplesFor(inputs: number, below: number): Dataset {
  const random = new SeededRandom(7)
  const images = Uint8Array.from({ length: 5 * inputs }, () => random.below(below))
  return dataset(
    images,
    Uint8Array.from({ length: 5 }, () => random.below(4)),
  )
}

/** The network after one step on all examples. */
function stepped(network: Network, data: Dataset, options: Partial<TrainingOptions> = {}): Network {
  const { shape, weights, model } = network
  const next = networkFromWeights(shape, weights.slice(), model)
  const rates = { epochs: 1, batchSize: data.count, learningRate: 1, momentum: 0 }
  train(next, data, { ...rates, random: new SeededRandom(1), ...options })
  return next
}

const changeOf = (before: Network, after: Network) =>
  before.weights.map((one, at) => after.weights[at]! - one)
const largest = (values: Float32Array) => Math.max(...values.map(Math.abs))

for (const [model, inputs, below] of [
  [picture, 128, 256],
  [text, 6, 9],
] as const)
  test(`the gradient of "${model}" is the slope of its loss`, () => {
    const data = examplesFor(inputs, below)
    const network = createNetwork([inputs, 4], new SeededRandom(3), model)
    const change = changeOf(network, stepped(network, data))
    const random = new SeededRandom(4)
    for (let trial = 0; trial < 5; trial += 1) {
      const way = change.map((one) => one + largest(change) * random.normal())
      // Normalisation makes small first values count much, so only a short way is straight.
      const step = 0.003 / Math.hypot(...way)
      const [ahead, behind] = [step, -step].map((share) => {
        const moved = network.weights.map((one, at) => one + share * way[at]!)
        return evaluate(networkFromWeights([inputs, 4], moved, model), data).loss
      })
      const slope = (ahead! - behind!) / (2 * step)
      const expected = -way.reduce((sum, one, at) => sum + one * change[at]!, 0)
      assert.ok(Math.abs(slope - expected) < 0.02 * Math.abs(expected), `${slope} ${expected}`)
    }
  })

test('products of matrices have the same bits with and without WebAssembly', () => {
  const random = new SeededRandom(5)
  const numbers = (length: number) => Float32Array.from({ length }, () => random.normal())
  for (let trial = 0; trial < 60; trial += 1) {
    const [rows, inner, columns] = [1, 2, 3].map(() => 1 + random.below(40)) as [
      number,
      number,
      number,
    ]
    const [a, b, before] = [
      numbers(rows * inner),
      numbers(inner * columns),
      numbers(rows * columns),
    ]
    const kind = { isTurned: trial % 2 === 0, adds: trial % 3 === 0 }
    const [plain, fast] = [plainBackend, vectorBackend].map((backend) => {
      const out = before.slice()
      backend.multiply({ a, b, out, rows, inner, columns, ...kind })
      return out
    })
    assert.deepEqual(fast, plain)
    const sum = a.reduce(
      (total, one, at) =>
        (kind.isTurned ? at % rows === 0 : at < inner)
          ? total + one * b[(kind.isTurned ? Math.floor(at / rows) : at) * columns]!
          : total,
      kind.adds ? before[0]! : 0,
    )
    assert.ok(Math.abs(plain![0]! - sum) < 1e-4)
  }
})

test('a training can be repeated bit for bit on another backend', () => {
  const data = examplesFor(128, 256)
  const network = createNetwork([128, 4], new SeededRandom(3), picture)
  const options = { epochs: 4, batchSize: 2, learningRate: 0.05, momentum: 0.9 }
  const [first, again] = [{}, { backend: plainBackend }].map((further) =>
    stepped(network, data, { ...options, ...further }),
  )
  assert.deepEqual(first!.weights, again!.weights)
  assert.ok(largest(changeOf(network, first!)) > 0.01)
})

test('a private step cuts off the gradient of each example and adds noise', () => {
  const data = examplesFor(128, 256)
  const network = createNetwork([128, 4], new SeededRandom(3), picture)
  const privately = (clip: number, noise: number) => {
    const privacy = { clip, noise, random: new ByteSource('noise') }
    return changeOf(network, stepped(network, data, { privacy }))
  }
  const free = changeOf(network, stepped(network, data))
  const difference = privately(1_000, 1e-9).map((one, at) => one - free[at]!)
  assert.ok(largest(difference) < 1e-5 && largest(free) > 0.01)
  const clipped = Math.hypot(...privately(0.01, 1e-9))
  assert.ok(clipped > 0.001 && clipped <= 0.01 + 1e-6, `${clipped}`)
  const noisy = privately(0.01, 100)
  const deviation = Math.hypot(...noisy) / Math.sqrt(noisy.length)
  // The standard deviation is clip × noise, divided by the number of examples.
  assert.ok(Math.abs(deviation - 0.2) < 0.04, `${deviation}`)
})

test('a worker refuses what is no model for digits', () => {
  const [task] = planRound({ ...defaultPlan, shape: [784, 10], model: models.convolution }, 0)
  const parameters = encodeTask(task!)
  assert.deepEqual(decodeTask(parameters), { ok: true, value: task })
  const wrong = [
    ...['', 'dense', 'dense:9', 'dense:010', 'dense:10:1', 'relu', 'toString:10'],
    ...['picture:1:27 flatten dense:10', 'picture:1:28 dense:10', 'convolution:8:5 dense:10'],
    ...['picture:1:28 convolution:8:29 flatten dense:10', 'dense:9999 dense:9999 dense:10'],
    ...['picture:1:28 convolution:999999:1 flatten dense:10', `${'relu '.repeat(70)}dense:10`],
  ]
  const wide = 'picture:1:28 convolution:90:5 flatten dense:10'
  assert.ok(decodeTask({ ...parameters, model: wide }).ok)
  // Such a batch would need gigabytes.
  assert.equal(decodeTask({ ...parameters, model: wide, batchSize: 4_096 }).ok, false)
  for (const model of wrong) {
    assert.deepEqual(decodeTask({ ...parameters, model }).ok, false, model)
    assert.throws(() => createNetwork([784, 10], new SeededRandom(1), model), {
      code: 'LEARNING_SHAPE_INVALID',
    })
  }
  assert.deepEqual(decodeTask({ ...parameters, model: 5 }), {
    ok: false,
    fault: 'task_model_invalid',
  })
  assert.deepEqual(decodeTask({ ...parameters, optimiser: 'best' }), {
    ok: false,
    fault: 'task_optimiser_unknown',
  })
})

test('a file of a model says which layers it has', () => {
  const network = createNetwork([128, 4], new SeededRandom(3), picture)
  const file = networkToFile(network)
  assert.deepEqual(networkFromFile(file), { ok: true, value: network })
  assert.deepEqual(networkFromFile(file, { shape: [128, 4], model: 'dense:4' }), {
    ok: false,
    fault: 'network_layers_wrong',
  })
})

test('any white space separates the words of a model, and a wrong word is named', () => {
  const networkOf = (model: string) => createNetwork([8, 2], new SeededRandom(1), model)
  const { weights } = networkOf('dense:4 gelu dense:2')
  assert.deepEqual(networkOf(' dense:4  gelu\r\ndense:2\n').weights, weights)
  const [task] = planRound({ ...defaultPlan, shape: [784, 10], model: 'relu  dense:10 ' }, 0)
  assert.equal(encodeTask(task!).model, 'relu dense:10')
  assert.throws(() => networkOf('dense:4 rleu dense:2'), /model_word_unknown at "rleu"/)
})
