// What one reading of its table tells a site about a column, in bounded memory.

import type { Cell, ReadingRules } from '@myelin/tables'
import { amountOf, isBlankWord } from '../cells/amounts.ts'
import { codeOf } from '../cells/coder.ts'
import { daySeconds, momentOf, secondsOfNumber } from '../cells/dates.ts'
import { onlyReading, type Readings } from '../cells/readings.ts'
import { categoriesMax, distinctMax, numberedClassesMax } from '../limits.ts'
import { bucketOf, buckets, dateBucketOf } from './magnitudes.ts'
import { ValueSample, type Weighted } from './value-sample.ts'

/** Counts that add up over sites. Each cell is one of the first seven. */
export function noForms() {
  return {
    empty: 0,
    /** Such as `-` and `unknown`. */
    blanks: 0,
    numbers: 0,
    amounts: 0,
    dates: 0,
    /** Texts such as `PC 17599`. */
    codes: 0,
    words: 0,
    /** Numbers and amounts that are not whole, and numbers too large for a share. */
    fractions: 0,
    aboveOne: 0,
    /** Amounts such as 007. */
    padded: 0,
    /** Numbers that can be dates, and those of the form 20240131. */
    stamps: 0,
    compact: 0,
    /** Dates with a time, and those in UTC. */
    timed: 0,
    utc: 0,
    /** Dates and amounts that have only their first reading, only their second one, or two. */
    onlyFirst: 0,
    onlySecond: 0,
    ambiguous: 0,
    /** Sites with more than a few different numbers or texts, and with too many values for numbered classes. */
    manyNumbers: 0,
    manyTexts: 0,
    manyValues: 0,
    /** Sites with many different values, which are mostly numbers, or nearly all have a sign or a short unit. */
    numericSites: 0,
    /** The values that repeat an earlier one, and how many whole numbers would if they were measurements. */
    repeats: 0,
    likelyRepeats: 0,
    /** Whole numbers that rise through a table from far above 0, as serial numbers with gaps do. */
    serials: 0,
  }
}

export type Forms = ReturnType<typeof noForms>

/** Which values of a column a question is about. */
export interface View {
  readonly column: number
  readonly isDate: boolean
  readonly reading: keyof Readings
  /** A number that does not count. 0 is none. */
  readonly marker: number
}

interface Example {
  readonly line: number
  readonly cell: string
}

/** A column of so few numbers beside texts holds categories, as in 0, 1, 2, 3+. */
const fewValues = 12
const code = /\p{L}.*\d|\d.*\p{L}|\d[-/ ]\d|\d{16}|\d\.\d+\.\d/u
const codeCharsMax = 64
const shortAmount = /^[^\p{L}\d]{0,3}\d[\d.,]* ?[^\d\s.,]{0,6}$/u

export class ColumnProfile {
  readonly values: Map<Cell, number> = new Map()
  readonly units: Map<string, number> = new Map()
  /** The first cell of each kind that can make the column doubtful. */
  readonly examples: Partial<Record<'ambiguous' | 'text' | 'unit', Example>> = {}
  /** Whether it has more different values than are counted. */
  isFull = false
  /** Whole numbers that exceed the one before. One more row changes this by at most 1. */
  rises = 0
  readonly #forms = noForms()
  readonly #rules: ReadingRules
  readonly #numbers: ValueSample
  readonly #dates: ValueSample
  readonly #someNumbers = new Set<number>()
  /** With their forms, so that a category is examined once. */
  readonly #someTexts = new Map<string, 'codes' | 'words'>()
  #lastWhole = Infinity
  #sorted: { readonly key: string; readonly parts: readonly Weighted[] } | undefined

  constructor(rules: ReadingRules, sampleSize: number) {
    this.#rules = rules
    this.#numbers = new ValueSample(sampleSize)
    this.#dates = new ValueSample(sampleSize)
  }

  /** Returns the bucket of a text for a survey with a budget. It depends on this cell alone. */
  add(cell: Cell, text: string | undefined, line: number): number | undefined {
    const mayBeId = this.#forms.fractions === 0 && this.#forms.repeats < distinctMax
    if (typeof cell !== 'number' || !this.isFull || mayBeId || this.#someTexts.size > 0)
      this.#count(codeOf(cell, text))
    if (typeof cell === 'string') return this.#addText({ cell, line })
    const forms = this.#forms
    if (cell === null) {
      forms.empty += 1
      return buckets.empty
    }
    forms.numbers += 1
    if (Math.abs(cell) > 1) forms.aboveOne += 1
    this.#addNumber(cell, cell)
    const seconds = secondsOfNumber(cell)
    if (Number.isNaN(seconds)) return undefined
    forms.stamps += 1
    if (cell < 1e8) forms.compact += 1
    if (seconds % daySeconds !== 0) forms.timed += 1
    return undefined
  }

  forms(): Forms {
    const wholes = Float64Array.from(
      this.values
        .keys()
        .filter((cell) => cell !== null)
        .map(Number)
        .filter(Number.isInteger),
    ).sort()
    const { length } = wholes
    // The birthday problem, for values that are spread over twice their interquartile range.
    const spread = 2 * (wholes[Math.floor(0.75 * length)]! - wholes[Math.floor(0.25 * length)]!)
    const count = this.#forms.numbers + this.#forms.amounts
    const isSerial = this.rises === count - 1 && 2 * wholes[0]! > this.#lastWhole
    return {
      ...this.#forms,
      numericSites: Number(this.#isNumeric()),
      serials: isSerial ? count : 0,
      manyNumbers: Number(this.#someNumbers.size > fewValues),
      manyTexts: Number(this.#someTexts.size > fewValues),
      manyValues: Number(this.values.size > numberedClassesMax),
      likelyRepeats: spread > 0 ? Math.round(length ** 2 / 2 / spread) : 0,
    }
  }

  /** The sample, in rising order. */
  sorted({ isDate, reading, marker }: View): readonly Weighted[] {
    const key = `${isDate} ${reading} ${marker}`
    if (this.#sorted?.key === key) return this.#sorted.parts
    const numbers = this.#numbers.parts(reading).map(({ values, weight }) => ({
      values: isDate ? values.map(secondsOfNumber) : values,
      weight,
    }))
    const counts = (value: number) => !Number.isNaN(value) && (marker === 0 || value !== marker)
    const parts = [...numbers, ...(isDate ? this.#dates.parts(reading) : [])].map(
      ({ values, weight }) => ({ values: values.filter(counts).sort(), weight }),
    )
    this.#sorted = { key, parts }
    return parts
  }

  #isNumeric(): boolean {
    const { numbers, blanks, amounts, dates, codes, words } = this.#forms
    const others = blanks + amounts + dates + codes + words
    if (numbers > others) return this.values.size > (others > 0 ? fewValues : numberedClassesMax)
    const texts = [...this.values.keys()].filter((cell) => typeof cell === 'string')
    const short = texts.filter((text) => shortAmount.test(text))
    return texts.length > numberedClassesMax && short.length > 0.9 * texts.length
  }

  #count(value: Cell): void {
    const count = this.values.get(value) ?? 0
    if (count > 0 && value !== null) this.#forms.repeats += 1
    if (count > 0 || this.values.size < distinctMax) this.values.set(value, count + 1)
    else this.isFull = true
  }

  #addNumber(first: number, second: number): void {
    const value = Number.isNaN(first) ? second : first
    this.#numbers.add(first, second)
    if (this.#someNumbers.size <= fewValues) this.#someNumbers.add(value)
    if (Number.isInteger(value)) {
      if (value > this.#lastWhole) this.rises += 1
      this.#lastWhole = value
    } else this.#forms.fractions += 1
  }

  #addText(example: Example): number {
    const { cell } = example
    const forms = this.#forms
    const known = this.#someTexts.get(cell)
    if (known !== undefined) {
      forms[known] += 1
      return buckets.text
    }
    if (isBlankWord(cell)) {
      forms.blanks += 1
      return buckets.blank
    }
    const moment = momentOf(cell, this.#rules.dateOrder)
    const amount = moment ? undefined : amountOf(cell, this.#rules.decimal)
    if (amount !== undefined) {
      forms.amounts += 1
      if (/^0\d+$/.test(cell)) forms.padded += 1
      this.#addNumber(amount.first, amount.second)
      this.#addUnit(amount.unit, example)
      return this.#addReadings(amount, example) === 'ambiguous'
        ? buckets.ambiguous
        : bucketOf(onlyReading(amount))
    }
    this.examples.text ??= example
    if (moment !== undefined) {
      forms.dates += 1
      if (moment.hasTime) forms.timed += 1
      if (moment.offset === 0) forms.utc += 1
      this.#dates.add(moment.first, moment.second)
      return dateBucketOf(this.#addReadings(moment, example), moment.hasTime)
    }
    const form = code.test(cell.slice(0, codeCharsMax)) ? 'codes' : 'words'
    forms[form] += 1
    if (this.#someTexts.size <= categoriesMax) this.#someTexts.set(cell, form)
    return buckets.text
  }

  #addUnit(unit: string, example: Example): void {
    if (unit === '') return
    const count = this.units.get(unit) ?? 0
    if (count === 0 && this.units.size < 2) this.examples.unit = example
    if (count > 0 || this.units.size < categoriesMax) this.units.set(unit, count + 1)
  }

  #addReadings({ first, second }: Readings, example: Example) {
    if (first === second) return 'clear'
    const form = Number.isNaN(first)
      ? 'onlySecond'
      : Number.isNaN(second)
        ? 'onlyFirst'
        : 'ambiguous'
    this.#forms[form] += 1
    if (form === 'ambiguous') this.examples.ambiguous ??= example
    return form
  }
}
