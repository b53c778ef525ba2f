// What the text of one cell means: nothing, a number in some locale, or itself.

/** As pandas, R, databases and Excel in several languages write an empty cell. */
const usualMarkers = [
  ...['NA', 'N/A', 'n/a', 'n.a.', '<NA>', 'NaN', 'nan', 'NAN', '-nan', '-NaN', 'NaT'],
  ...['null', 'NULL', 'Null', '\\N', '?'],
  ...['#N/A', '#NA', '#NV', '#N/D', '#N/B', '#Н/Д', '#DIV/0!', '#NULL!', '#NUM!', '#VALUE!'],
]

/** Up to 15 digits, a double holds exactly. */
const exactDigits = 15
const powersOfTen = Array.from({ length: exactDigits + 1 }, (_, power) => Number(`1e${power}`))
const patterns = { '.': numberPattern('\\.', ','), ',': numberPattern(',', '\\.') }
const address = /^(?:(?:1?\d?\d|2[0-4]\d|25[0-5])(?:\.|$)){4}$/

/** A decimal mark. */
export type Mark = '.' | ','

/** The cells that stand for an empty one. A marker such as -999 is also there as a number, and so matches -999.0. */
export type Markers = ReadonlySet<string | number>

export function markersOf(missing: readonly string[] = usualMarkers): Markers {
  const texts = missing.map(cleanText)
  return new Set(['', ...texts, ...texts.flatMap((text) => numberOf(text, '.') ?? [])])
}

/** A cell that is only copied. It is a number only if that prints as the same text. */
export function copiedCell(text: string): string | number | null {
  if (text === '') return null
  const number = Number(text)
  return Math.abs(number) <= Number.MAX_SAFE_INTEGER && `${number}` === text ? number : text
}

/** A text in the one form in which it is compared. */
export function cleanText(text: string): string {
  const trimmed = text.trim()
  if (!/[^ -~]/.test(trimmed)) return trimmed
  return trimmed
    .replace(/\r\n?/g, '\n')
    .replace(/[\u00a0\u202f]/g, ' ')
    .normalize('NFC')
}

/** The name of a column. pandas calls its index "Unnamed: 0" after it has read it from a file. */
export function columnName(text: string): string {
  const name = cleanText(text)
  return /^(?:Unnamed: 0(?:\.\d+)?|__index_level_0__)$/.test(name) ? '' : name
}

/**
 * The fast path for most cells: digits, with a minus and the decimal mark whose code is given. Returns NaN
 * for anything else, which may still be a number.
 */
export function plainNumber(text: string, markCode: number): number {
  const { length } = text
  const start = text.charCodeAt(0) === 0x2d ? 1 : 0
  let digits = 0
  let markAt = length
  for (let at = start; at < length; at += 1) {
    const code = text.charCodeAt(at)
    if (code >= 0x30 && code <= 0x39) digits = digits * 10 + (code - 0x30)
    else if (code === markCode && markAt === length) markAt = at
    else return Number.NaN
  }
  if (markAt === start || (markAt > start + 1 && text.charCodeAt(start) === 0x30)) return Number.NaN
  if (length - start > exactDigits) {
    if (markAt === length || markAt > exactDigits) return Number.NaN
    return Number(markCode === 0x2e ? text : text.replace(',', '.')) + 0
  }
  // Both are exact, so their quotient is the nearest double.
  const value = markAt === length ? digits : digits / powersOfTen[length - markAt - 1]!
  return start === 1 ? 0 - value : value
}

/** The number that a clean text is with this decimal mark. Codes such as 007 are none. */
export function numberOf(text: string, mark: Mark): number | undefined {
  const first = text.charCodeAt(0)
  // Of the characters that can begin a number, only a minus sign and wide forms lie above the digits.
  if (first > 0x39 && first !== 0x2212 && first < 0xff0b) return undefined
  const match = patterns[mark].exec(text) ?? patterns[mark].exec(usualForm(text))
  if (match === null || address.test(text)) return undefined
  const [, sign, grouped = '', fraction, exponent] = match
  const whole = grouped.replace(/\D/g, '')
  if (whole === '' && !fraction) return undefined
  const value = Number(`${whole}.${fraction ?? ''}e${exponent ?? 0}`)
  if (!Number.isFinite(value)) return undefined
  const isInteger = fraction === undefined && exponent === undefined
  if (isInteger && !Number.isSafeInteger(value)) return undefined
  return sign === '-' || sign === '\u2212' ? 0 - value : value
}

export function isNumber(text: string): boolean {
  return (numberOf(text, '.') ?? numberOf(text, ',')) !== undefined
}

/**
 * Wide digits, and the (1.5) and 1.5- of accounting. Without a mark, (1) and 1- are more likely names of
 * categories.
 */
function usualForm(text: string): string {
  if (/^[\uff0b-\uff19]+$/.test(text)) return text.normalize('NFKC')
  return /[.,]\d/.test(text) ? text.replace(/^\((.*)\)$|^(.*)-$/, '-$1$2') : text
}

function numberPattern(mark: string, other: string): RegExp {
  const groups = [other, '[ \u00a0\u202f\u2009]', "['\u2019]"].map(
    (separator) => `[1-9]\\d{0,2}(?:${separator}\\d{3})+`,
  )
  // India writes 12,34,567.
  if (other === ',') groups.push('[1-9]\\d?(?:,\\d\\d)+,\\d{3}')
  const whole = `0|[1-9]\\d*|${groups.join('|')}`
  return new RegExp(`^([-+\u2212])?(${whole})?(?:${mark}(\\d*))?(?:[eE]([-+]?\\d+))?$`)
}
