// The options of a training that lasts: those of `myelin swarm`, and what belongs to a model of your own.

import { type OptionSpecs, usageError } from '@myelin/command'
import type { ModelPlan } from '../../own-model/model-events.ts'
import { choiceOf } from '../swarm/privacy-options.ts'
import {
  ruleOf,
  strategyNameOf,
  type TrainingOptionValues,
  trainingOptions,
  wholeNumber,
} from '../swarm/training-options.ts'
import { tableTrainingOptions } from '../tables/table-plan.ts'
import { controlsOf, modelOptions } from './model-options.ts'

const { save: _save, 'two-servers': _twoServers, agents: _agents, ...shared } = trainingOptions

export const learnOptions = {
  ...tableTrainingOptions,
  agents: {
    kind: 'text',
    short: 'n',
    value: 'N',
    describes: 'Number of workers that the training waits for (default 3).',
  },
  ...shared,
  model: {
    kind: 'text',
    value: 'NAME',
    describes:
      'Network to train, or a file with the first weights of your own (NAME.safetensors), which programs in Python train on their own data.',
  },
  ...modelOptions,
} as const satisfies OptionSpecs

type LearnSpecs = typeof learnOptions
export type LearnOptionValues = {
  readonly [Name in keyof LearnSpecs]?: LearnSpecs[Name]['kind'] extends 'flag'
    ? boolean
    : LearnSpecs[Name] extends { readonly repeats: true }
      ? readonly string[]
      : string | undefined
}

export const agentsByDefault = '3'

/** Only what was given, so that it can be stored and compared. */
export function givenOptions(options: LearnOptionValues): LearnOptionValues {
  const given = Object.entries(options).filter(
    ([name, value]) =>
      name in learnOptions &&
      value !== undefined &&
      value !== false &&
      !(Array.isArray(value) && value.length === 0),
  )
  return Object.fromEntries(given)
}

/** The options as `myelin swarm` has them. */
export function trainingValues(given: LearnOptionValues, save: string): TrainingOptionValues {
  const names = Object.keys(trainingOptions) as (keyof TrainingOptionValues)[]
  const none = names.map((name) => [
    name,
    trainingOptions[name].kind === 'flag' ? false : undefined,
  ])
  const all = { ...Object.fromEntries(none), agents: agentsByDefault, ...given, save }
  return all as unknown as TrainingOptionValues
}

/** Options that the workers of your own model cannot follow, because the coordinator does not know the model. */
const foreign = ['data', 'examples'] as const satisfies readonly (keyof LearnOptionValues)[]

/** Whether `--model` names a file with weights, and not one of our networks. */
export function isOwnModel(model: string | undefined): model is string {
  return model?.endsWith('.safetensors') ?? false
}

export function modelPlanOf(given: LearnOptionValues): ModelPlan {
  const other = foreign.find((name) => given[name])
  if (other !== undefined) {
    const mend = 'leave it out, and let your program do that'
    throw usageError(`--${other} does not work with your own model; ${mend}`)
  }
  const epochs = wholeNumber('epochs', given.epochs, 1, 100)
  const seed = wholeNumber('seed', given.seed, 0, 2 ** 31)
  const strategy = strategyNameOf(given.strategy)
  const isForWorkers = strategy === 'fedprox' || strategy === 'scaffold' || strategy === 'fedbuff'
  if (isForWorkers)
    throw usageError(`--strategy ${strategy} does not work with your own model; leave it out`)
  const compression = compressionOf(given)
  const rival = (['average', 'compress'] as const).find((name) => given[name] !== undefined)
  if (given.aggregate === true && rival !== undefined)
    throw usageError(`--aggregate does not work with --${rival}; leave one of them out`)
  return {
    ...(compression && { compression }),
    workers: wholeNumber('agents', given.agents ?? agentsByDefault, 1, 256) ?? 1,
    rounds: wholeNumber('rounds', given.rounds, 1, 1000) ?? 10,
    parameters: { ...(epochs !== undefined && { epochs }), ...(seed !== undefined && { seed }) },
    ...ruleOf(given.average),
    ...controlsOf(given),
    ...(strategy !== 'fedavg' && { strategy }),
  }
}

function compressionOf(given: LearnOptionValues): ModelPlan['compression'] {
  if (given.compress === undefined) return undefined
  const hiding = given.private ? '--private' : given.epsilon && '--epsilon'
  if (hiding) throw usageError(`--compress does not work with ${hiding}; leave one of them out`)
  return choiceOf('compress', given.compress, ['8-bit', '4-bit', 'sign'] as const)
}
