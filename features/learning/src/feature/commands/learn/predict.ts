// myelin learn predict: prints the rows of a table with what a trained model predicts for them.

import { CliError, defineCommand, readInputFile } from '@myelin/command'
import { modelBytesMax } from '../../../tables/limits.ts'
import {
  predictionOptions,
  printPredictions,
  readTableOptions,
} from '../../predict/prediction-output.ts'
import { decisionOf, decisionOptions } from '../../tables/decision-options.ts'

export const learnPredict = defineCommand({
  name: 'learn predict',
  summary: 'Print the rows of a table with the predictions of a model.',
  details: [
    'The output is CSV with one more column, or an array of objects with --json. The table needs the columns that the model has learned from, in any order. Empty cells and new categories are allowed.',
    'With --epsilon, each prediction gets noise and costs that much of the budget. A table that would exceed the budget is refused as a whole.',
  ],
  options: {
    ...predictionOptions,
    threshold: decisionOptions.threshold,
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
    table: { describes: 'A CSV, TSV, Excel or Parquet file.' },
  },
  examples: [
    'myelin learn predict model.safetensors rows.csv',
    'myelin learn predict model.safetensors rows.csv --epsilon 2 --budget 100 --home account',
  ],
  run: async ({ operands, options, output }) => {
    const [{ openTable }, { tableModelFromFile }, { predict }, { withDecision }, { biasWarnings }] =
      await Promise.all([
        import('@myelin/tables/open'),
        import('../../../tables/use/model-file.ts'),
        import('../../../tables/use/predict.ts'),
        import('../../../tables/class-weights.ts'),
        import('../../../tables/use/report-verdict.ts'),
      ])
    const read = tableModelFromFile(readInputFile(operands.model, modelBytesMax))
    if (!read.ok)
      throw new CliError('CLI_INPUT', `cannot use ${operands.model} as the model: ${read.fault}`)
    const decision = decisionOf(options)
    const model = decision ? withDecision(read.value, decision) : read.value
    if (options.probabilities || decision)
      for (const warning of biasWarnings(model)) output.note(`warning: ${warning}`)
    const table = await openTable(operands.table, readTableOptions(options))
    const { epsilon, budget, home, range } = options
    const hasNoise = [epsilon, budget, home, range].some((value) => value !== undefined)
    await printPredictions({ schema: model.schema, table, options, output }, async function* (how) {
      if (!hasNoise) return yield* predict(model, table, how)
      const { payForNoise } = await import('../../predict/noisy-predictions.ts')
      const noise = await payForNoise(model, table, options)
      output.note(noise.statement)
      for await (const batch of predict(model, table, how))
        yield { ...batch, predictions: batch.predictions.map(noise.hide) }
    })
    return 0
  },
})
