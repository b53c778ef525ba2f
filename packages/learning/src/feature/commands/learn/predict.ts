// myelin learn predict: prints the rows of a table with what a trained model predicts for them.

import { CliError, defineCommand, printable, readInputFile, usageError } from '@myelin/command'
import { readTableOptions, tableOptions } from '../../../tables/files/table-options.ts'
import type { TableSchema } from '../../../tables/schema.ts'
import type { Table } from '../../../tables/table.ts'

export const learnPredict = defineCommand({
  name: 'learn predict',
  summary: 'Print the rows of a table with the predictions of a model.',
  details: [
    'The output is CSV with one more column, or an array of objects with --json. The table needs the columns that the model has learned from, in any order. Empty cells and new categories are allowed.',
    'With --epsilon, each prediction gets noise and costs that much of the budget. A table that would exceed the budget is refused as a whole.',
  ],
  options: {
    column: {
      kind: 'text',
      value: 'NAME',
      describes: 'Name of the new column (default prediction).',
    },
    probabilities: { kind: 'flag', describes: 'Add a column with the probability of each class.' },
    ...tableOptions,
    epsilon: {
      kind: 'text',
      value: 'E',
      describes: 'Add noise, so that each prediction reveals at most this ε.',
    },
    budget: {
      kind: 'text',
      value: 'E',
      describes: 'The most ε that all predictions together may cost.',
    },
    home: { kind: 'text', value: 'DIR', describes: 'Folder that keeps the account of the budget.' },
    range: {
      kind: 'text',
      value: 'LEAST:MOST',
      describes: 'The answers that noise on a number can give.',
    },
  },
  operands: {
    model: { describes: 'The .safetensors file of a training on tables.' },
    table: { describes: 'A CSV, TSV or Parquet file.' },
  },
  examples: [
    'myelin learn predict model.safetensors rows.csv',
    'myelin learn predict model.safetensors rows.csv --epsilon 2 --budget 100 --home account',
  ],
  run: async ({ operands, options, output }) => {
    const [{ openTable }, { tableModelFromFile }, { predict }, { RowPrinter }] = await Promise.all([
      import('../../../tables/files/open-table.ts'),
      import('../../../tables/use/model-file.ts'),
      import('../../../tables/use/predict.ts'),
      import('../../predict/predicted-rows.ts'),
    ])
    const read = tableModelFromFile(readInputFile(operands.model))
    if (!read.ok)
      throw new CliError('CLI_INPUT', `cannot use ${operands.model} as the model: ${read.fault}`)
    const model = read.value
    const table = await openTable(operands.table, readTableOptions(options))
    const printer = new RowPrinter(output, outputColumns(model.schema, table, options))
    const { epsilon, budget, home, range, probabilities: hasProbabilities } = options
    const noise = [epsilon, budget, home, range].some((value) => value !== undefined)
      ? await (await import('../../predict/noisy-predictions.ts')).payForNoise(
          model,
          table,
          options,
        )
      : undefined
    if (noise) output.note(noise.statement)
    let unknown = model.schema.inputs.map(() => 0)
    const how = { hasProbabilities, keepsTexts: !output.isJson }
    for await (const batch of predict(model, table, how)) {
      const predictions = noise ? batch.predictions.map(noise.hide) : batch.predictions
      await printer.print({ ...batch, predictions })
      unknown = unknown.map((count, at) => count + batch.unknownCells[at]!)
      if (!output.isTerminal) output.progress(`predicting: ${Math.floor(100 * batch.progress)} %`)
    }
    printer.end()
    for (const warning of warnings(model.schema, unknown)) output.note(warning)
    return 0
  },
})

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
