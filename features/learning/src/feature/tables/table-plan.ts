// The options of a training on tables, and the plan that follows from them.

import { statSync } from 'node:fs'
import { type OptionSpecs, type OptionValues, usageError } from '@myelin/command'
import { cleanText, columnName, type TableOptionValues, tableOptions } from '@myelin/tables'
import { weightsFor } from '../../tables/class-weights.ts'
import { keyOf } from '../../tables/schema.ts'
import type { TablePlan } from '../../tables/training/fit-plan.ts'
import { positiveNumber, refuseConflicts } from '../swarm/privacy-options.ts'
import { ruleOf, type TrainingOptionValues, wholeNumber } from '../swarm/training-options.ts'
import { decisionOf, decisionOptions } from './decision-options.ts'

const tasks = ['classes', 'regression'] as const
const activations = ['relu', 'square', 'none'] as const

export const tableTrainingOptions = {
  target: { kind: 'text', value: 'COLUMN', describes: 'Train on tables, to predict this column.' },
  task: {
    kind: 'text',
    value: 'KIND',
    values: tasks,
    describes:
      'classes or regression (default: classes for text, and for up to 20 different whole numbers).',
  },
  classes: {
    kind: 'text',
    value: 'LIST',
    describes: 'The classes, with commas between them, if a budget is too small to find them.',
  },
  ignore: {
    kind: 'text',
    value: 'COLUMN',
    repeats: true,
    describes: 'A column not to learn from, such as an id.',
  },
  categorical: {
    kind: 'text',
    value: 'COLUMN',
    repeats: true,
    describes: 'A column of categories that look like numbers, such as postal codes.',
  },
  numeric: {
    kind: 'text',
    value: 'COLUMN',
    repeats: true,
    describes: 'A column of numbers, even if it looks like an id. Its texts count as empty cells.',
  },
  ...decisionOptions,
  activation: {
    kind: 'text',
    value: 'NAME',
    values: activations,
    describes:
      'What follows the hidden layer: relu (default), square for encrypted inference, or none for a linear model.',
  },
  ...tableOptions,
} as const satisfies OptionSpecs

export type TableTrainingValues = Partial<OptionValues<typeof tableTrainingOptions>>

type Values = TableTrainingValues & Partial<TrainingOptionValues>

/** Tables choose their own model and steps. */
const foreign = [
  'epochs',
  'examples',
  'model',
  'two-servers',
  'strategy',
  'compress',
  'noise',
  'noise-by',
  'clip',
] as const satisfies readonly (keyof Values)[]

/** Whether `--data` names a table, and not a folder of digits. */
export function isTablePath(path: string | undefined): path is string {
  return path !== undefined && statSync(path, { throwIfNoEntry: false })?.isDirectory() === false
}

/** Throws if options of tables are given without a target. */
export function isOnTables(given: Values): boolean {
  if (given.target !== undefined) return true
  const names = Object.keys(tableTrainingOptions) as (keyof TableTrainingValues)[]
  if (!isTablePath(given.data) && !names.some((name) => given[name]?.length)) return false
  throw usageError('name the column to predict with --target COLUMN')
}

export function tablePlanOf(given: Values): TablePlan {
  const other = foreign.find((name) => given[name])
  if (other !== undefined) throw usageError(`--${other} does not work with tables; leave it out`)
  const task = tasks.find((name) => name === given.task)
  if (given.task !== task) throw usageError('--task is classes or regression')
  const activation = activations.find((name) => name === given.activation)
  if (given.activation !== activation) throw usageError('--activation is relu, square or none')
  const target = columnName(given.target ?? '')
  const [ignore = [], categorical = [], numeric = []] = [
    given.ignore,
    given.categorical,
    given.numeric,
  ].map((names) => names?.map(columnName))
  if (numeric.some((name) => categorical.includes(name)))
    throw usageError('a column cannot be both --numeric and --categorical')
  const decision = decisionOf(given)
  if (target === '' || ignore.includes(target))
    throw usageError('--target must name a column, and one that is not ignored')
  const classes = given.classes?.split(',').map(cleanText)
  if (
    classes !== undefined &&
    (classes.includes('') || new Set(classes.map(keyOf)).size < Math.max(2, classes.length))
  )
    throw usageError('--classes takes two or more different names, with commas between them')
  if (classes !== undefined && task === 'regression')
    throw usageError('a regression has no --classes')
  // Found after the survey, these mistakes would have cost most of a budget.
  if (decision && classes) weightsFor({ kind: 'classes', name: target, classes }, decision)
  if (decision && task === 'regression')
    throw usageError('a regression has no --class-weight or --threshold')
  const sites = wholeNumber('agents', given.agents, 1, 256) ?? 3
  const defences = { isPrivate: given.private === true, ...ruleOf(given.average) }
  refuseConflicts('tables', { ...defences, workers: sites })
  return {
    target,
    task,
    classes,
    ignore,
    sites,
    ...(activation && { activation }),
    categorical,
    ...(numeric.length > 0 && { numeric }),
    ...(decision && { decision }),
    rounds: wholeNumber('rounds', given.rounds, 1, 1000) ?? 10,
    seed: wholeNumber('seed', given.seed, 0, 2 ** 31) ?? 1,
    ...defences,
    epsilon: positiveNumber('epsilon', given.epsilon),
  }
}

/** How to read the table, as words for a process that joins. */
export function readingWords(given: TableOptionValues): string[] {
  const names = Object.keys(tableOptions) as (keyof TableOptionValues)[]
  return names.flatMap((name) => [given[name] ?? []].flat().map((value) => `--${name}=${value}`))
}
