// The survey inside a privacy budget. A histogram gives the type and a rough range of each column, and two
// sums of values that are cut to that range give its scaling. A site names a category only if its noisy
// count there is far above what one row could cause.

import { shown } from '../files/refusal.ts'
import type { InputColumn, TargetColumn } from '../schema.ts'
import * as histogram from './magnitudes.ts'
import { numberedClassesMax, type Setup, type Sum } from './questions.ts'
import {
  categoryColumn,
  classesColumn,
  classesIn,
  gatherLabels,
  type Survey,
  surveyOf,
  type TargetWishes,
  textTarget,
  totalOf,
  unusable,
} from './survey.ts'

export interface SurveyNoise {
  /** Returns the noise of a question that takes this share of the budget. */
  take(share: number): number
  /** By how much the noise of a sum exceeds that of its question, since each site adds some. */
  readonly excess: number
}

/** A bucket counts if it is so many deviations of the noise above 0. */
const clearDeviations = 4
const tooRare = 'its values are too few to be seen within the budget'

export async function surveyWithNoise(
  sum: Sum,
  { columns, categorical }: Setup,
  wishes: TargetWishes,
  { take, excess }: SurveyNoise,
): Promise<Survey> {
  const { length } = columns
  const last = length - 1
  const noise = take(0.25)
  const buckets = await sum(
    { kind: 'magnitudes', numbers: new Float64Array(), noise },
    length * histogram.bucketsCount + histogram.tailLength,
  )
  const clear = clearDeviations * excess * noise * histogram.magnitudesSensitivity(length)
  const weight = histogram.targetWeight(length)
  const tail = buckets.subarray(length * histogram.bucketsCount)
  if (tail.at(-1)! < clear) throw unusable('the rows are too few for this budget; raise --epsilon')
  const rows = tail.at(-1)! / weight
  const found = columns.map((name, at) => {
    const own = buckets.subarray(at * histogram.bucketsCount, (at + 1) * histogram.bucketsCount)
    const isClear = (bucket: number) => own[bucket]! > clear
    const edges = [...own.keys()].slice(2).filter(isClear).flatMap(histogram.edgesOf)
    const isText = categorical.includes(name) || isClear(histogram.textBucket)
    const [low, high] = [Math.min(...edges), Math.max(...edges)]
    const hasRange = !isText && edges.length > 0
    const hasGaps = at < last && isClear(histogram.emptyBucket)
    return {
      name,
      isText,
      hasGaps,
      filled: Math.max(rows / 10, rows - (hasGaps ? own[histogram.emptyBucket]! : 0)),
      centre: hasRange ? (low + high) / 2 : 0,
      radius: hasRange ? 0.75 * (high - low) || 1 : 0,
    }
  })
  const { name, isText } = found[last]!
  if (isText && wishes.task === 'regression') throw textTarget(name)
  const isNumbered = wishes.task !== 'regression' && tail[numberedClassesMax]! < clear
  const findClasses = async (): Promise<readonly string[]> => {
    // A class without rows does no harm, so a weaker sign is enough.
    const wholes = [...tail.subarray(0, numberedClassesMax).entries()].filter(
      ([, n]) => n > 0.45 * clear,
    )
    const labelNoise = isNumbered ? noise : take(0.15)
    const labels = isNumbered
      ? new Map(wholes.map(([whole, count]) => [`${whole}`, count / weight]))
      : (await gatherLabels(sum, [last], labelNoise)).get(last)!
    if (labels.size >= 2 && totalOf(labels) >= 0.75 * rows) return classesIn(name, labels)
    const mend = 'name them with --classes, or start with --task regression'
    throw unusable(`the classes of ${shown(name)} cannot be found within the budget; ${mend}`)
  }
  const classes = wishes.classes ?? (isText || isNumbered ? await findClasses() : undefined)
  if (classes !== undefined) found[last]!.radius = 0
  else if (found[last]!.radius === 0) throw unusable(`${shown(name)}: ${tooRare}`)
  const scaling = await findScaling(sum, found, { take, excess })
  const texts = found.flatMap((column, at) => (column.isText && at < last ? [at] : []))
  const labels = await gatherLabels(sum, texts, texts.length === 0 ? 0 : take(0.15))
  const inputs = found.slice(0, -1).map((column, at): InputColumn | string => {
    if (column.isText) return categoryColumn(column.name, labels.get(at)!, rows)
    if (column.radius === 0) return tooRare
    return { kind: 'number', name: column.name, hasGaps: column.hasGaps, ...scaling[at]! }
  })
  const target: TargetColumn =
    classes === undefined
      ? { kind: 'number', name, ...scaling[last]! }
      : classesColumn(name, classes)
  const survey = surveyOf(columns, inputs, target, rows)
  return classes === undefined ? survey : withClassesNote(survey, classes)
}

function withClassesNote(survey: Survey, classes: readonly string[]): Survey {
  const listed = classes.slice(0, numberedClassesMax).map(shown).join(', ')
  const note = `rows of other classes than ${listed} are left out, if there are any; --classes names rare ones`
  return { ...survey, notes: [...survey.notes, note] }
}

async function findScaling(
  sum: Sum,
  columns: readonly Readonly<Record<'centre' | 'radius' | 'filled', number>>[],
  { take, excess }: SurveyNoise,
): Promise<readonly { readonly mean: number; readonly scale: number }[]> {
  const ranged = columns.filter(({ radius }) => radius > 0).length
  if (ranged === 0) return []
  const ask = async (kind: 'offsets' | 'distances', centres: readonly number[], noise: number) => {
    const numbers = Float64Array.from(columns.flatMap(({ radius }, at) => [centres[at]!, radius]))
    const sums = await sum({ kind, numbers, noise }, columns.length)
    return columns.map(({ filled }, at) => Math.max(-1, Math.min(1, sums[at]! / filled)))
  }
  const centres = columns.map(({ centre }) => centre)
  const offsets = await ask('offsets', centres, take(0.15))
  const means = columns.map(({ centre, radius }, at) => centre + radius * offsets[at]!)
  const noise = take(0.1)
  const distances = await ask('distances', means, noise)
  return columns.map(({ radius, filled }, at) => {
    const doubt = (excess * noise * Math.sqrt(ranged)) / filled
    // For a normal distribution, the deviation is 1.25 times the mean distance.
    return { mean: means[at]!, scale: 1.25 * radius * Math.max(distances[at]!, 2 * doubt) }
  })
}
