// What each way of compressing updates costs and saves: the default training in one process, with the mean
// number of bytes of an update, and the accuracy after each round.
//
//   node --conditions=@myelin/source features/learning/bench/compression.bench.ts [NAME …]

import {
  type Compression,
  compressions,
  type Dataset,
  defaultPlan,
  ErrorFeedback,
  evaluate,
  firstNetwork,
  loadShard,
  networkFromWeights,
  planRound,
  readChange,
  runTask,
  type TrainingTask,
  testDigits,
  type WeightUpdate,
  weightAverage,
} from '@myelin/learning'

const plan = defaultPlan
const shards = planRound(plan, 0).map((task) => loadShard(task))
const test = testDigits(plan)
const wanted = process.argv.slice(2)
const names = [undefined, ...compressions].filter(
  (name) => wanted.length === 0 || wanted.includes(name ?? 'none'),
)

for (const name of names) {
  const { bytes, accuracies } = measure(name)
  const shares = accuracies.map((share) => (100 * share).toFixed(1)).join(' ')
  console.log(`${(name ?? 'none').padEnd(10)} ${bytes} bytes an update; accuracy ${shares}`)
}

function measure(compression: Compression | undefined) {
  let network = firstNetwork(plan)
  const feedbacks = shards.map(() => new ErrorFeedback())
  const accuracies: number[] = []
  let bytes = 0
  for (let round = 0; round < plan.rounds; round += 1) {
    const before = network.weights
    const average = weightAverage({ length: before.length })
    for (const [at, task] of planRound(plan, round).entries()) {
      const { weights, examples } = trained(task, before, shards[at]!)
      if (compression === undefined) {
        average.add({ weights, examples })
        bytes += weights.byteLength
        continue
      }
      const { shape } = plan
      const sent = feedbacks[at]!.compress(compression, { before, after: weights, shape })
      sent.confirm()
      bytes += sent.bytes.length
      const change = readChange(compression, sent.bytes, shape)
      if (!change.ok) throw new Error(change.fault)
      average.add({ weights: before.map((old, of) => old + change.value[of]!), examples })
    }
    network = networkFromWeights(plan.shape, average.finish())
    accuracies.push(evaluate(network, test).accuracy)
  }
  return { bytes: Math.round(bytes / (plan.rounds * plan.workers)), accuracies }
}

function trained(task: TrainingTask, weights: Float32Array, shard: Dataset): WeightUpdate {
  const work = runTask(task, weights, shard)
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value.update
  }
}
