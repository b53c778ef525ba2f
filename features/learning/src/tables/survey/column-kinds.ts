// Decides what a column holds, from its name and from the forms of its cells at all sites. Pure.

import { dateOrders, type ReadingRules, shown } from '@myelin/tables'
import { isCurrency } from '../cells/amounts.ts'
import { anyUnit, type NumberRules } from '../schema.ts'
import { mayNameId, namesCode, namesId, namesMoment, namesPeriod } from './column-names.ts'
import type { ColumnProfile, Forms } from './column-profile.ts'

/** A column that a person has to look at. `fault` follows "the column has". */
export interface Doubt {
  readonly kind: 'doubt'
  readonly fault: string
  readonly example: keyof ColumnProfile['examples']
}

export type ColumnKind =
  | { readonly kind: 'category' | 'id' }
  | { readonly kind: 'number'; readonly rules: NumberRules }
  | Doubt

export interface ColumnFacts {
  readonly name: string
  readonly forms: Forms
  readonly units: readonly string[]
  /** What the user has called it. */
  readonly declared: 'category' | 'number' | undefined
}

type Evidence = Pick<Forms, 'ambiguous' | 'onlyFirst' | 'onlySecond'>

const doubt = (example: Doubt['example'], fault: string): Doubt => ({
  kind: 'doubt',
  example,
  fault,
})
const strayText = doubt(
  'text',
  'a text among numbers (correct it, name it with --missing, or start with --numeric, --categorical or --ignore)',
)
const openOrder = doubt(
  'ambiguous',
  'dates in which the day or the month may come first (pass --date-order at each site)',
)
export const openMark: Doubt = doubt(
  'ambiguous',
  'amounts with an ambiguous decimal mark (pass --decimal at each site)',
)
const category = { kind: 'category' } as const
/** More different words after numbers are parts of texts, such as addresses. */
const unitsMax = 4

export function inputKindOf(facts: ColumnFacts, rules: ReadingRules): ColumnKind {
  const { name, forms, declared } = facts
  if (declared === 'category') return category
  if (declared === 'number') return numberKindOf(facts, rules)
  if (holdsDates(facts)) {
    const isUtc = forms.utc > 0 && forms.utc === forms.dates
    return dateKindOf(forms, rules, {
      isUtc,
      skipsTexts: filledOf(forms) > forms.dates + forms.stamps,
    })
  }
  const isWhole = forms.fractions === 0 && facts.units.length === 0
  if (isWhole && isId(facts)) return { kind: 'id' }
  if (isWhole && namesId(name)) return category
  if (forms.padded > 0 && (namesCode(name) || forms.manyNumbers === 0)) return category
  return numberKindOf(facts, rules)
}

/** Whole numbers may still turn out to be classes. */
export function targetKindOf(
  facts: ColumnFacts,
  rules: ReadingRules,
  isRegression: boolean,
): ColumnKind {
  const { forms, declared } = facts
  const areCodes =
    (forms.amounts + forms.blanks > 0 && forms.manyNumbers === 0) ||
    (forms.padded > 0 && forms.manyValues === 0)
  return declared === 'category' || (areCodes && !isRegression)
    ? category
    : numberKindOf(facts, rules)
}

/** A doubt about such a column ends the training. Any other one can still be read as texts. */
export function holdsNumbers({ forms, declared }: ColumnFacts): boolean {
  return declared === 'number' || forms.numericSites > 0
}

export function holdsDates({ name, forms }: ColumnFacts): boolean {
  const filled = filledOf(forms)
  if (forms.dates > 0) return forms.dates + forms.stamps > filled / 2
  const isCompact = forms.compact === filled && forms.manyNumbers > 0 && !namesId(name)
  return filled > 0 && forms.stamps === filled && (isCompact || namesMoment(name))
}

export function dateKindOf(
  evidence: Evidence,
  rules: ReadingRules,
  { isUtc = false, skipsTexts = false } = {},
): ColumnKind {
  const order = shownBy(evidence, dateOrders, rules.dateOrder)
  if (order === undefined && evidence.ambiguous > 0) return openOrder
  const date = { ...(order && { order }), ...(isUtc && { isUtc }) }
  return { kind: 'number', rules: { date, ...(skipsTexts && { skipsTexts }) } }
}

/** The rule that the cells show, none if they show both, and `usual` if they show neither. */
export function shownBy<Rule>(
  { onlyFirst, onlySecond }: Omit<Evidence, 'ambiguous'>,
  [first, second]: readonly [Rule, Rule],
  usual?: Rule,
): Rule | undefined {
  if (onlyFirst > 0) return onlySecond > 0 ? undefined : first
  return onlySecond > 0 ? second : usual
}

/** The cells that have a value. */
export function filledOf({ numbers, amounts, dates, codes, words }: Forms): number {
  return numbers + amounts + dates + codes + words
}

function numberKindOf({ forms, units, declared }: ColumnFacts, rules: ReadingRules): ColumnKind {
  const numbers = forms.numbers + forms.amounts
  const texts = filledOf(forms) - numbers
  const isMixed = units.length > 1 || (units[0] === '%' && forms.aboveOne > 0)
  if (numbers === 0) return category
  if (declared !== 'number' && (texts > 0 || isMixed)) {
    const areCodes =
      forms.codes >= Math.max(3, numbers / 20, forms.words) &&
      (forms.fractions === 0 || forms.manyTexts > 0)
    const areTexts =
      (forms.manyTexts > 0 && texts > numbers) ||
      units.filter((unit) => !isCurrency(unit)).length > unitsMax
    if (forms.manyNumbers === 0 || areCodes || areTexts) return category
    if (texts > 0) return strayText
    const which =
      units.length > 1
        ? `the units ${units.slice(0, unitsMax).map(shown).join(' and ')}`
        : 'numbers with and without %'
    return doubt('unit', `${which} (convert them, or start with --ignore)`)
  }
  const decimal = shownBy(forms, ['.', ','] as const, forms.amounts > 0 ? rules.decimal : undefined)
  if (decimal === undefined && forms.ambiguous > 0) return openMark
  const unit = units.length > 1 ? anyUnit : units[0]
  return {
    kind: 'number',
    rules: {
      ...(unit && { unit }),
      ...(decimal && { decimal }),
      ...((texts > 0 || declared === 'number') && { skipsTexts: true }),
    },
  }
}

/** Whole numbers that lie close together would repeat if they were measurements. Their order does not matter. */
function isId({ name, forms }: ColumnFacts): boolean {
  const { repeats, likelyRepeats, manyNumbers } = forms
  if (manyNumbers === 0 || forms.numbers + forms.amounts < filledOf(forms)) return false
  if (repeats === 0 && (namesId(name) || mayNameId(name))) return true
  const isDense = likelyRepeats >= 10 && repeats <= likelyRepeats / 20
  const isSerial = forms.serials >= Math.max(50, filledOf(forms))
  return (isDense || isSerial) && !namesPeriod(name)
}
