// Says in words how each column of a model is read.

import { printable } from '@myelin/command'
import { anyUnit, type InputColumn, type NumberColumn, type TableSchema } from '../schema.ts'
import type { TableReport } from '../table-report.ts'
import { counted, metricText } from './report-facts.ts'

const cycleNames = { day: 'time of day', week: 'weekday', year: 'season' } as const

export function columnReadings({ inputs }: TableSchema): NonNullable<TableReport['columns']> {
  return Array.from(
    Map.groupBy(inputs, ({ name }) => name),
    ([name, parts]) => ({ name, readAs: parts.flatMap(wordsOf).join(', ') }),
  )
}

/** The titles, and a row for each column. */
export function columnCells({ schema }: TableReport): string[][] {
  return [
    ['column', 'read as'],
    ...columnReadings(schema).map(({ name, readAs }) => [printable(name), readAs]),
  ]
}

function wordsOf(column: InputColumn): string[] {
  if (column.kind === 'cycle') return [cycleNames[column.period]]
  if (column.kind === 'category')
    return [counted(column.categories.length, 'category', 'categories')]
  const { edges, hasGaps } = column
  return [
    kindOf(column),
    ...(edges ? [counted(edges.length - 1, 'bin')] : []),
    ...(hasGaps ? ['some empty'] : []),
  ]
}

function kindOf({ date, unit = anyUnit, mean, scale }: NumberColumn): string {
  if (date)
    return `a date or time${date.order ? ` (${date.order})` : ''}${date.isUtc ? ' in UTC' : ''}`
  const kind =
    unit === anyUnit
      ? 'a number'
      : unit === '%'
        ? 'a percentage, as a fraction'
        : `an amount in ${printable(unit)}`
  return `${kind} with mean ${metricText('mean', mean)} and scale ${metricText('scale', scale)}`
}
