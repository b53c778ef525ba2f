// Options for the training, shared by `swarm` and `swarm coordinate`, and the plan that
// follows from them.

import { isError } from '@myelin/base'
import { type OptionSpecs, type OptionValues, usageError } from '@myelin/command'
import type { Compression } from '../../compression/compressions.ts'
import type { SwarmPlan } from '../../digits/plan.ts'
import type { models } from '../../models/named-models.ts'
import { type RobustRule, robustRules } from '../../robust/rules.ts'
import { type Strategy, strategies } from '../../sessions/server-optimiser.ts'
import { choiceOf, privacyOptions, refuseConflicts, withBudget } from './privacy-options.ts'

const averages = ['mean', ...robustRules] as const

const strategyNames: ('fedprox' | Strategy)[] = ['fedavg', 'fedprox', ...strategies.slice(1)]
const compressionNames = [
  '8-bit',
  '4-bit',
  'sign',
  'top-k',
  'power-sgd',
] as const satisfies readonly Compression[]
const modelNames = ['dense', 'convolution'] as const satisfies readonly (
  | 'dense'
  | keyof typeof models
)[]
/** The force of fedprox. */
const proximal = 0.01
/** The hidden layer is small, since both servers check each bit of an update. */
const twoServers = { hasSecondServer: true, shape: [784, 32, 10] } as const

export const trainingOptions = {
  agents: {
    kind: 'text',
    short: 'n',
    value: 'N',
    describes:
      'Number of workers. Each has a process and a part of the data (default 5, or 3 for a table).',
  },
  rounds: {
    kind: 'text',
    value: 'N',
    describes: 'Rounds of averaging (default 10, or 6 for MNIST).',
  },
  epochs: {
    kind: 'text',
    value: 'N',
    describes: 'How often a worker goes through its part of the data in each round.',
  },
  examples: {
    kind: 'text',
    value: 'N',
    describes: 'Training examples for all workers together (default 8000, or all of --data).',
  },
  seed: {
    kind: 'text',
    value: 'N',
    describes: 'Seed for the generated digits and the initial weights.',
  },
  data: {
    kind: 'text',
    value: 'PATH',
    describes: 'A table for --target, or a folder of MNIST IDX files, instead of generated digits.',
  },
  model: {
    kind: 'text',
    value: 'MODEL',
    describes:
      'Network to train: dense (default), convolution, or its layers, such as "dense:64 relu dense:10".',
  },
  save: {
    kind: 'text',
    value: 'FILE',
    describes:
      'File for the trained network: FILE.onnx for ONNX, else safetensors, which PyTorch loads.',
  },
  private: {
    kind: 'flag',
    describes:
      'Secure aggregation: show the coordinator only the sum of all updates. Needs three workers or more.',
  },
  'two-servers': {
    kind: 'flag',
    describes:
      'Let each worker split its update between the coordinator and a second server, of which neither can read it.',
  },
  average: {
    kind: 'text',
    value: 'RULE',
    values: averages,
    describes: `How to combine updates: mean (default), or ${averages.slice(1).join(', ')}, which withstand some wrong ones.`,
  },
  strategy: {
    kind: 'text',
    value: 'NAME',
    values: strategyNames,
    describes: `How workers train together: ${strategyNames.join(', ')} (default fedavg).`,
  },
  compress: {
    kind: 'text',
    value: 'NAME',
    values: compressionNames,
    describes: `Let workers compress their updates: ${compressionNames.join(', ')}.`,
  },
  ...privacyOptions,
} as const satisfies OptionSpecs

export type TrainingOptionValues = OptionValues<typeof trainingOptions>

const agentsMax = 256
const examplesMax = 262_144
const seedMax = 2 ** 31

/**
 * `filesCount` is the number of examples in the files of `--data`, and `losses` that of the workers that
 * will be killed.
 */
export async function planOf(
  options: TrainingOptionValues,
  filesCount?: number,
  losses = 0,
): Promise<SwarmPlan> {
  const { defaultPlan, mnistPlan } = await import('../../index.ts')
  const base =
    options.data === undefined
      ? defaultPlan
      : { ...mnistPlan, examples: filesCount ?? mnistPlan.examples }
  const workers = wholeNumber('agents', options.agents, 1, agentsMax) ?? base.workers
  const seed = wholeNumber('seed', options.seed, 0, seedMax)
  const plan = {
    ...base,
    workers,
    rounds: wholeNumber('rounds', options.rounds, 1, 1000) ?? base.rounds,
    epochs: wholeNumber('epochs', options.epochs, 1, 100) ?? base.epochs,
    examples:
      wholeNumber('examples', options.examples, workers, filesCount ?? examplesMax) ??
      base.examples,
    ...(options.private && { isPrivate: true as const }),
    ...ruleOf(options.average),
    ...(options.compress !== undefined && {
      compression: choiceOf('compress', options.compress, compressionNames),
    }),
    ...(options['two-servers'] && twoServers),
    ...(await networkOf(options)),
    ...strategyOf(options),
  }
  const budgeted = await withBudget(plan, options)
  refuseConflicts('digits', budgeted, { spare: losses })
  // Three separate random streams for training digits, test digits and weights.
  return seed === undefined
    ? budgeted
    : { ...budgeted, dataSeed: 3 * seed + 1, testSeed: 3 * seed + 2, seed: 3 * seed + 3 }
}

export function ruleOf(text = 'mean'): { readonly rule?: RobustRule } {
  const rule = choiceOf('average', text, averages)
  return rule === 'mean' ? {} : { rule }
}

/** What each strategy changes about the plan. Gradients that are corrected need no momentum. */
const strategyChanges: Readonly<Record<(typeof strategyNames)[number], Partial<SwarmPlan>>> = {
  fedavg: {},
  fedprox: { proximal },
  fedavgm: { strategy: 'fedavgm' },
  fedadagrad: { strategy: 'fedadagrad' },
  fedadam: { strategy: 'fedadam' },
  fedyogi: { strategy: 'fedyogi' },
  scaffold: { strategy: 'scaffold', momentum: 0, learningRate: 0.3 },
  fedbuff: { strategy: 'fedbuff' },
  diloco: { strategy: 'diloco', optimiser: 'adamw', learningRate: 0.001, learningRateDecay: 1 },
}

export function strategyNameOf(text = 'fedavg'): (typeof strategyNames)[number] {
  return choiceOf('strategy', text, strategyNames)
}

function strategyOf(options: TrainingOptionValues): Partial<SwarmPlan> {
  const name = strategyNameOf(options.strategy)
  if (name === 'diloco' && options.epsilon)
    throw usageError('--strategy diloco cannot be combined with --epsilon; leave one of them out')
  return strategyChanges[name]
}

/** Deeper networks need smaller steps than the default one. */
const modelLearningRate = 0.05

async function networkOf({
  model = 'dense',
  epsilon,
}: TrainingOptionValues): Promise<Partial<Pick<SwarmPlan, 'model' | 'shape' | 'learningRate'>>> {
  if (model === 'dense') return {}
  if (epsilon !== undefined)
    throw usageError('--epsilon chooses its own network; leave out --model or --epsilon')
  const { digitClasses, digitPixels, models, parameterCount } = await import('../../index.ts')
  const name = modelNames.find((candidate) => candidate === model)
  const layers = name === undefined || name === 'dense' ? model : models[name]
  const shape = [digitPixels, digitClasses]
  try {
    parameterCount(shape, layers)
  } catch (error) {
    const reason = isError(error) ? error.message : ''
    throw usageError(
      `${reason}; use ${modelNames.join(', ')}, or layers as docs/guides/models-and-strategies.md lists them`,
    )
  }
  return { model: layers, shape, learningRate: modelLearningRate }
}

/** The options as command-line words, for a child process. */
export function trainingWords(options: TrainingOptionValues): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    if (!(name in trainingOptions) || value === undefined || value === false) return []
    return typeof value === 'string' ? [`--${name}`, value] : [`--${name}`]
  })
}

export function wholeNumber(
  name: string,
  text: string | undefined,
  min: number,
  max: number,
): number | undefined {
  if (text === undefined) return undefined
  const value = /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN
  if (value >= min && value <= max) return value
  throw usageError(
    `--${name} ${JSON.stringify(text.slice(0, 40))} is not a whole number from ${min} to ${max}`,
  )
}
