// A limit that is misspelt or misplaced would be ignored, and its owner would rely on it.

import { demand } from './errors.ts'

/** Throws for an option that has a value and is not among the names. */
export function checkOptionNames(what: string, options: object, names: readonly string[]): void {
  for (const [name, value] of Object.entries(options))
    demand(
      value === undefined || names.includes(name),
      'LEARNING_OPTION_INVALID',
      `${what} has no option ${JSON.stringify(name)}; it has ${names.join(', ')}`,
    )
}
