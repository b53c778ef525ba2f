// The first round of a training on tables: finds the type, the scaling and the categories of each column
// from sums over all sites.

import { LearningError } from '../../errors.ts'
import { shown } from '../files/refusal.ts'
import { type InputColumn, keyOf, type TableSchema, type TargetColumn } from '../schema.ts'
import { readUnion, unionLength } from './label-union.ts'
import {
  categoriesMax,
  classesMax,
  numberedClassesMax,
  type Setup,
  type Sum,
  vectorLengthMax,
} from './questions.ts'
import { byCount, countsLength, labelBytesSteps, labelSizesLength } from './site-survey.ts'

/** What a user has said about the target. */
export interface TargetWishes {
  readonly task?: 'classes' | 'regression' | undefined
  readonly classes?: readonly string[] | undefined
}

export interface Survey {
  readonly schema: TableSchema
  /** The rows of all sites. With a budget, it is an estimate. */
  readonly rows: number
  readonly notes: readonly string[]
}

export type Labels = ReadonlyMap<string, number>

/** Categories that cover less of a column are those of names or free text. */
const coveredShareMin = 0.2

export async function surveyExactly(sum: Sum, setup: Setup, wishes: TargetWishes): Promise<Survey> {
  const { columns, categorical } = setup
  const { length } = columns
  const counts = await sum({ kind: 'counts', numbers: new Float64Array() }, countsLength * length)
  const found = columns.map((name, at) => {
    const [empty = 0, numbers = 0, total = 0, texts = 0, many = 0] = counts.subarray(
      countsLength * at,
    )
    const isText = texts > 0 || categorical.includes(name)
    return { name, empty, numbers, mean: total / Math.max(1, numbers), isText, isMany: many > 0 }
  })
  const means = Float64Array.from(found, ({ mean }) => mean)
  const squares = await sum({ kind: 'squares', numbers: means }, length)
  const scaleOf = (at: number) => {
    const scale = Math.sqrt(squares[at]! / Math.max(1, found[at]!.numbers))
    return scale > 1e-12 * Math.abs(means[at]!) ? scale : 0
  }
  const last = found.at(-1)!
  if (last.isText && wishes.task === 'regression') throw textTarget(last.name)
  const mayBeClasses = last.isText || (!last.isMany && wishes.task === undefined)
  const asked = found.flatMap(({ isText }, at) =>
    (at === length - 1 ? mayBeClasses : isText) ? [at] : [],
  )
  const labels = await gatherLabels(sum, asked)
  const classes = labels.get(length - 1)
  const rows = last.isText ? totalOf(classes!) : last.numbers
  const isFew = (classes?.size ?? Infinity) <= Math.min(numberedClassesMax, Math.max(2, rows / 4))
  const target: TargetColumn =
    last.isText || isFew
      ? classesColumn(last.name, wishes.classes ?? classesIn(last.name, classes!))
      : { kind: 'number', name: last.name, mean: last.mean, scale: scaleOf(length - 1) }
  if (target.kind === 'number' && target.scale === 0)
    throw unusable(`all rows have the same value for ${shown(last.name)}`)
  const inputs = found.slice(0, -1).map(({ name, isText, empty, numbers, mean }, at) => {
    if (isText) return categoryColumn(name, labels.get(at)!, rows)
    const scale = scaleOf(at)
    if (scale === 0 && (empty === 0 || numbers === 0)) return 'all rows have the same value'
    return { kind: 'number', name, mean, scale: scale || 1, hasGaps: empty > 0 } as const
  })
  return surveyOf(columns, inputs, target, rows)
}

/** A text in place of a column says why it is left out. */
export function surveyOf(
  columns: readonly string[],
  found: readonly (InputColumn | string)[],
  target: TargetColumn,
  rows: number,
): Survey {
  const inputs = found.filter((column) => typeof column !== 'string')
  const notes = found.flatMap((why, at) =>
    typeof why === 'string' ? [`the column ${shown(columns[at]!)} is left out: ${why}`] : [],
  )
  for (const column of inputs) {
    const twins = column.kind === 'category' ? twinsIn(column.categories) : undefined
    if (twins !== undefined)
      notes.push(`in ${shown(column.name)}, ${twins} count as different categories`)
  }
  if (inputs.length === 0)
    throw unusable(['no column is left to learn from', ...notes.slice(0, 3)].join('; '))
  return { schema: { inputs, target }, rows, notes }
}

/** Each site chooses its labels anew, which costs `noise` if there is a budget. */
export async function gatherLabels(
  sum: Sum,
  columns: readonly number[],
  noise = 0,
): Promise<ReadonlyMap<number, Labels>> {
  const all = new Map<number, Labels>()
  if (columns.length === 0) return all
  const question = { kind: 'label-sizes', numbers: Float64Array.from(columns), noise } as const
  const sizes = await sum(question, labelSizesLength * columns.length)
  for (const [at, column] of columns.entries()) {
    const [entries = 0, ...longer] = sizes.subarray(
      labelSizesLength * at,
      labelSizesLength * (at + 1),
    )
    const bytes = labelBytesSteps[longer.filter((sites) => sites > 0).length]!
    for (let salt = 0; !all.has(column); salt += 1) {
      const size = { cells: (1 + salt) * (Math.ceil(Math.max(0, entries) / 2) + 8), bytes, salt }
      const length = unionLength(size)
      if (salt > 3 || length > vectorLengthMax)
        throw unusable(
          'the categories of the sites do not add up; they are too many, or a site is faulty',
        )
      const numbers = Float64Array.of(column, size.cells, bytes, salt)
      const labels = readUnion(await sum({ kind: 'labels', numbers }, length), size)
      if (labels !== undefined) all.set(column, labels)
    }
  }
  return all
}

export function categoryColumn(name: string, labels: Labels, rows: number): InputColumn | string {
  const categories = spellingsOf(labels, categoriesMax)
  const covered = totalOf(labels)
  if (covered < coveredShareMin * rows) return 'it holds dates, or too few of its values are common'
  if (categories.length === 1 && covered >= rows) return 'all rows have the same value'
  return { kind: 'category', name, categories }
}

export function classesColumn(name: string, classes: readonly string[]): TargetColumn {
  if (classes.length >= 2 && classes.length <= classesMax) return { kind: 'classes', name, classes }
  throw unusable(`${shown(name)} must have 2 to ${classesMax} classes, and has ${classes.length}`)
}

export function classesIn(name: string, labels: Labels): string[] {
  const classes = spellingsOf(labels, Infinity)
  const twins = twinsIn(classes)
  if (twins === undefined) return classes
  throw unusable(`${shown(name)} has both ${twins}; spell them alike, or name all with --classes`)
}

/** Two labels that may mean the same. */
function twinsIn(labels: readonly string[]): string | undefined {
  const senseOf = (label: string) =>
    label
      .toLowerCase()
      .replace(/^true$/, '1')
      .replace(/^false$/, '0')
  const twins = [...Map.groupBy(labels, senseOf).values()].find(({ length }) => length > 1)
  return twins?.slice(0, 2).map(shown).join(' and ')
}

/** The most common labels, each in its most common spelling, and sorted. */
export function spellingsOf(labels: Labels, max: number): string[] {
  const byKey = Map.groupBy([...labels].sort(byCount), ([label]) => keyOf(label))
  const spellings = Array.from(byKey.values(), ([first]) => first![0]).slice(0, max)
  const areNumbers = spellings.every((label) => `${Number(label)}` === label)
  return areNumbers ? spellings.sort((a, b) => Number(a) - Number(b)) : spellings.sort()
}

export function totalOf(labels: Labels): number {
  return labels.values().reduce((total, count) => total + count, 0)
}

export function textTarget(name: string): LearningError {
  return unusable(`${shown(name)} holds text, so it cannot be a regression`)
}

export function unusable(message: string): LearningError {
  return new LearningError('LEARNING_DATASET_INVALID', message)
}
