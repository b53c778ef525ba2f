// The options of `myelin learn start` that only a model of your own has.

import { type OptionSpecs, usageError } from '@myelin/command'
import { deltaMin } from '../../limits.ts'
import type { ModelPlan } from '../../own-model/model-events.ts'
import { choiceOf } from '../swarm/privacy-options.ts'
import { wholeNumber } from '../swarm/training-options.ts'

export const modelOptions = {
  'max-rows': {
    kind: 'text',
    value: 'N',
    describes: 'For your own model: refuse an update that claims more rows.',
  },
  'max-weight': {
    kind: 'text',
    value: 'X',
    describes: 'For your own model: refuse an update that has a larger weight.',
  },
  frozen: {
    kind: 'text',
    value: 'NAME',
    repeats: true,
    describes:
      'For your own model: a tensor that stays as it is, and gets no noise. A * stands for any text.',
  },
  'per-round': {
    kind: 'text',
    value: 'N',
    describes: 'For your own model: how many of the workers train in each round (default all).',
  },
  'server-rate': {
    kind: 'text',
    value: 'X',
    describes:
      'For your own model: the learning rate of the coordinator (default 1, or that of the strategy).',
  },
  'sum-bits': {
    kind: 'text',
    value: 'N',
    values: ['32', '64'],
    describes:
      'For your own model with --private: 32 halves a masked update, and bounds the change of a weight in a round (default 64).',
  },
  aggregate: {
    kind: 'flag',
    describes:
      'For your own model: in place of the mean, print a line with the event aggregation-wanted, and read the next weights from the file that it names when a line of JSON comes.',
  },
  per: {
    kind: 'text',
    value: 'UNIT',
    values: ['site', 'example'],
    describes:
      'For your own model: what --epsilon hides, all data of a site (default) or each example. The sites then train with Opacus.',
  },
  'sample-rate': {
    kind: 'text',
    value: 'Q',
    describes: 'With --per example: the chance of an example to be in a batch (default 0.02).',
  },
  delta: {
    kind: 'text',
    value: 'D',
    describes: 'For your own model: the δ of --epsilon (default 1e-5).',
  },
  'max-noise': {
    kind: 'text',
    value: 'X',
    describes:
      'For your own model: refuse a plan whose noise is over X times the size of the first weights (default 1).',
  },
} as const satisfies OptionSpecs

type Specs = typeof modelOptions
type NumberName = Exclude<keyof Specs, 'frozen' | 'aggregate' | 'per'>

export type ModelOptionValues = { readonly [Name in NumberName | 'per']?: string | undefined } & {
  readonly frozen?: readonly string[]
  readonly aggregate?: boolean
}

export function controlsOf(given: ModelOptionValues): Partial<ModelPlan> {
  const examplesMax = aboveZero('max-rows', given['max-rows'])
  const weightMax = aboveZero('max-weight', given['max-weight'])
  const serverRate = aboveZero('server-rate', given['server-rate'])
  const sample = wholeNumber('per-round', given['per-round'], 1, 256)
  return {
    ...(examplesMax && { examplesMax }),
    ...(weightMax && { weightMax }),
    ...(serverRate && { serverRate }),
    ...(sample && { sample }),
    ...(choiceOf('sum-bits', given['sum-bits'] ?? '64', ['32', '64']) === '32' && { sumBits: 32 }),
  }
}

/** Other trainings would ignore them. */
export function refuseModelOptions(given: ModelOptionValues): void {
  const name = Object.keys(modelOptions).find((one) => given[one as keyof Specs] !== undefined)
  if (name !== undefined) throw usageError(`--${name} needs --model with a .safetensors file`)
}

/** The names that the values of `--frozen` stand for. */
export function frozenNames(patterns: readonly string[], names: readonly string[]): string[] {
  return patterns.flatMap((pattern) => {
    const literal = pattern.replace(/[^\w*]/g, (sign) => (sign < '\x7f' ? `\\${sign}` : sign))
    const form = new RegExp(`^${literal.replaceAll('*', '.*')}$`, 's')
    const found = names.filter((name) => form.test(name))
    if (found.length > 0) return found
    const example = JSON.stringify(names[0]?.slice(0, 80))
    throw usageError(
      `--frozen ${JSON.stringify(pattern)} names no tensor; one is called ${example}`,
    )
  })
}

export function aboveZero(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (Number(text) > 0) return Number(text)
  throw usageError(`--${name} ${JSON.stringify(text.slice(0, 40))} is not a number above 0`)
}

export function deltaOf(text: string | undefined): number | undefined {
  const delta = aboveZero('delta', text)
  if (delta === undefined || (delta >= deltaMin && delta < 1)) return delta
  throw usageError(`--delta must be at least ${deltaMin}, and below 1`)
}
