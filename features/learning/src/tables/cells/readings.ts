// A cell such as 01/02/2024 or 1.250 € has two readings. Its column, or an option, says which one holds.

/** Both are equal if the cell is not ambiguous. One that is impossible is NaN. */
export interface Readings {
  /** With the day first, or with a decimal point. */
  readonly first: number
  /** With the month first, or with a decimal comma. */
  readonly second: number
}

/** The reading that each rule chooses. */
export const readingBy = {
  'day-first': 'first',
  'month-first': 'second',
  '.': 'first',
  ',': 'second',
} as const

/** Returns NaN for a cell that is ambiguous. */
export function onlyReading({ first, second }: Readings): number {
  if (Number.isNaN(first)) return second
  return Number.isNaN(second) || first === second ? first : Number.NaN
}
