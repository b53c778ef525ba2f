// Cursors: where a reader of changes stands, as a text that it can store.
//
// cursor = era "." place "." step, and "." count if the step has more effects than those read

import { VaultError } from '../errors.ts'
import type { JournalStep } from '../ports.ts'
import { compareSteps, type Journal } from '../replica/journal.ts'

/** Behind a step, or behind the first `count` of its effects. */
export interface Position extends JournalStep {
  readonly count?: number | undefined
}

const cursorPattern = /^([0-9a-f]{16})\.(\d{1,15})\.(\d{1,15})(?:\.(\d{1,4}))?$/

export function encodeCursor(era: string | undefined, { place, step, count }: Position): string {
  if (era === undefined) return ''
  return `${era}.${place}.${step}${count === undefined ? '' : `.${count}`}`
}

/** Undefined if the cursor is not of the history that this copy has. Throws if it is no cursor. */
export function decodeCursor(cursor: string, journal: Journal): Position | undefined {
  if (cursor === '') return undefined
  const [, era, place, step, count] =
    (typeof cursor === 'string' && cursorPattern.exec(cursor)) || []
  if (era === undefined) {
    const message = `this is no cursor of a vault; pass the "cursor" of a change, or '' for all entries`
    throw new VaultError('VAULT_INPUT', message)
  }
  const at = { place: Number(place), step: Number(step) }
  const isThere =
    compareSteps(at, journal.end) <= 0 && (at.step === 0 || journal.noteAt(at) !== undefined)
  if (!isThere || journal.eraAt(at) !== era) return undefined
  return count === undefined ? at : { ...at, count: Number(count) }
}
