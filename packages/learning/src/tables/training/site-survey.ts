// A site's answers about its columns. One reading of the table gives nearly all of them.

import { utf8Length } from '@myelin/base'
import { shown } from '../files/refusal.ts'
import { labelOf } from '../schema.ts'
import type { Cell } from '../table.ts'
import { unionLength, writeUnion } from './label-union.ts'
import * as histogram from './magnitudes.ts'
import {
  categoriesMax,
  classesMax,
  labelBytesMax,
  numberedClassesMax,
  type Setup,
  SiteError,
  vectorLengthMax,
} from './questions.ts'
import { cellError, eachRow, type RowSource } from './site-rows.ts'

const distinctMax = 2_000
/** A column of so few values holds categories, even if most are numbers, as in 0, 1, 2, 3+. */
const fewValues = 12
const numberMax = 1e30
const withUnit = /^[^\p{L}\d]{0,3}\d[\d.,]* ?[^\d\s.,]{0,6}$/u
const date = /^\d{1,4}[-./]\d{1,2}[-./]\d{1,4}(?:[ T]|$)/

export const countsLength = 5
export const labelSizesLength = 3
export const labelBytesSteps = [31, 95, labelBytesMax] as const

class Profile {
  empty = 0
  texts = 0
  numbers = 0
  mean = 0
  squares = 0
  isWhole = true
  isFull = false
  firstText: { readonly line: number; readonly cell: Cell } | undefined
  readonly values = new Map<Cell, number>()

  /** Whether it has many different texts, nearly all of this form. */
  isMostly(form: RegExp): boolean {
    const texts = [...this.values.keys()].filter((cell) => typeof cell === 'string')
    return (
      texts.length > numberedClassesMax &&
      texts.filter((text) => form.test(text)).length > 0.9 * texts.length
    )
  }

  add(cell: Cell, line: number): void {
    if (typeof cell === 'number') {
      this.numbers += 1
      const before = cell - this.mean
      this.mean += before / this.numbers
      this.squares += before * (cell - this.mean)
      this.isWhole &&= Number.isInteger(cell)
      if (this.isFull && this.texts === 0) return
    } else if (cell === null) this.empty += 1
    else {
      this.texts += 1
      this.firstText ??= { line, cell }
    }
    const count = this.values.get(cell) ?? 0
    if (count > 0 || this.values.size < distinctMax) this.values.set(cell, count + 1)
    else this.isFull = true
  }
}

export class SiteSurvey {
  /** Rows without a target. */
  unlabelled = 0
  readonly #source: RowSource
  readonly #setup: Setup
  readonly #profiles: readonly Profile[]
  readonly #magnitudes: Float64Array
  /** The labels that this site gives away, by column. */
  readonly #labels = new Map<number, ReadonlyMap<string, number>>()

  private constructor(source: RowSource, setup: Setup) {
    const { length } = setup.columns
    this.#source = source
    this.#setup = setup
    this.#profiles = setup.columns.map(() => new Profile())
    this.#magnitudes = new Float64Array(length * histogram.bucketsCount + histogram.tailLength)
  }

  static async read(source: RowSource, setup: Setup): Promise<SiteSurvey> {
    const survey = new SiteSurvey(source, setup)
    survey.unlabelled = await eachRow(source, setup.columns, (row, line) => survey.#add(row, line))
    survey.#check()
    return survey
  }

  /** For each column: empty cells, numbers, their sum, whether it has texts, and whether it cannot hold classes. */
  counts(): Float64Array {
    const counts = this.#profiles.flatMap(({ empty, numbers, mean, texts, isWhole, values }) => {
      const isMany = !isWhole || values.size > numberedClassesMax
      return [empty, numbers, numbers * mean, Number(texts > 0), Number(isMany)]
    })
    return Float64Array.from(counts)
  }

  /** The squared distances from the means of all sites. */
  squares(means: Float64Array): Float64Array {
    return Float64Array.from(
      this.#profiles,
      ({ squares, numbers, mean }, at) => squares + numbers * (mean - (means[at] ?? 0)) ** 2,
    )
  }

  magnitudes(): Float64Array {
    return this.#magnitudes.slice()
  }

  /** `ranges` has a centre and a radius for each column. Each cell adds between -1 and 1. */
  async offsets(ranges: Float64Array, { isAbsolute }: { readonly isAbsolute: boolean }) {
    const sums = new Float64Array(this.#profiles.length)
    await eachRow(this.#source, this.#setup.columns, (cells) => {
      for (let at = 0; at < cells.length; at += 1) {
        const cell = cells[at]
        const radius = ranges[2 * at + 1] ?? 0
        if (typeof cell !== 'number' || !(radius > 0)) continue
        const offset = Math.max(-1, Math.min(1, (cell - ranges[2 * at]!) / radius))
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

  #add(cells: readonly Cell[], line: number): void {
    const { table } = this.#source
    const { columns, hasBudget } = this.#setup
    for (let at = 0; at < cells.length; at += 1) {
      const cell = cells[at] as Cell
      if (typeof cell === 'number' && Math.abs(cell) > numberMax)
        throw cellError(table, { column: columns[at]!, line, cell }, 'is beyond 1e30; scale it')
      this.#profiles[at]!.add(cell, line)
    }
    if (!hasBudget) return
    const weight = histogram.targetWeight(cells.length)
    const tail = cells.length * histogram.bucketsCount
    for (const [at, cell] of cells.entries())
      this.#magnitudes[at * histogram.bucketsCount + histogram.bucketOf(cell)]! +=
        at === cells.length - 1 ? weight : 1
    this.#magnitudes[tail + histogram.wholeBucketOf(cells.at(-1) as Cell)]! += weight
    this.#magnitudes[tail + histogram.tailLength - 1]! += weight
  }

  #check(): void {
    const { columns, categorical } = this.#setup
    const target = this.#profiles.at(-1)!
    if (target.numbers + target.texts === 0)
      throw new SiteError(`no row of its table has a value for ${shown(columns.at(-1)!)}`)
    for (const [at, profile] of this.#profiles.entries()) {
      const { firstText, numbers, texts, values } = profile
      const column = columns[at]!
      if (firstText === undefined || categorical.includes(column)) continue
      const isAmongNumbers = numbers > texts && values.size > fewValues
      if (!isAmongNumbers && !profile.isMostly(withUnit)) continue
      const what = isAmongNumbers ? 'a text among numbers' : 'a number with a sign or unit'
      const fault = `is ${what}; correct it, or start with --categorical or --ignore`
      throw cellError(this.#source.table, { column, ...firstText }, fault)
    }
  }

  #choose(index: number, blur?: (count: number) => number): ReadonlyMap<string, number> {
    const { columns, categorical } = this.#setup
    const profile = this.#profiles[index]
    if (profile === undefined) throw new SiteError('the question names no column')
    const { values, texts, isFull } = profile
    const name = shown(columns[index]!)
    const isTarget = index === columns.length - 1
    if (texts === 0 && values.size > numberedClassesMax && !categorical.includes(columns[index]!))
      throw new SiteError(
        `its column ${name} holds numbers, but text at another site; correct one, or start with --categorical or --ignore`,
      )
    // New rows have other dates. With a budget, the threshold alone decides.
    const isPlain = !isTarget && blur === undefined && !categorical.includes(columns[index]!)
    if (isPlain && profile.isMostly(date)) return new Map()
    // With a budget, one row could push another label out of a full list.
    if ((isFull && blur !== undefined) || (isTarget && values.size > classesMax))
      throw new SiteError(`its column ${name} has too many different values; leave it out`)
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

export function byCount(a: readonly [string, number], b: readonly [string, number]): number {
  return b[1] - a[1] || (a[0] < b[0] ? -1 : 1)
}
