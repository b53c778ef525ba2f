// What .ci/long prints about its stages: their state, what a run leaves out, and what came of it.

import type { Results } from './results.ts'
import type { Outcome } from './run-units.ts'
import { commandOf, isSetUp, type Stages } from './stages.ts'
import type { Unit } from './units.ts'

const commitsShownMax = 3

/** A line for each stage: the commits on which it has passed, or why it has to run. */
export function statusTable(stages: Stages, units: readonly Unit[], results: Results): string {
  const rows = byStage(stages, units).map(([name, own]) => {
    return [
      name,
      stages[name]?.run ?? '',
      isSetUp(stages, name) ? 'runs each time' : stateOf(own, results),
    ]
  })
  return aligned([['stage', 'run', 'state'], ...rows])
}

/** The time of a stage is the sum of its units, which have run beside others. */
export function outcomeTable(
  stages: Stages,
  chosen: readonly Unit[],
  outcomes: ReadonlyMap<Unit, Outcome>,
  results: Results,
): string {
  const rows = byStage(stages, chosen).flatMap(([name, own]) => {
    const ran = own.flatMap((unit) => outcomes.get(unit) ?? [])
    const earlier = own.filter((unit) => !outcomes.has(unit))
    if (ran.length === 0)
      return [[name, '-', `${stateOf(earlier, results)}, and did not run again`]]
    const failures = [...new Set(ran.flatMap((outcome) => outcome.failures))]
    const isInDoubt = ran.some((outcome) => outcome.isInDoubt) && !isSetUp(stages, name)
    const passed = isInDoubt ? 'has to run again' : 'passed'
    const failed = commandOf(stages, name)?.isAdvisory ? 'failed (advisory)' : 'FAILED'
    const counts = own[0]?.file === undefined ? '' : `: ${files(ran.length)}`
    const more = earlier.length > 0 ? `, and ${earlier.length} ${stateOf(earlier, results)}` : ''
    const seconds = Math.round(ran.reduce((sum, { ms }) => sum + ms, 0) / 1000)
    const notes = [...failures, ...(isInDoubt ? ['its inputs were edited during the run'] : [])]
    return [
      [name, `${seconds} s`, (failures.length > 0 ? failed : passed) + counts + more],
      ...notes.map((note) => ['', '', `  ${note}`]),
    ]
  })
  return aligned([['stage', 'time', 'result'], ...rows])
}

/** The units that are not chosen: whole stages, and the files of other stages by their packages. */
export function leftOutTable(
  stages: Stages,
  all: readonly Unit[],
  chosen: readonly Unit[],
): string {
  const isChosen = new Set(chosen)
  const rows = byStage(stages, all).flatMap(([name, own]) => {
    const left = own.filter((unit) => !isChosen.has(unit))
    if (left.length === 0) return []
    if (stages[name]?.run === 'weekly') return [[name, 'it belongs to the weekly run']]
    const reason = commandOf(stages, name)?.notForChanges
    if (reason !== undefined) return [[name, reason]]
    if (left.length === own.length) return [[name, 'the change does not concern it']]
    const packages = Map.groupBy(left, ({ file = '' }) => file.split('/', 2).join('/'))
    const counts = [...packages].map(([folder, { length }]) => `${folder} ${length}`)
    return [[name, `${left.length} of ${files(own.length)}: ${counts.join(', ')}`]]
  })
  return rows.length === 0 ? 'Nothing is left out.' : aligned([['left out', 'why'], ...rows])
}

function stateOf(units: readonly Unit[], results: Results): string {
  const found = units.map((unit) => results.of(unit))
  const share = (count: number): string =>
    units[0]?.file === undefined ? '' : ` (${count} of ${files(units.length)})`
  const failed = found.flatMap((result) => (result?.hasPassed === false ? result.commit : []))
  if (failed.length > 0) return `failed on ${listed(failed)}${share(failed.length)}`
  const stale = units.filter((_, at) => found[at] === undefined)
  if (stale.length === 0) return `passed on ${listed(found.flatMap((one) => one?.commit ?? []))}`
  const before = stale.flatMap((unit) => results.lastPassOf(unit)?.commit ?? [])
  const history = before.length > 0 ? `last passed on ${listed(before)}` : 'never passed here'
  return `stale${share(stale.length)}, ${history}`
}

/** The most frequent first. */
function listed(commits: readonly string[]): string {
  const sorted = [...Map.groupBy(commits, (commit) => commit)]
    .sort(([, one], [, other]) => other.length - one.length)
    .map(([commit]) => commit)
  const others = sorted.length - commitsShownMax
  return sorted.slice(0, commitsShownMax).join(', ') + (others > 0 ? ` and ${others} more` : '')
}

function files(count: number): string {
  return count === 1 ? '1 file' : `${count} files`
}

/** In the order of the stages, without those that have none of these units. */
function byStage(stages: Stages, units: readonly Unit[]): (readonly [string, readonly Unit[]])[] {
  const groups = Map.groupBy(units, (unit) => unit.stage)
  return Object.keys(stages).flatMap((name) => {
    const own = groups.get(name)
    return own === undefined ? [] : [[name, own] as const]
  })
}

function aligned(rows: readonly (readonly string[])[]): string {
  const widthOf = (column: number): number =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0))
  const line = (row: readonly string[]): string =>
    row.map((cell, at) => (at === row.length - 1 ? cell : cell.padEnd(widthOf(at)))).join('  ')
  return rows.map(line).join('\n')
}
