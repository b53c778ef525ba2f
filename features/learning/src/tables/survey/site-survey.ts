// A site's answers about its columns. One reading of the table gives nearly all of them.

import { utf8Length } from '@myelin/base'
import { shown } from '@myelin/tables'
import { valueIn } from '../cells/coder.ts'
import {
  categoriesMax,
  classesMax,
  columnSampleMax,
  distinctMax,
  labelBytesMax,
  numberMax,
  sampleMax,
  vectorLengthMax,
} from '../limits.ts'
import { type Setup, SiteError } from '../questions.ts'
import { anyUnit, labelOf, type NumberRules } from '../schema.ts'
import { cellError, eachRow, type RowSource, type SiteRow } from '../site-rows.ts'
import { ColumnProfile } from './column-profile.ts'
import { unionLength, writeUnion } from './label-union.ts'
import { byCount, labelBytesSteps, ruleLabels, rulesList } from './labels.ts'
import * as histogram from './magnitudes.ts'
import { answerViews, type ViewKind } from './view-questions.ts'

/** Why a column is refused. Each has an example in a profile. */
export const doubtKinds = ['text', 'unit', 'ambiguous'] as const

/** The ways to read a column in a survey with a budget. */
export const noisyRules: readonly NumberRules[] = [
  { unit: anyUnit },
  { date: {} },
  { date: { order: 'day-first' } },
  { date: { order: 'month-first' } },
]

export class SiteSurvey {
  /** Rows without a target. */
  unlabelled = 0
  readonly #source: RowSource
  readonly #setup: Setup
  readonly #profiles: readonly ColumnProfile[]
  readonly #magnitudes: Float64Array
  /** The labels that this site gives away, by column. */
  readonly #labels = new Map<number, ReadonlyMap<string, number>>()

  private constructor(source: RowSource, setup: Setup) {
    const { length } = setup.columns
    this.#source = source
    this.#setup = setup
    const sampleSize = Math.min(columnSampleMax, Math.floor(sampleMax / length))
    this.#profiles = setup.columns.map(
      () => new ColumnProfile(source.table.rules ?? {}, sampleSize),
    )
    this.#magnitudes = new Float64Array(length * histogram.bucketsCount + histogram.tailLength)
  }

  static async read(source: RowSource, setup: Setup): Promise<SiteSurvey> {
    const survey = new SiteSurvey(source, setup)
    survey.unlabelled = await eachRow(source, setup.columns, (row) => survey.#add(row))
    if (survey.#profiles.at(-1)!.values.size === 0)
      throw new SiteError(`no row of its table has a value for ${shown(setup.columns.at(-1)!)}`)
    return survey
  }

  /** The `Forms` of each column. */
  forms(): Float64Array {
    return Float64Array.from(this.#profiles.flatMap((profile) => Object.values(profile.forms())))
  }

  views(kind: ViewKind, numbers: Float64Array): Float64Array {
    return answerViews(kind, numbers, (view) => this.#profileOf(view.column).sorted(view))
  }

  /** `doubts` has a place in `doubtKinds` for each column, or -1. Returns a cell for each, which stays at the site. */
  places(doubts: Float64Array): string[] {
    return this.#profiles.flatMap(({ examples }, at) => {
      const kind = doubtKinds[doubts[at] ?? -1]
      const example = kind && examples[kind]
      const column = this.#setup.columns[at]!
      return example
        ? [cellError(this.#source.table, { column, ...example }, '').message.trim()]
        : []
    })
  }

  /** With a budget, the coordinator does not learn the units, so the site tells its own user. */
  unitNotes(): string[] {
    return this.#profiles.flatMap(({ units }, at) => {
      const some = [...units.keys()].slice(0, 3).map(shown).join(' and ')
      const note = `the column ${shown(this.#setup.columns[at]!)} has ${some}; with a budget, units are not compared, so check that all rows of all sites have the same`
      return units.size > 0 ? [note] : []
    })
  }

  magnitudes(): Float64Array {
    const { buckets, bucketsCount, signWeight } = histogram
    const vector = this.#magnitudes.slice()
    for (const [at, { rises, values }] of this.#profiles.slice(0, -1).entries()) {
      vector[at * bucketsCount + buckets.rises] = signWeight * rises
      vector[at * bucketsCount + buckets.distinct] =
        signWeight * Math.max(0, values.size - distinctMax / 2)
    }
    return vector
  }

  /** `ranges` has a centre, a radius and a place in `noisyRules` for each column. Each cell adds between -1 and 1. */
  async offsets(ranges: Float64Array, { isAbsolute }: { readonly isAbsolute: boolean }) {
    const sums = new Float64Array(this.#profiles.length)
    await eachRow(this.#source, this.#setup.columns, ({ cells }) => {
      for (let at = 0; at < cells.length; at += 1) {
        const radius = ranges[3 * at + 1] ?? 0
        if (!(radius > 0)) continue
        const value = valueIn(
          noisyRules[ranges[3 * at + 2]!] ?? {},
          cells[at] ?? null,
          this.#source.table.rules,
        )
        if (typeof value === 'string' || Number.isNaN(value)) continue
        const offset = Math.max(-1, Math.min(1, (value - ranges[3 * at]!) / radius))
        sums[at]! += isAbsolute ? Math.abs(offset) : offset
      }
    })
    return sums
  }

  /**
   * Chooses the labels of these columns, and returns for each how many they are and whether one is longer
   * than each step. `blur` hides a count, and returns 0 for one that must not be given away.
   */
  labelSizes(columns: Float64Array, blur?: (count: number) => number): Float64Array {
    const sizes = Array.from(columns, (column) => {
      const labels = this.#choose(column, blur)
      this.#labels.set(column, labels)
      const longest = Math.max(0, ...labels.keys().map(utf8Length))
      return [labels.size, ...labelBytesSteps.slice(0, -1).map((step) => Number(longest > step))]
    })
    return Float64Array.from(sizes.flat())
  }

  /** Returns undefined unless `labelSizes` has chosen them. */
  labels([column = 0, cells = 0, bytes = 0, salt = 0]: Float64Array): Float64Array | undefined {
    const labels = this.#labels.get(column)
    const size = { cells, bytes, salt }
    const isSize = [cells, bytes].every((one) => Number.isInteger(one) && one > 0)
    if (labels === undefined || !isSize || unionLength(size) > vectorLengthMax) return undefined
    return writeUnion(labels, size)
  }

  #add({ cells, texts, line }: SiteRow): void {
    const { table } = this.#source
    const { columns, hasBudget } = this.#setup
    const weight = histogram.targetWeight(cells.length)
    for (let at = 0; at < cells.length; at += 1) {
      const cell = cells[at] ?? null
      const isHuge = typeof cell === 'number' && Math.abs(cell) > numberMax
      if (isHuge && !isHexCode(texts[at]))
        throw cellError(table, { column: columns[at]!, line, cell }, 'is beyond 1e30; scale it')
      const bucket = this.#profiles[at]!.add(isHuge ? texts[at]! : cell, texts[at], line)
      if (!hasBudget) continue
      const place = at * histogram.bucketsCount + (bucket ?? histogram.bucketOf(Number(cell)))
      this.#magnitudes[place]! += at === cells.length - 1 ? weight : 1
    }
    if (!hasBudget) return
    const tail = cells.length * histogram.bucketsCount
    const whole = histogram.wholeBucketOf(cells.at(-1) ?? null)
    if (whole !== undefined) this.#magnitudes[tail + whole]! += weight
    this.#magnitudes[tail + histogram.tailLength - 1]! += weight
  }

  #profileOf(index: number): ColumnProfile {
    const profile = this.#profiles[index]
    if (profile === undefined) throw new SiteError('the question names no column')
    return profile
  }

  /** The lists after those of the columns have their units. With a budget, there are none. */
  #choose(index: number, blur?: (count: number) => number): ReadonlyMap<string, number> {
    const { columns } = this.#setup
    if (index === rulesList) return ruleLabels(this.#source.table.rules ?? {})
    if (index >= columns.length && blur === undefined)
      return unitLabels(this.#profileOf(index - columns.length).units)
    const { values, isFull } = this.#profileOf(index)
    const name = shown(columns[index]!)
    const isTarget = index === columns.length - 1
    if (isTarget && values.size > classesMax)
      throw new SiteError(
        `its column ${name} has over ${classesMax} classes, which is the limit; merge rare ones, or check --target`,
      )
    // With a budget, one row could push another label out of a full list.
    if (isFull && blur !== undefined)
      throw new SiteError(
        `its column ${name} has over ${distinctMax} different values; leave it out with --ignore`,
      )
    // A value of one row teaches nothing, and may be a name.
    const count = blur ?? ((rows: number) => (isTarget || rows > 1 ? rows : 0))
    const labels = Array.from(values, ([cell, rows]) => [labelOf(cell), count(rows)] as const)
    const fitting = labels.filter(([label]) => utf8Length(label) <= labelBytesMax)
    if (isTarget && blur === undefined && fitting.length < labels.length)
      throw new SiteError(`a class in its column ${name} has over ${labelBytesMax} bytes`)
    const common = fitting.filter(([, rows]) => rows > 0).sort(byCount)
    return new Map(common.slice(0, isTarget ? classesMax : categoriesMax))
  }
}

/** A word that follows a number in a single row may be a name, as in 12 Baker. It only counts as some other unit. */
function unitLabels(units: ReadonlyMap<string, number>): ReadonlyMap<string, number> {
  const isRare = (unit: string, rows: number) => rows === 1 && units.size > 1 && unit.length > 3
  return new Map(
    Array.from(units, ([unit, rows], at) => [isRare(unit, rows) ? `other ${at}` : unit, rows]),
  )
}

/** Among many hexadecimal ids, some look like 12345e67. */
function isHexCode(text = ''): boolean {
  return /^\d{2,}e\d+$/i.test(text)
}
