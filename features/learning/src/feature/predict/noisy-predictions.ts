// The options of `myelin learn predict` that add noise. The whole table is paid for before its first row is given out.

import { fileStore, systemRandom } from '@myelin/base/system'
import { usageError } from '@myelin/command'
import type { Table } from '@myelin/tables'
import type { TableModel } from '../../tables/table-model.ts'
import { classCell, type Prediction, predict } from '../../tables/use/predict.ts'
import { chargePredictions } from '../../tables/use/prediction-account.ts'
import { type NoiseRange, PredictionNoise } from '../../tables/use/prediction-noise.ts'
import { lockTraining } from '../training-folder.ts'

/** The points of a wider range would overflow. */
const rangeEndMax = 1e300

export interface NoiseOptionValues {
  readonly epsilon: string | undefined
  readonly budget: string | undefined
  readonly range: string | undefined
  readonly home: string | undefined
  readonly probabilities: boolean
}

/** Noise that has been paid for. */
export interface PaidNoise {
  /** Throws for more predictions than were paid for. */
  hide(prediction: Prediction): Prediction
  /** The state of the account, for people. */
  readonly statement: string
}

export async function payForNoise(
  model: TableModel,
  table: Table,
  values: NoiseOptionValues,
): Promise<PaidNoise> {
  const { home } = values
  if (values.epsilon === undefined || values.budget === undefined || !home)
    throw usageError('noise needs all of --epsilon, --budget and --home, the folder of its account')
  if (values.probabilities)
    throw usageError('--probabilities would reveal what --epsilon hides; leave one of them out')
  const epsilon = readEpsilon('epsilon', values.epsilon)
  const budget = readEpsilon('budget', values.budget)
  const hide = hiderOf(model, new PredictionNoise(systemRandom, epsilon), values.range)
  // A table that is refused costs nothing.
  let count = 0
  for await (const { rows } of predict(model, table)) count += rows.length
  using _lock = lockTraining(home)
  const spent = await chargePredictions(fileStore(home), { count, epsilon, budget })
  return {
    statement: `each prediction has noise for ε = ${epsilon}; ${spent} of the budget of ${budget} is spent`,
    hide: ({ prediction }) => {
      count -= 1
      if (count < 0) throw usageError(`${table.name} has grown since it was paid for; use a copy`)
      return { prediction: hide(prediction) }
    },
  }
}

function readEpsilon(name: string, text: string): number {
  if (/^\d{0,9}(?:\.\d{1,6})?$/.test(text) && Number(text) > 0) return Number(text)
  throw usageError(`--${name} is a number above 0 with at most six decimals, such as 0.5`)
}

function hiderOf(
  { schema: { target } }: TableModel,
  noise: PredictionNoise,
  rangeText: string | undefined,
): (value: number | string) => number | string {
  if (target.kind === 'number') {
    const range = readRange(rangeText)
    return (value) => noise.hideNumber(Number(value), range)
  }
  if (rangeText !== undefined) throw usageError('this model predicts classes; leave out --range')
  const cells = target.classes.map(classCell)
  return (value) => cells[noise.hideClass(cells.indexOf(value), cells.length)]!
}

function readRange(text = ''): NoiseRange {
  const ends = text.split(':').map((end) => (end.trim() === '' ? Number.NaN : Number(end)))
  const [least = Number.NaN, most = Number.NaN] = ends
  if (ends.length === 2 && least < most && ends.every((end) => Math.abs(end) < rangeEndMax))
    return [least, most]
  throw usageError(
    'noise on a number needs the least and the greatest answer, such as --range 0:300; choose them without looking at the training data',
  )
}
