// What the first round of a training on tables finds, with or without a budget.

import { type ReadingRules, shown, unusable } from '@myelin/tables'
import { type Decision, weightsFor } from '../class-weights.ts'
import type { Setup, Sum } from '../questions.ts'
import {
  type CycleColumn,
  type InputColumn,
  keyOf,
  type NumberColumn,
  scaledEdges,
  type TableSchema,
  type TargetColumn,
  wordOf,
} from '../schema.ts'
import type { Activation } from '../table-model.ts'
import type { ColumnKind } from './column-kinds.ts'
import { type Labels, totalOf, twinsIn } from './labels.ts'
import { doubtKinds } from './site-survey.ts'

/** What a user has said about the columns. */
export interface Wishes {
  readonly task?: 'classes' | 'regression' | undefined
  readonly classes?: readonly string[] | undefined
  /** Columns of numbers, whatever they look like. */
  readonly numeric?: readonly string[] | undefined
  readonly decision?: Decision | undefined
  readonly activation?: Activation | 'none' | undefined
}

export interface Survey {
  readonly schema: TableSchema
  /** The rows of all sites. With a budget, it is an estimate. */
  readonly rows: number
  readonly notes: readonly string[]
}

interface Findings extends Omit<Survey, 'schema'> {
  /** The inputs of each column, or why it is left out. */
  readonly found: readonly (readonly InputColumn[] | string)[]
  readonly target: TargetColumn
  /** The rows of each class. */
  readonly counts: Labels | undefined
  /** The texts of each column of categories. */
  readonly labels: ReadonlyMap<number, Labels>
  readonly rules: ReadingRules
}

export const rowNumberReason = 'it looks like an id or a row number; --numeric keeps it'

export function surveyOf(
  columns: readonly string[],
  findings: Findings,
  { decision }: Wishes,
): Survey {
  const {
    found,
    rows,
    rules: { missing, decimal },
  } = findings
  const inputs = found.filter((column) => typeof column !== 'string').flat()
  const notes = found.flatMap((why, at) =>
    typeof why === 'string' ? [`the column ${shown(columns[at]!)} is left out: ${why}`] : [],
  )
  if (inputs.length === 0)
    throw unusable(
      ['no column is left to learn from', ...findings.notes, ...notes.slice(0, 3)].join('; '),
    )
  for (const column of [...inputs, findings.target]) {
    const labels =
      column.kind === 'category'
        ? column.categories
        : column.kind === 'classes'
          ? column.classes
          : []
    const numbers = labels.filter((label) => /^\d{1,12}(?:\.\d+)?$/.test(label))
    const twins = twinsIn(labels) ?? twinsIn(numbers, Number)
    if (twins !== undefined)
      notes.push(`in ${shown(column.name)}, ${twins} count as different categories`)
  }
  for (const [at, labels] of findings.labels) {
    const [column] = typeof found[at] === 'object' ? found[at] : []
    if (column?.kind !== 'category' || twinsIn(column.categories, wordOf) !== undefined) continue
    const twins = twinsIn([...new Set(labels.keys().map(keyOf))], wordOf)
    if (twins !== undefined)
      notes.push(
        `in ${shown(column.name)}, ${twins} are one category; --categorical keeps them apart`,
      )
  }
  const counts = decision?.kind === 'balanced' ? classRows(findings, notes) : []
  const weights = decision && { weights: weightsFor(findings.target, decision, counts) }
  const rules = (missing || decimal) && {
    rules: { ...(missing && { missing }), ...(decimal && { decimal }) },
  }
  return {
    schema: { inputs, target: { ...findings.target, ...weights }, ...rules },
    rows,
    notes: [...notes, ...findings.notes],
  }
}

/**
 * If one doubt `isGrave`, it refuses all doubtful columns at once, after each site has shown its own user a cell of each.
 * Otherwise it resolves with notes on them, and the caller reads them as texts.
 */
export async function settleDoubts(
  sum: Sum,
  columns: readonly string[],
  kinds: readonly ColumnKind[],
  isGrave: (column: number) => boolean,
): Promise<string[]> {
  const doubts = kinds.map((one) => (one.kind === 'doubt' ? one : undefined))
  const named = doubts.flatMap((doubt, at) =>
    doubt ? [{ ...doubt, name: shown(columns[at]!) }] : [],
  )
  if (!doubts.some((doubt, at) => doubt && isGrave(at)))
    return named.map(
      ({ name, fault }) => `the column ${name} is read as text, since it has ${fault}`,
    )
  const numbers = Float64Array.from(doubts, (doubt) =>
    doubt ? doubtKinds.indexOf(doubt.example) : -1,
  )
  await sum({ kind: 'doubts', numbers }, 1)
  const sentences = Array.from(
    Map.groupBy(named, ({ fault }) => fault),
    ([fault, same]) => {
      const names = same.map(({ name }) => name).join(', ')
      return same.length === 1
        ? `the column ${names} has ${fault}`
        : `the columns ${names} have ${fault}`
    },
  )
  throw unusable(sentences.join('; '))
}

/** Adds bins if enough of the edges differ as the 32-bit floats that the network gets. */
export function withBins(column: NumberColumn, wanted: readonly number[] = []): NumberColumn {
  const scaled = scaledEdges({ ...column, edges: wanted })
  const edges = wanted.filter((_, at) => scaled[at] !== scaled[at - 1])
  return edges.length > 2 ? { ...column, edges } : column
}

/** A number, and for a date its cycles. Coarse ones have fewer weights to learn. */
export function withCycles(
  column: NumberColumn,
  periods: readonly CycleColumn['period'][],
  isCoarse: boolean,
): InputColumn[] {
  const { name, date } = column
  const points = isCoarse ? { day: 8, week: 7, year: 4 } : { day: 24, week: 7, year: 12 }
  if (date === undefined) return [column]
  return [
    column,
    ...periods.map(
      (period) => ({ kind: 'cycle', name, date, period, points: points[period] }) as const,
    ),
  ]
}

export function declaredAs(name: string, { categorical }: Setup, { numeric }: Wishes) {
  return categorical.includes(name) ? 'category' : numeric?.includes(name) ? 'number' : undefined
}

export function textTarget(name: string): Error {
  return unusable(`${shown(name)} holds text, so it cannot be a regression`)
}

/** A budget or a robust rule hides rare classes. They share the rows that are left, which noise can make too few. */
function classRows({ target, rows, counts = new Map() }: Findings, notes: string[]): number[] {
  if (target.kind !== 'classes') return []
  const byKey = Map.groupBy(counts, ([label]) => keyOf(label))
  const unseen = target.classes.filter((label) => !byKey.has(keyOf(label)))
  const left = Math.max(rows - totalOf(counts), rows / 100)
  if (unseen.length > 0)
    notes.push(
      `the rows of ${unseen.slice(0, 5).map(shown).join(', ')} are too few to count, so the class weights are estimates; --class-weight CLASS=N sets them`,
    )
  return target.classes.map(
    (label) => totalOf(new Map(byKey.get(keyOf(label)))) || left / unseen.length,
  )
}
