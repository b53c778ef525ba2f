// The rows of requirements.ts that the kept results prove for the sources as they are.

import { testFiles } from '../test/tiers.ts'
import { Results } from './results.ts'
import { stages } from './stages.ts'
import { Tree } from './tree.ts'
import { unitsOf } from './units.ts'

export interface Proved {
  readonly rows: ReadonlySet<string>
  /** The test files that a release run does not have. */
  readonly weeklyFiles: ReadonlySet<string>
}

export function provedOnThisTree(): Proved {
  const results = new Results()
  const units = unitsOf({ tree: new Tree('.'), stages, testFiles: testFiles() })
  const weekly = units.filter(({ stage }) => stages[stage]?.run === 'weekly')
  return {
    rows: new Set(units.flatMap((unit) => results.of(unit)?.rows ?? [])),
    weeklyFiles: new Set(weekly.map(({ name }) => name)),
  }
}
