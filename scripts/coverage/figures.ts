// The figures of a tally, and the goals that they miss.

import { belowSuiteGoal, suiteGoal, unitFloor, unitGoal, unitPackages } from '../coverage-goals.ts'
import { missedRanges } from './covered-lines.ts'
import { coveredCount, type Source, type Tests } from './tally.ts'

export interface Listing {
  /** How many of the files that miss most are listed. */
  readonly filesMax: number
  /** Lists only the files with this in their path, each with the lines that no test runs. */
  readonly missedIn?: string | undefined
}

export function* tableOf(sources: readonly Source[], listing: Listing): Generator<string> {
  const { filesMax, missedIn } = listing
  yield 'in memory  all tests   lines'
  for (const [name, files] of packagesOf(sources)) yield rowOf(name, files)
  yield '\nThe files that miss most:'
  const worst = sources
    .map((file) => ({ file, missed: file.starts.length - coveredCount(file, 'all') }))
    .filter(({ file, missed }) => missed > 0 && file.path.includes(missedIn ?? ''))
    .sort((a, b) => b.missed - a.missed)
  for (const { file } of worst.slice(0, filesMax)) {
    const row = rowOf(file.path, [file])
    yield missedIn === undefined ? row : `${row}  ${missedRanges(file.starts, file.all)}`
  }
  yield `\n${rowOf('all', sources)}`
}

export function* faultsOf(sources: readonly Source[]): Generator<string> {
  for (const [name, files] of packagesOf(sources)) {
    if (unitPackages.includes(name) && percentOf(files, 'memory') < unitGoal)
      yield `${name} is below ${unitGoal} % in memory`
    if (!belowSuiteGoal.includes(name) && percentOf(files, 'all') < suiteGoal)
      yield `${name} is below ${suiteGoal} % with all tests`
  }
  if (percentOf(sources, 'memory') < unitFloor)
    yield `all together are below ${unitFloor} % in memory`
  if (percentOf(sources, 'all') < suiteGoal)
    yield `all together are below ${suiteGoal} % with all tests`
}

function packagesOf(sources: readonly Source[]): ReadonlyMap<string, readonly Source[]> {
  return Map.groupBy(sources, ({ path }) => path.split('/')[1] ?? '')
}

function rowOf(name: string, files: readonly Source[]): string {
  const cell = (tests: Tests): string => `${percentOf(files, tests).toFixed(1).padStart(7)} %`
  return `${cell('memory')}  ${cell('all')}  ${`${linesIn(files)}`.padStart(6)}  ${name}`
}

export function percentOf(files: readonly Source[], tests: Tests): number {
  const covered = files.reduce((sum, file) => sum + coveredCount(file, tests), 0)
  return (100 * covered) / Math.max(1, linesIn(files))
}

export function linesIn(files: readonly Source[]): number {
  return files.reduce((sum, { starts }) => sum + starts.length, 0)
}
