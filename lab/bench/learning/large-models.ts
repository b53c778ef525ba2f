// What one round costs with a model of real size, beside Flower: processor time, memory and traffic. The programs are
// in `large/`. Each training has namespaces of its own, in which every process and every byte can be counted.

import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { BenchOptions, Contender, Contest, Goal } from '../harness.ts'
import { hasModule } from '../reach/programs.ts'
import { hasNamespaces, namespaces, trainingEnvironment } from './training-environment.ts'

const trainingMsMax = 1_200_000
const plainFlower = 'Flower, deprecated start_server'
const privateFlower = 'Flower, SecAgg+ in the simulation runtime'
/** The models of `large/job.py`, and their weights in millions. */
const millions = { matrix: 1, resnet18: 11.7, distilgpt2: 82, 'gpt2-medium': 355 } as const
/** The coordinator of a plain mean may have four models and 200 MB. */
const peakGoal: Goal = { atMost: Math.floor(4 * 4 * millions.resnet18 + 200) }

interface Costs<Value> {
  readonly seconds?: Value
  readonly coordinatorMb?: Value
  readonly workerMb?: Value
  readonly models?: Value
}

interface Round {
  readonly model: keyof typeof millions
  readonly workers: number
  readonly isPrivate?: boolean
  /** Whether Myelin sums numbers of 32 bits, as Flower does. */
  readonly isNarrow?: boolean
  /** Flower needs more memory for this round than a small machine has. */
  readonly isAlone?: boolean
  readonly goals?: Costs<Goal>
}

const metrics = [
  ['seconds', 'processor time', 's'],
  ['coordinatorMb', 'peak memory of the coordinator', 'MB'],
  ['workerMb', 'peak memory of a worker', 'MB'],
  ['models', 'traffic for each worker', 'models'],
] as const

const rounds: readonly Round[] = [
  { model: 'matrix', workers: 3 },
  { model: 'matrix', workers: 3, isPrivate: true },
  {
    model: 'resnet18',
    workers: 3,
    goals: {
      seconds: { peer: plainFlower, atMost: 0.33 },
      coordinatorMb: peakGoal,
      models: { atMost: 2.1 },
    },
  },
  {
    model: 'resnet18',
    workers: 3,
    isPrivate: true,
    goals: { seconds: { peer: privateFlower, atMost: 0.5 } },
  },
  {
    model: 'resnet18',
    workers: 3,
    isPrivate: true,
    isNarrow: true,
    goals: { seconds: { peer: privateFlower, atMost: 1 } },
  },
  { model: 'resnet18', workers: 12, goals: { coordinatorMb: peakGoal } },
  { model: 'distilgpt2', workers: 1, isAlone: true },
]

export function largeModels({
  hasFlower,
  isQuick,
  note,
}: BenchOptions & { readonly hasFlower: boolean }): Contest[] {
  if (!hasNamespaces()) {
    note?.('rounds of large models are left out, since they need "unshare" and "ip" of Linux')
    return []
  }
  if (isQuick) return rounds.slice(0, 1).map((round) => contestOf(round, false))
  const hasRay = hasFlower && hasModule('ray')
  if (hasFlower && !hasRay) note?.('SecAgg+ of Flower needs "pip install flwr[simulation]"')
  const hasPeer = ({ isAlone, isPrivate }: Round) => !isAlone && (isPrivate ? hasRay : hasFlower)
  return [...rounds.map((round) => contestOf(round, hasPeer(round))), largestRound(note)]
}

function contestOf(round: Round, hasPeer: boolean): Contest {
  const { isPrivate = false, goals = {} } = round
  const title = titleOf(round)
  const contender = (name: string, program: string): Contender => ({
    name,
    sample: () => costsOf(isPrivate ? `${program}-private` : program, round),
  })
  return {
    title,
    metrics: metrics.map(([key, metric, unit]) => ({
      metric: `${title}: ${metric}`,
      unit,
      goals: goals[key] === undefined ? [] : [goals[key]],
    })),
    contenders: [
      contender('myelin', round.isNarrow ? 'myelin-32' : 'myelin'),
      ...(hasPeer ? [contender(isPrivate ? privateFlower : plainFlower, 'flower')] : []),
    ],
    roundsMax: round.workers === 3 ? 5 : 3,
    isCold: true,
  }
}

/** Its goal is that it ends with the right weights, so a failure is a result. */
function largestRound(note: BenchOptions['note']): Contest {
  const round: Round = { model: 'gpt2-medium', workers: 2 }
  const { title, metrics: costs } = contestOf(round, false)
  const sample = async () => {
    try {
      return [1, ...(await costsOf('myelin', round))]
    } catch (error) {
      note?.(`the ${title} has failed: ${String(error).slice(-1_000)}`)
      return [0]
    }
  }
  return {
    title,
    metrics: [{ metric: `${title}: finished`, unit: 'runs', goals: [{ atLeast: 1 }] }, ...costs],
    contenders: [{ name: 'myelin', sample }],
    roundsMax: 1,
    isCold: true,
  }
}

function titleOf({ model, workers, isPrivate, isNarrow }: Round): string {
  const who = workers === 1 ? '1 worker' : `${workers} workers`
  return `${isPrivate ? 'private' : 'plain'} round of ${millions[model]} M weights${isNarrow ? ' in 32 bits' : ''}, ${who}`
}

/** NaN stands for a cost that a contender does not have apart from the others. */
async function costsOf(program: string, { model, workers }: Round): Promise<number[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-'))
  const words = [...namespaces, 'python3', join(import.meta.dirname, 'large/main.py'), program]
  const { stdout } = await promisify(execFile)('unshare', words, {
    timeout: trainingMsMax,
    killSignal: 'SIGKILL',
    maxBuffer: 1 << 26,
    env: {
      ...(await trainingEnvironment(folder.path)),
      TMPDIR: folder.path,
      // Agents on different machines share no memory.
      MYELIN_SESSION__SHARED_MEMORY: 'false',
      BENCH_MODEL: model,
      BENCH_WORKERS: `${workers}`,
      BENCH_ROUNDS: millions[model] > 100 ? '2' : '4',
      BENCH_FOLDER: folder.path,
    },
  })
  const costs: Costs<number> = JSON.parse(stdout)
  return metrics.map(([key]) => costs[key] ?? Number.NaN)
}
