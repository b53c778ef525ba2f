// Numbers that a file has as texts: with a currency, a percent sign or a unit, in brackets, or with zeros in front.

import { type Mark, markersOf, numberOf } from '@myelin/tables'
import type { Readings } from './readings.ts'

export interface Amount extends Readings {
  /** In one spelling, such as `$`, `%` or `month`. It is empty for 007 and (12). */
  readonly unit: string
}

const codes =
  'USD|EUR|GBP|JPY|CNY|RMB|INR|CHF|CAD|AUD|NZD|SEK|NOK|DKK|PLN|CZK|HUF|BRL|MXN|ZAR|RUB|KRW|SGD|HKD|TRY|AED'
const currency = `[A-Z]{0,2}\\p{Sc}|${codes}|(?:kr|Fr|Rs|Rp)\\.?|zł|Kč|円|元`
/** Other units need a space in front, because 12A and 3rd are codes. */
const joinedUnit =
  '%|‰|°[CF]?|[kmµ]?g|[kcm]?m[²³]?|m[lL]|lbs?|oz|ft|mi|mph|km/h|ms|sec|min|h|yrs?|kWh?|hp|cc|[kKMGT]B'
const pattern = new RegExp(
  `^(?<before>[-+(]?) *(?<prefix>${currency}|%)? *(?<inner>[-+(]?) *(?<digits>[.,]?\\d(?:[\\d.,'’ ]*\\d)?)` +
    `(?<factor>[kKMB]|bn)??(?<close>[-)]?)(?<suffix> *(?:${currency}|${joinedUnit})| \\p{L}[\\p{L}/²³]{0,11}\\.?)? *(?<after>[-)]?)$`,
  'u',
)
const wholeCurrency = new RegExp(`^(?:${currency})$`, 'u')
/** The accounting format of Excel writes zero so. */
const accountingZero = new RegExp(`^(?:(${currency}) *-|- *(${currency}))$`, 'u')
const symbols = new Map(
  Object.entries({ USD: '$', US$: '$', EUR: '€', GBP: '£', JPY: '¥', INR: '₹' }),
)
const exponents: Readonly<Record<string, number>> = { k: 3, K: 3, M: 6, B: 9, bn: 9 }
const signs = new Map([
  ['', 1],
  ['+', 1],
  ['-', -1],
  ['()', -1],
])
const amountCharsMax = 48

const usualMarkers = markersOf()
const blank =
  /^(?:[-–—−._*?/]+|n[./]? ?[ad]\.?|k\. ?a\.|none|null|nil|nan|missing|unknown|unk|undefined|tbd|no data|\(?(?:blank|empty)\)?|not (?:available|applicable|measured|recorded|reported|known|done|tested)|#[\p{L}/0]+[!?]|0000-00-00.*)$/iu

/** Whether a text says that there is no value. That holds among numbers and dates; elsewhere `None` is a category. */
export function isBlankWord(text: string): boolean {
  return blank.test(text) || usualMarkers.has(text)
}

export function isCurrency(unit: string): boolean {
  return wholeCurrency.test(unit)
}

/** A percentage is a fraction, as in a workbook. With `decimal`, both readings have that mark. */
export function amountOf(text: string, decimal?: Mark): Amount | undefined {
  if (text.length > amountCharsMax) return undefined
  const parts = pattern.exec(text.replace(/[−–]/, '-'))?.groups
  if (parts === undefined) {
    const zero = accountingZero.exec(text)
    return zero ? { first: 0, second: 0, unit: unitOf(zero[1] ?? zero[2]!) } : undefined
  }
  const { before, prefix, inner, digits = '', factor = '', close, suffix, after } = parts
  const sign = signs.get(`${before}${inner}${close}${after}`)
  const unit = unitOf(prefix ?? suffix?.trim() ?? '')
  if (
    sign === undefined ||
    (suffix && unitOf(suffix.trim()) !== unit) ||
    (factor && !isCurrency(unit))
  )
    return undefined
  const exponent = unit === '%' ? -2 : (exponents[factor] ?? 0)
  const read = (mark: Mark): number => {
    const value = numberOf(digits.replace(/^0+(?=\d)/, ''), decimal ?? mark) ?? Number.NaN
    return sign * (exponent === 0 ? value : Number((value * 10 ** exponent).toPrecision(15))) + 0
  }
  const [first, second] = [read('.'), read(',')]
  if (Number.isNaN(first) && Number.isNaN(second)) return undefined
  // $1,250 is a thousand and more wherever these signs stand in front.
  const isGrouped = /^[$£¥₹]$/.test(prefix ?? '') && digits.includes(',') && !Number.isNaN(first)
  return { first, second: isGrouped ? first : second, unit }
}

function unitOf(written: string): string {
  if (isCurrency(written)) return symbols.get(written) ?? written
  // Milli is not mega, and a bit is no byte.
  if (/^(?:[mM](?:Wh?|V|Pa|J|Hz)|[MGT][bB])$/.test(written)) return written
  return written.toLowerCase().replace(/(?<=\p{L}{2})s?\.?$/u, '')
}
