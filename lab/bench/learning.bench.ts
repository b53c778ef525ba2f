// What learning together costs: the mean of updates beside NumPy and Flower, secure aggregation with members that
// leave, the training itself, whole trainings, rounds of large models and simulated sites beside Flower, and the bytes of
// compressed updates.

import { averageWeights } from '@myelin/fixtures/learning/average-weights'
import {
  type Compression,
  compressChange,
  compressions,
  createNetwork,
  generateDigits,
  parameterCount,
  SeededRandom,
  train,
  type WeightUpdate,
  weightAverage,
} from '@myelin/learning'
import { backends, convolutionRate } from '../../features/learning/bench/model-speed.ts'
import { type Contender, type Contest, defineBench } from './harness.ts'
import { aggregationTurn } from './learning/aggregation.ts'
import { largeModels } from './learning/large-models.ts'
import { meanOfFiles } from './learning/mean-of-files.ts'
import { simulatedSites } from './learning/simulated-sites.ts'
import { Stopwatch } from './learning/stopwatch.ts'
import { wholeTraining } from './learning/whole-training.ts'
import { LineProgram } from './peers/line-program.ts'
import { hasModule } from './reach/programs.ts'

/** The network for MNIST that the FedAvg paper calls 2NN, and the size of its larger one. */
const shape = [784, 200, 200, 10]
const updateValues = 1_663_370
const updatesCount = 10
/** One mean is too short to measure. The program in Python makes as many. */
const meansAtOnce = 10
/** What the two FedAvg strategies of Flower call by default, and their tasks in program.py. */
const flowers = [
  ['Flower, aggregate_inplace', 'inplace'],
  ['Flower, aggregate_arrayrecords', 'records'],
] as const

export const bench = defineBench({
  name: 'learning',
  summary: 'Whole trainings, means of updates and secure aggregation, beside NumPy and Flower.',
  layer: 'single functions in one process, except for whole trainings and rounds',
  open: async ({ isQuick = false, note }) => {
    const open = new AsyncDisposableStack()
    const python = hasModule('numpy') ? open.use(startPython()) : undefined
    if (python === undefined) note?.('NumPy is not installed, so there is nothing beside us')
    const hasFlower = hasModule('flwr')
    if (!hasFlower) note?.('Flower (flwr) is not installed')
    const ask = (name: string, ...words: (string | number)[]): Contender[] =>
      python === undefined
        ? []
        : [{ name, sample: async () => [Number(await python.ask(...words))] }]
    const examples = isQuick ? 500 : 6_000
    const steps = (batch: number): Contest => ({
      title: `training, batches of ${batch}`,
      metrics: [{ metric: `training 2NN, batches of ${batch}`, unit: 'examples/s' }],
      contenders: [
        { name: 'myelin', sample: async () => [trainingRate(examples, batch)] },
        ...ask('numpy', 'train', examples, batch),
      ],
    })
    const flowerGoals = flowers.map(([peer]) => ({ peer, atLeast: 1 }))
    const flowerMeans = (hasFlower ? flowers : []).flatMap(([name, task]) =>
      ask(name, task, updateValues, updatesCount),
    )
    const contests: Contest[] = [
      ...(python === undefined ? [] : [wholeTraining(hasFlower, isQuick)]),
      ...(python === undefined ? [] : largeModels({ hasFlower, isQuick, note })),
      ...(python === undefined ? [] : simulatedSites({ hasFlower, isQuick, note })),
      {
        title: 'mean',
        metrics: [
          {
            metric: 'weighted mean of updates',
            unit: 'GB/s',
            goals: [{ atLeast: 1 }, { peer: 'numpy', atLeast: 1 }, ...flowerGoals],
          },
        ],
        contenders: [
          meanOfUpdates(averageWeights),
          ...ask('numpy', 'mean', updateValues, updatesCount),
          ...flowerMeans,
        ],
      },
      {
        title: 'mean of an own model',
        metrics: [
          { metric: 'mean of an own model, from bytes to bytes', unit: 'GB/s', goals: flowerGoals },
        ],
        contenders: [meanOfFiles(updateValues, updatesCount, meansAtOnce), ...flowerMeans],
      },
      {
        title: 'mean, one by one',
        metrics: [{ metric: 'weighted mean of updates that come one by one', unit: 'GB/s' }],
        contenders: [meanOfUpdates(averageOneByOne)],
      },
      steps(10),
      steps(50),
      await convolutions(isQuick),
      ...compressions.map(compressed),
      secureAggregation(isQuick ? 50 : 500, isQuick),
      ...(isQuick ? [] : [secureAggregation(1_000, isQuick)]),
    ]
    return { contests, [Symbol.asyncDispose]: () => open.disposeAsync() }
  },
})

/** NumPy gets one core, as we have. */
function startPython(): LineProgram {
  const one = { OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1', MKL_NUM_THREADS: '1' }
  return new LineProgram('python3', [`${import.meta.dirname}/learning/program.py`], one)
}

function meanOfUpdates(average: (updates: readonly WeightUpdate[]) => unknown): Contender {
  const random = new SeededRandom(1)
  const updates = Array.from({ length: updatesCount }, (_, at) => ({
    weights: Float32Array.from({ length: updateValues }, () => random.unit() - 0.5),
    examples: 100 + at,
  }))
  const sample = async () => {
    const time = new Stopwatch()
    for (let mean = 0; mean < meansAtOnce; mean += 1) time.run(() => average(updates))
    return [(4 * updateValues * updatesCount * meansAtOnce) / time.ms / 1e6]
  }
  return { name: 'myelin', sample }
}

/** As a coordinator does it, which keeps no update. */
function averageOneByOne(updates: readonly WeightUpdate[]): void {
  using average = weightAverage({ length: updateValues })
  for (const update of updates) average.add(update)
  average.finish()
}

const digits = new Map<number, ReturnType<typeof generateDigits>>()

function trainingRate(examples: number, batchSize: number): number {
  const data = digits.get(examples) ?? generateDigits({ seed: 1, count: examples })
  digits.set(examples, data)
  const network = createNetwork(shape, new SeededRandom(1))
  const options = { epochs: 1, batchSize, learningRate: 0.05, momentum: 0 }
  const time = new Stopwatch()
  time.run(() => train(network, data, { ...options, random: new SeededRandom(2) }))
  return (examples / time.ms) * 1_000
}

async function convolutions(isQuick: boolean): Promise<Contest> {
  const contenders = (await backends()).map((backend): Contender => {
    // The others are up to a hundred times slower.
    const batches = backend.name === 'vectors' && !isQuick ? 20 : 1
    const name = backend.name === 'vectors' ? 'myelin' : backend.name
    return { name, sample: async () => [convolutionRate(backend, batches)] }
  })
  return {
    title: 'training, convolutions',
    metrics: [{ metric: 'training convolutions, batches of 32', unit: 'examples/s' }],
    contenders,
  }
}

function compressed(name: Compression): Contest {
  const random = new SeededRandom(3)
  const change = Float32Array.from({ length: parameterCount(shape) }, () => 0.01 * random.normal())
  const sample = async () => {
    const time = new Stopwatch()
    const { length } = time.run(() => compressChange(name, change, shape))
    return [length, time.ms]
  }
  return {
    title: `compression ${name}`,
    metrics: [
      { metric: `${name} update of ${4 * change.length} bytes`, unit: 'bytes' },
      { metric: `${name} compression`, unit: 'ms' },
    ],
    contenders: [{ name: 'myelin', sample }],
  }
}

/** 30 % of the members leave after they have shared their secrets. */
function secureAggregation(members: number, isQuick: boolean): Contest {
  const values = isQuick ? 1_000 : 100_000
  const size = `${members.toLocaleString('en-US')} members`
  return {
    title: `secure aggregation, ${size}`,
    metrics: [
      { metric: `secure aggregation, ${size}: one member`, unit: 'ms', goals: [{ atMost: 250 }] },
      { metric: `secure aggregation, ${size}: server`, unit: 's', goals: [{ atMost: 20 }] },
    ],
    contenders: [{ name: 'myelin', sample: () => aggregationTurn({ members, values }) }],
    roundsMax: 1,
  }
}
