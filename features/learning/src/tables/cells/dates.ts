// Dates and times as seconds since 1970 on the clock that the cell shows. `Date.parse` is of no use here: it
// guesses the order of day and month, depends on the zone of the machine, and takes "Room 12" for a date.

import type { DateOrder } from '@myelin/tables'
import { type Readings, readingBy } from './readings.ts'

export const daySeconds = 86_400

export interface Moment extends Readings {
  /** Whether it has a time other than midnight. */
  readonly hasTime: boolean
  /** How many seconds its clock is ahead of UTC, if it says so. */
  readonly offset?: number | undefined
}

const dateCharsMax = 64
const time =
  /(?:^|T|,? (?:at )?|(?<=\d{4}):)(\d{1,2}):([0-5]\d)(?::([0-5]\d(?:[.,]\d+)?))? ?(?:([AaPp])\.?[Mm]\.?)? ?(Z|[A-Z]{3,4})?(?:([-+])(\d\d?):?(\d\d)?)?(?: ?[[(][\w/ +-]+[\])]| [A-Z]{3,4})?( \d{4})?$/
const weekday = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? /i
const yearFirst = /^(\d{4})[-/.年] ?(\d\d?)[-/.月] ?(\d\d?)[日.]?$/
const yearLast = /^(\d\d?)([-/.]) ?(\d\d?)\2 ?(\d{4}|\d\d)$/
const yearAndMonth =
  /^(?:(?<year>(?:19|20)\d\d)[-/M](?<month>\d\d)|(?<month>\d\d?)[-/](?<year>(?:19|20)\d\d))$/
const quarter = /^(?:(?<year>\d{4})[- ]?Q(?<part>[1-4])|Q(?<part>[1-4])[- /](?<year>\d{4}))$/
const withName = [
  /^(?<day>\d\d?)(?:st|nd|rd|th|\.| de)?[- /]?(?<name>\p{L}{3,})(?:\.|,| de)?[- /]?(?<year>\d{4}|\d\d)$/u,
  /^(?<name>\p{L}{3,})\.?[- ]+(?:(?<day>\d\d?)(?:st|nd|rd|th)?,?[- ])?(?<year>\d{4})$/u,
  /^(?<year>\d{4})[- ](?<name>\p{L}{3,})(?:[- ](?<day>\d\d?))?$/u,
]
const languages = ['en-US', 'de', 'fr', 'es', 'it', 'pt', 'nl']
let monthNames: ReadonlyMap<string, number> | undefined

/** A time alone lies on the first day of 1970. With `order`, both readings have that order. */
export function momentOf(written: string, order?: DateOrder): Moment | undefined {
  if (written.length > dateCharsMax || !/\d\d/.test(written)) return undefined
  const text = written.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:$6')
  const clock = time.exec(text)
  const [
    ,
    hours = 0,
    minutes = 0,
    seconds = '0',
    half,
    zone,
    sign,
    zoneHours,
    zoneMinutes = 0,
    year = '',
  ] = clock ?? []
  const date = text.slice(0, clock?.index).replace(weekday, '').trim() + year
  const days = date === '' ? both(0) : daysOf(date, order)
  if (days === undefined || (Number.isNaN(days.first) && Number.isNaN(days.second)))
    return undefined
  const hour = half ? (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0) : Number(hours)
  const since = 3600 * hour + 60 * Number(minutes) + Number(seconds.replace(',', '.'))
  const named = /^(?:Z|UTC|GMT)$/.test(zone ?? '') ? 0 : undefined
  const offset = sign ? Number(`${sign}60`) * (60 * Number(zoneHours) + Number(zoneMinutes)) : named
  return { first: days.first + since, second: days.second + since, hasTime: since > 0, offset }
}

/** Reads 20240131, and Unix time in seconds or milliseconds from 1980 to 2100. Returns NaN for other numbers. */
export function secondsOfNumber(value: number): number {
  if (value > 1900e4 && value < 2100e4 && Number.isInteger(value))
    return midnightOf(Math.floor(value / 1e4), Math.floor(value / 100) % 100, value % 100)
  const seconds = value > 1e11 ? value / 1000 : value
  return seconds > 3.15e8 && seconds < 4.1e9 ? seconds : Number.NaN
}

function daysOf(date: string, order: DateOrder | undefined): Readings | undefined {
  const iso = yearFirst.exec(date)
  if (iso) return both(midnightOf(Number(iso[1]), Number(iso[2]), Number(iso[3])))
  const [, a, separator, b, year] = yearLast.exec(date) ?? []
  if (year === undefined) return namedDaysOf(date)
  // 1.2.10 is a version.
  if (separator === '.' && date.length < 8) return undefined
  const days = {
    first: midnightOf(yearOf(year), Number(b), Number(a)),
    second: midnightOf(yearOf(year), Number(a), Number(b)),
  }
  if (order !== undefined) return both(days[readingBy[order]])
  return separator === '.' ? both(days.first) : days
}

function namedDaysOf(date: string): Readings | undefined {
  for (const pattern of [yearAndMonth, quarter, ...withName]) {
    const { year, month, part, name, day = 1 } = pattern.exec(date)?.groups ?? {}
    if (year === undefined) continue
    const number = name ? monthOf(name) : part ? 3 * Number(part) - 2 : Number(month)
    return both(midnightOf(yearOf(year), number, Number(day)))
  }
  return undefined
}

function monthOf(name: string): number {
  monthNames ??= new Map(
    languages.flatMap((language) =>
      (['long', 'short'] as const).flatMap((month) => {
        const { format } = new Intl.DateTimeFormat(language, { month, timeZone: 'UTC' })
        const nameOf = (at: number) => format(Date.UTC(2000, at)).toLowerCase().replace('.', '')
        return Array.from({ length: 12 }, (_, at) => [nameOf(at), at + 1] as const)
      }),
    ),
  )
  return monthNames.get(name.toLowerCase()) ?? Number.NaN
}

/** Two digits are a year from 1969 to 2068, as in `strptime` of POSIX. */
function yearOf(digits: string): number {
  const year = Number(digits)
  return digits.length > 2 ? year : year + (year < 69 ? 2000 : 1900)
}

function midnightOf(year: number, month: number, day: number): number {
  const ms = Date.UTC(year, month - 1, day)
  return month >= 1 && month <= 12 && day >= 1 && ms < Date.UTC(year, month)
    ? ms / 1000
    : Number.NaN
}

function both(seconds: number): Readings {
  return { first: seconds, second: seconds }
}
