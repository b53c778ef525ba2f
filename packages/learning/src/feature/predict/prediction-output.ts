// What commands that print predictions for a table share: their options, their columns and their warnings.

import { CliError, type OptionSpecs, type Output, printable, usageError } from '@myelin/command'
import { tableOptions } from '../../tables/files/table-options.ts'
import type { TableSchema } from '../../tables/schema.ts'
import type { Table } from '../../tables/table.ts'
import type { PredictedBatch, PredictOptions } from '../../tables/use/predict.ts'
import { RowPrinter } from './predicted-rows.ts'

export { readTableOptions } from '../../tables/files/table-options.ts'

export const predictionOptions = {
  column: {
    kind: 'text',
    value: 'NAME',
    describes: 'Name of the new column (default prediction).',
  },
  probabilities: { kind: 'flag', describes: 'Add a column with the probability of each class.' },
  ...tableOptions,
} as const satisfies OptionSpecs

interface Printing {
  readonly schema: TableSchema
  readonly table: Table
  readonly options: { readonly column: string | undefined; readonly probabilities: boolean }
  readonly output: Output
}

/** Checks the options before it calls `predict`. */
export async function printPredictions(
  { schema, table, options, output }: Printing,
  predict: (how: PredictOptions) => AsyncIterable<PredictedBatch>,
): Promise<void> {
  const printer = new RowPrinter(output, outputColumns(schema, table, options))
  let unknown = schema.inputs.map(() => 0)
  const how = { hasProbabilities: options.probabilities, keepsTexts: !output.isJson }
  for await (const batch of predict(how)) {
    await printer.print(batch)
    unknown = unknown.map((count, at) => count + batch.unknownCells[at]!)
    if (!output.isTerminal) output.progress(`predicting: ${Math.floor(100 * batch.progress)} %`)
  }
  printer.end()
  for (const warning of warnings(schema, unknown)) output.note(warning)
}

function outputColumns(
  { target }: TableSchema,
  table: Table,
  options: { readonly column: string | undefined; readonly probabilities: boolean },
): readonly string[] {
  const { column = 'prediction', probabilities } = options
  if (column.trim() === '') throw usageError('--column needs a name')
  if (probabilities && target.kind === 'number')
    throw usageError('this model predicts a number; leave out --probabilities')
  const classes = probabilities && target.kind === 'classes' ? target.classes : []
  const added = [column, ...classes.map((label) => `${column}_${label}`)]
  const taken = added.find((name) => table.columns.includes(name))
  if (taken === undefined) return [...table.columns, ...added]
  throw new CliError(
    'CLI_INPUT',
    `${table.name} already has a column "${printable(taken)}"; name the new one with --column NAME`,
  )
}

function warnings({ inputs }: TableSchema, counts: readonly number[]): readonly string[] {
  return inputs.flatMap(({ kind, name }, at) => {
    const count = counts[at] ?? 0
    const cells = `${count} ${count === 1 ? 'cell' : 'cells'} of column "${printable(name)}"`
    const what =
      kind === 'category'
        ? `the model does not know the category in ${cells}, and has used none`
        : `the model has used the mean for ${cells}, which had no empty cells in the training`
    return count === 0 ? [] : [`warning: ${what}`]
  })
}
