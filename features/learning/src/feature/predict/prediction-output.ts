// What commands that print predictions for a table share: their options, their columns and their warnings.

import { CliError, type OptionSpecs, type Output, printable, usageError } from '@myelin/command'
import { cleanText, type Table, tableOptions } from '@myelin/tables'
import type { TableSchema } from '../../tables/schema.ts'
import type { PredictedBatch, PredictOptions } from '../../tables/use/predict.ts'
import { RowPrinter } from './predicted-rows.ts'

export { readTableOptions } from '@myelin/tables'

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
  readonly options: {
    readonly column: string | undefined
    readonly probabilities: boolean
  }
  readonly output: Output
}

/** Checks the options before it calls `predict`. */
export async function printPredictions(
  { schema, table, options, output }: Printing,
  predict: (how: PredictOptions) => AsyncIterable<PredictedBatch>,
): Promise<void> {
  const printer = new RowPrinter(output, outputColumns(schema, table, options))
  let far = schema.inputs.map(() => 0)
  let unknown = schema.inputs.map(() => 0)
  const warn = (text: string): void => output.note(`warning: ${text}`)
  const how = {
    hasProbabilities: options.probabilities,
    keepsTexts: !output.isJson,
  }
  for await (const batch of predict(how)) {
    await printer.print(batch)
    unknown = unknown.map((count, at) => count + batch.unknownCells[at]!)
    far = far.map((count, at) => count + batch.farCells[at]!)
    if (!output.isTerminal) output.progress(`predicting: ${Math.floor(100 * batch.progress)} %`)
  }
  printer.end()
  for (const warning of warnings(schema, unknown, far)) warn(warning)
}

function outputColumns(
  { target }: TableSchema,
  table: Table,
  options: { readonly column: string | undefined; readonly probabilities: boolean },
): readonly string[] {
  const { probabilities } = options
  const column = cleanText(options.column ?? 'prediction')
  if (column === '') throw usageError('--column needs a name')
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

function warnings(
  { inputs }: TableSchema,
  unknown: readonly number[],
  far: readonly number[],
): readonly string[] {
  return inputs.flatMap((column, at) => {
    const cells = (count = 0) =>
      `${count} ${count === 1 ? 'cell' : 'cells'} of column "${printable(column.name)}"`
    const isNumber = column.kind === 'number'
    const asEmpty =
      isNumber && column.skipsTexts
        ? `the model finds no ${column.date ? 'date' : 'number'} in ${cells(unknown[at])}, and has used an empty cell`
        : `the model has used the mean for ${cells(unknown[at])}, which had no empty cells in the training`
    return [
      unknown[at]! > 0 &&
        (isNumber
          ? asEmpty
          : `the model does not know the category in ${cells(unknown[at])}, and has used none`),
      isNumber &&
        far[at]! > 0 &&
        `the value is far outside those of the training in ${cells(far[at])}${column.isCut ? ', and was cut off' : ''}`,
    ].filter((warning) => warning !== false)
  })
}
