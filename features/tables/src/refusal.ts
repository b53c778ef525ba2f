// The errors of tables. Each says where the fault is and how to mend it.

import { LearningError } from './errors.ts'
import { shownCharsMax } from './limits.ts'

/** Where in a table a fault is. */
export interface Place {
  readonly name: string
  readonly line?: number | undefined
  /** Its name, or its number from 1. */
  readonly column?: string | number | undefined
}

export function refusal(place: Place, message: string, cause?: unknown): LearningError {
  const { name, line, column } = place
  const parts = [name]
  if (line !== undefined) parts.push(`line ${line}`)
  if (column !== undefined) {
    parts.push(`column ${typeof column === 'string' ? shown(column) : column}`)
  }
  const details = cause === undefined ? {} : { cause }
  return new LearningError('LEARNING_DATASET_INVALID', `${parts.join(', ')}: ${message}`, details)
}

/** A text of a file, short and without characters that a terminal would obey. */
export function shown(text: string): string {
  const short = text.length > shownCharsMax ? `${text.slice(0, shownCharsMax)}…` : text
  return JSON.stringify(short).replace(/\p{C}/gu, '\ufffd')
}

/** Refuses names of columns that are the same. */
export function demandDistinct(columns: readonly string[], place: Place): void {
  const seen = new Set<string>()
  for (const column of columns) {
    if (seen.has(column)) {
      throw refusal({ ...place, column }, 'two columns have this name. Rename or remove one.')
    }
    seen.add(column)
  }
}

/** A fault of the tables of all sites together. */
export function unusable(message: string): LearningError {
  return new LearningError('LEARNING_DATASET_INVALID', message)
}
