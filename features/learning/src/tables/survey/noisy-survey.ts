// The survey inside a privacy budget. A histogram gives the type and a rough range of each column, and two
// sums of values that are cut to that range give its scaling. A site names a category only if its noisy
// count there is far above what one row could cause.

import { shown, unusable } from '@myelin/tables'
import { numberedClassesMax } from '../limits.ts'
import type { Setup, Sum } from '../questions.ts'
import type { ScaledColumn } from '../schema.ts'
import {
  asNumbers,
  categoryColumn,
  classesColumn,
  classesIn,
  gatherLabels,
  gatherRules,
  type Labels,
  totalOf,
} from './labels.ts'
import * as histogram from './magnitudes.ts'
import { type NoisyColumn, noisyColumnOf } from './noisy-columns.ts'
import { noisyRules } from './site-survey.ts'
import {
  declaredAs,
  rowNumberReason,
  type Survey,
  settleDoubts,
  surveyOf,
  textTarget,
  type Wishes,
  withBins,
  withCycles,
} from './survey.ts'

export interface SurveyNoise {
  /** Returns the noise of a question that takes this share of the budget. */
  take(share: number): number
  /** By how much the noise of a sum exceeds that of its question, since each site adds some. */
  readonly excess: number
}

/** A bucket counts if it is so many deviations of the noise above 0. */
const clearDeviations = 4
/** A numbered class that no site names needs more. Noise alone reaches this once in 10^9 times. */
const certainDeviations = 6
/** A value is far from those of the training beyond so many times their scale, and twice their radius. */
const farScales = 10
const tooRare = 'its values are too few to be seen within the budget'

export async function surveyWithNoise(
  sum: Sum,
  setup: Setup,
  wishes: Wishes,
  budget: SurveyNoise,
): Promise<Survey> {
  const { columns, categorical } = setup
  const { take } = budget
  const last = columns.length - 1
  const { all: seen, rows, rules, wholes } = await readHistogram(sum, setup, wishes, budget)
  const isGrave = (at: number) => at === last || wishes.numeric?.includes(columns[at]!) === true
  const notes = await settleDoubts(
    sum,
    columns,
    seen.map(({ read }) => read),
    isGrave,
  )
  const asText = { read: { kind: 'category' }, radius: 0 } as const
  const all = seen.map((column) =>
    column.read.kind === 'doubt' ? { ...column, ...asText } : column,
  )
  const { name, read, radius } = all[last]!
  const isText = read.kind === 'category'
  if (isText && wishes.task === 'regression') throw textTarget(name)
  const hasClasses = isText || (wholes !== undefined && wishes.task !== 'regression')
  let counts: Labels | undefined
  if (hasClasses && (wishes.classes === undefined || wishes.decision?.kind === 'balanced')) {
    const named = (await gatherLabels(sum, [last], take(wholes ? 0.1 : 0.15))).get(last)!
    counts = wholes ? new Map([...asNumbers(named), ...wholes]) : named
  }
  const classes = wishes.classes ?? (counts && classesFound(name, counts, rows))
  if (classes === undefined && radius === 0) throw unusable(`${shown(name)}: ${tooRare}`)
  const scaled = await findScaling(
    sum,
    classes ? all.with(last, { ...all[last]!, radius: 0 }) : all,
    rows,
    budget,
  )
  const texts = all.flatMap((column, at) =>
    column.read.kind === 'category' && at < last ? [at] : [],
  )
  const labels = await gatherLabels(sum, texts, texts.length === 0 ? 0 : take(0.15))
  const found = all.slice(0, -1).map((column, at) => {
    if (column.read.kind === 'id') return rowNumberReason
    if (column.read.kind === 'category')
      return categoryColumn(column.name, labels.get(at)!, {
        rows,
        isDeclared: categorical.includes(column.name),
      })
    if (column.radius === 0) return tooRare
    return withCycles(
      withBins({ ...scaled[at]!, hasGaps: column.gaps > 0, isCut: true }, column.edges),
      column.hasTime ? ['day', 'week', 'year'] : ['week', 'year'],
      true,
    )
  })
  const target = classes ? classesColumn(name, classes) : scaled[last]!
  const listed = classes?.slice(0, numberedClassesMax).map(shown).join(', ')
  if (listed)
    notes.push(
      `rows of other classes than ${listed} are left out, if there are any; --classes names rare ones`,
    )
  return surveyOf(columns, { found, target, counts, labels, rules, rows, notes }, wishes)
}

/** `wholes` is there if the target has only small whole numbers, and counts those that are certain. */
async function readHistogram(sum: Sum, setup: Setup, wishes: Wishes, budget: SurveyNoise) {
  const [{ columns }, { take, excess }] = [setup, budget]
  const { length } = columns
  const { bucketsCount, tailLength } = histogram
  const rules = await gatherRules(sum)
  const noise = take(0.25)
  const buckets = await sum(
    { kind: 'magnitudes', numbers: new Float64Array(), noise },
    length * bucketsCount + tailLength,
  )
  const deviation = excess * noise * histogram.magnitudesSensitivity(length)
  const clear = clearDeviations * deviation
  const weight = histogram.targetWeight(length)
  const tail = buckets.subarray(length * bucketsCount)
  if (tail.at(-1)! < clear) throw unusable('the rows are too few for this budget; raise --epsilon')
  const rows = tail.at(-1)! / weight
  const all = columns.map((name, at) => {
    const declared = declaredAs(name, setup, wishes)
    const counts = buckets.subarray(at * bucketsCount, (at + 1) * bucketsCount)
    const isTarget = at === length - 1
    const column = noisyColumnOf({ name, declared, counts, isTarget }, { rows, clear, rules })
    return isTarget ? { ...column, gaps: column.gaps / weight } : column
  })
  const certain = [...tail.subarray(0, numberedClassesMax).entries()]
    .filter(([, count]) => count > certainDeviations * deviation)
    .map(([whole, count]) => [`${whole}`, count / weight] as const)
  return { all, rows, rules, wholes: tail[numberedClassesMax]! < clear ? certain : undefined }
}

function classesFound(name: string, counts: Labels, rows: number): string[] {
  if (counts.size >= 2 && totalOf(counts) >= 0.75 * rows) return classesIn(name, counts)
  const mend = 'name them with --classes, or start with --task regression'
  throw unusable(`the classes of ${shown(name)} cannot be found within the budget; ${mend}`)
}

async function findScaling(
  sum: Sum,
  columns: readonly NoisyColumn[],
  rows: number,
  { take, excess }: SurveyNoise,
): Promise<ScaledColumn[]> {
  const ranged = columns.filter(({ radius }) => radius > 0).length
  if (ranged === 0) return []
  const filled = columns.map(({ gaps }) => Math.max(rows / 10, rows - gaps))
  const rules = columns.map(({ read }) => (read.kind === 'number' ? read.rules : {}))
  const ways = rules.map(({ date }) =>
    date ? noisyRules.findIndex((one) => one.date && one.date.order === date.order) : 0,
  )
  const ask = async (kind: 'offsets' | 'distances', centres: readonly number[], noise: number) => {
    const numbers = Float64Array.from(
      columns.flatMap(({ radius }, at) => [centres[at]!, radius, ways[at]!]),
    )
    const sums = await sum({ kind, numbers, noise }, columns.length)
    return filled.map((count, at) => Math.max(-1, Math.min(1, sums[at]! / count)))
  }
  const offsets = await ask(
    'offsets',
    columns.map(({ centre }) => centre),
    take(0.15),
  )
  const means = columns.map(({ centre, radius }, at) => centre + radius * offsets[at]!)
  const noise = take(0.1)
  const distances = await ask('distances', means, noise)
  return columns.map(({ name, radius }, at) => {
    const doubt = (excess * noise * Math.sqrt(ranged)) / filled[at]!
    // For a normal distribution, the deviation is 1.25 times the mean distance.
    const [mean, scale] = [means[at]!, 1.25 * radius * Math.max(distances[at]!, 2 * doubt)]
    const reach = Math.max(farScales * scale, 2 * radius)
    return { kind: 'number', name, mean, scale, ...rules[at], range: [mean - reach, mean + reach] }
  })
}
