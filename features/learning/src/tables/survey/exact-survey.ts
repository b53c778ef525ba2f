// The survey without a budget: finds the kind, the scaling and the categories of each column from sums over all sites.

import { dateOrders, type ReadingRules, shown, unusable } from '@myelin/tables'
import { daySeconds } from '../cells/dates.ts'
import { readingBy } from '../cells/readings.ts'
import {
  binsMax,
  columnBinsMax,
  columnSampleMax,
  dateBinsMax,
  numberedClassesMax,
} from '../limits.ts'
import type { Setup, Sum } from '../questions.ts'
import type { InputColumn, NumberRules, ScaledColumn } from '../schema.ts'
import {
  type ColumnFacts,
  type ColumnKind,
  filledOf,
  holdsDates,
  holdsNumbers,
  inputKindOf,
  shownBy,
  targetKindOf,
} from './column-kinds.ts'
import { namesId } from './column-names.ts'
import { type Forms, noForms, type View } from './column-profile.ts'
import { type Distribution, findDistributions } from './distributions.ts'
import {
  asNumbers,
  categoryColumn,
  classesColumn,
  classesIn,
  gatherLabels,
  gatherRules,
} from './labels.ts'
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

interface Measured extends ColumnFacts, Distribution {
  readonly rules: NumberRules
}

/** A bin, or a point of a fine cycle, should have so many rows. */
const binRowsMin = 40
/** Like trees, networks with bins do not follow a value beyond so many deviations. The other models do. */
const binnedBound = 3

export async function surveyExactly(sum: Sum, setup: Setup, wishes: Wishes): Promise<Survey> {
  const { columns } = setup
  const last = columns.length - 1
  const rules = await gatherRules(sum)
  const facts = await gatherFacts(sum, setup, wishes)
  const read = kindsOf(facts, rules, wishes)
  const isGrave = (at: number) =>
    holdsNumbers(facts[at]!) || (at === last && wishes.task === 'regression')
  const doubts = await settleDoubts(sum, columns, read, isGrave)
  const kinds = read.map((one, at) =>
    one.kind === 'doubt' ? asText(facts[at]!, at === last) : one,
  )
  const { name, forms } = facts[last]!
  const rows = filledOf(forms) + forms.blanks
  const isText = kinds[last]!.kind === 'category'
  if (isText && wishes.task === 'regression') throw textTarget(name)
  const mayBeNumbered =
    forms.numbers === rows && forms.fractions + forms.manyValues === 0 && wishes.task === undefined
  const labels = await gatherLabels(
    sum,
    kinds.flatMap(({ kind }, at) =>
      kind === 'category' || (at === last && mayBeNumbered) ? [at] : [],
    ),
  )
  const counts = isText ? labels.get(last)! : asNumbers(labels.get(last) ?? new Map())
  if (mayBeNumbered && counts.size <= Math.min(numberedClassesMax, Math.max(2, rows / 4)))
    kinds[last] = { kind: 'category' }
  const measured = await measure(sum, facts, kinds)
  const number = measured.get(last)
  if (number?.deviation === 0) throw unusable(`all rows have the same value for ${shown(name)}`)
  const target = number
    ? scaledColumn(number)
    : classesColumn(name, wishes.classes ?? classesIn(name, counts))
  const varied = [...measured].filter(
    ([at, { quantiles }]) => at < last && new Set(quantiles).size > 2,
  ).length
  const bins = Math.floor(Math.min(columnBinsMax, binsMax / varied, rows / binRowsMin))
  const dates = [...measured.values()].filter((own) => own.rules.date).length
  const dateBins = Math.max(
    bins,
    Math.floor(Math.min(dateBinsMax / dates, rows / (4 * binRowsMin))),
  )
  const isCoarse = rows < 8 * binRowsMin || wishes.activation === 'none'
  const found = facts.slice(0, -1).map((column, at) => {
    if (kinds[at]!.kind === 'id')
      return holdsDates(column) ? 'new rows have other dates' : rowNumberReason
    const own = measured.get(at)
    return own
      ? numberInputs(own, own.rules.date ? dateBins : bins, isCoarse)
      : categoryColumn(column.name, labels.get(at)!, {
          rows,
          isDeclared: column.declared === 'category',
        })
  })
  const notes = doubts.concat([...measured].flatMap(([at, own]) => notesOn(own, at === last)))
  return surveyOf(columns, { found, target, counts, labels, rules, rows, notes }, wishes)
}

function asText(column: ColumnFacts, isTarget: boolean): ColumnKind {
  return {
    kind: !isTarget && holdsDates(column) && column.forms.manyValues > 0 ? 'id' : 'category',
  }
}

async function gatherFacts(sum: Sum, setup: Setup, wishes: Wishes): Promise<ColumnFacts[]> {
  const { columns } = setup
  const keys = Object.keys(noForms())
  const { length } = columns
  const counts = await sum({ kind: 'forms', numbers: new Float64Array() }, keys.length * length)
  const forms = columns.map(
    (_, column) =>
      Object.fromEntries(keys.map((key, at) => [key, counts[column * keys.length + at]])) as Forms,
  )
  // A word after a number may be a name, so sites give units only for columns that are mostly numbers.
  const hasUnits = (own: Forms, at: number) =>
    own.amounts > own.padded &&
    (own.amounts + own.numbers > filledOf(own) / 2 || wishes.numeric?.includes(columns[at]!))
  const units = await gatherLabels(
    sum,
    forms.flatMap((own, at) => (hasUnits(own, at) ? [length + at] : [])),
  )
  return columns.map((name, at) => ({
    name,
    forms: forms[at]!,
    units: [...(units.get(length + at)?.keys() ?? [])].sort(),
    declared: declaredAs(name, setup, wishes),
  }))
}

function kindsOf(
  facts: readonly ColumnFacts[],
  given: ReadingRules,
  { task }: Wishes,
): ColumnKind[] {
  // A column that does not show its rule takes that of the others.
  const evidence = (areDates: boolean) => {
    const some = facts.filter(
      (one) => holdsDates(one) === areDates && one.forms.codes + one.forms.words === 0,
    )
    const total = (key: keyof Forms) => some.reduce((sum, { forms }) => sum + forms[key], 0)
    return { onlyFirst: total('onlyFirst'), onlySecond: total('onlySecond') }
  }
  const rules = {
    dateOrder: shownBy(evidence(true), dateOrders, given.dateOrder),
    decimal: shownBy(evidence(false), ['.', ','] as const, given.decimal),
  }
  const inputs = facts.slice(0, -1).map((one) => inputKindOf(one, rules))
  // If every column counts up, the table is a series of measurements.
  const isSeries = inputs.every(({ kind }) => kind === 'id')
  const kept = inputs.map(
    (kind, at): ColumnKind =>
      isSeries && !namesId(facts[at]!.name) ? { kind: 'number', rules: {} } : kind,
  )
  return [...kept, targetKindOf(facts.at(-1)!, rules, task === 'regression')]
}

async function measure(
  sum: Sum,
  facts: readonly ColumnFacts[],
  kinds: readonly ColumnKind[],
): Promise<Map<number, Measured>> {
  const numbers = kinds.flatMap((one, column) =>
    one.kind === 'number' ? [{ column, rules: one.rules }] : [],
  )
  const views = numbers.map(
    ({ column, rules: { date, decimal } }): View => ({
      column,
      isDate: date !== undefined,
      reading: readingBy[date?.order ?? decimal ?? '.'],
      marker: 0,
    }),
  )
  const found = await findDistributions(sum, views, facts.length - 1)
  return new Map(
    numbers.map(({ column, rules }, at) => [column, { ...facts[column]!, ...found[at]!, rules }]),
  )
}

/** Dates are always cut, so that a trend is not continued without end. */
function scaledColumn({
  name,
  rules,
  mean,
  deviation,
  marker,
  range,
  outliers,
}: Measured): ScaledColumn {
  const isCut = range !== undefined && (outliers > 0 || rules.date !== undefined)
  return {
    kind: 'number',
    name,
    mean,
    scale: deviation || 1,
    ...rules,
    ...(marker !== 0 && { marker }),
    ...(range && { range }),
    ...(isCut && { isCut }),
  }
}

function numberInputs(column: Measured, bins: number, isCoarse: boolean): InputColumn[] | string {
  const { forms, quantiles, marker, deviation } = column
  const hasGaps = forms.empty + forms.blanks + skippedIn(column) > 0 || marker !== 0
  if (column.rows === 0) return 'too few sites have values in it'
  if (deviation === 0 && !hasGaps) return 'all rows have the same value'
  const picked = Array.from({ length: bins < 2 ? 0 : bins + 1 }, (_, at) => {
    const place = (at * (quantiles.length - 1)) / bins
    if (bins < quantiles.length) return quantiles[Math.round(place)]!
    const [low, high] = [quantiles[Math.floor(place)]!, quantiles[Math.ceil(place)]!]
    return Math.round(low + (place % 1) * (high - low))
  })
  const days = (quantiles.at(-1)! - quantiles[0]!) / daySeconds
  // A cycle that does not come round again would only repeat the trend.
  const periods = [forms.timed > 0 && 'day', days >= 12 && 'week', days >= 450 && 'year'] as const
  const number = withBins({ ...scaledColumn(column), hasGaps, bound: binnedBound }, picked)
  return withCycles(
    number,
    periods.filter((period) => period !== false),
    isCoarse,
  )
}

function skippedIn({ forms, rules }: Measured): number {
  return filledOf(forms) - (rules.date ? forms.dates + forms.stamps : forms.numbers + forms.amounts)
}

function notesOn(column: Measured, isTarget: boolean): string[] {
  const { name, marker, outliers, rules } = column
  const skipped = skippedIn(column)
  const notes = [
    marker !== 0 && `${marker} lies far from all other values, and counts as an empty cell`,
    outliers > 0 &&
      `values far from all others are cut off${isTarget ? ', also for the figures of this report' : ''}; check them (${column.rows > columnSampleMax ? 'by a sample, about ' : ''}${outliers} of ${Math.round(column.rows)} cells)`,
    skipped > 0 &&
      `cells that are no ${rules.date ? 'dates' : 'numbers'} count as empty: ${skipped}`,
  ]
  return notes.filter((note) => note !== false).map((note) => `in ${shown(name)}, ${note}`)
}
