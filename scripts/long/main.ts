// Reads the command line of .ci/long, chooses the units, and runs those that have not passed.

import { parseArgs } from 'node:util'
import { Results } from './results.ts'
import { type Outcome, UnitRun } from './run-units.ts'
import { commandOf, isSetUp, type Stages } from './stages.ts'
import { leftOutTable, outcomeTable, statusTable } from './tables.ts'
import { Tree } from './tree.ts'
import { type Unit, unitsOf } from './units.ts'

const usage = `.ci/long                  the release run
.ci/long --changed BASE   what the changes since the commit BASE concern, also uncommitted ones
.ci/long --weekly         the weekly run
.ci/long STAGE …          these stages
.ci/long --status         each stage with the commit on which it has passed, or as stale
  --again    also repeats what has passed on these sources
  --list     prints what would run, and runs nothing
  --record   renews scripts/test/times.json`

const flag = { type: 'boolean', default: false } as const
const options = {
  changed: { type: 'string' },
  weekly: flag,
  status: flag,
  again: flag,
  list: flag,
  record: flag,
  help: { ...flag, short: 'h' },
} as const

/** A mistake in the command line. */
class UsageError extends Error {}

/** Works on the checkout in the current folder. Resolves to the exit code. */
export async function main(stages: Stages, testFiles: readonly string[]): Promise<number> {
  try {
    return await run(stages, testFiles)
  } catch (error) {
    const isOfParser = String(Reflect.get(Object(error), 'code')).startsWith('ERR_PARSE_ARGS')
    if (!(error instanceof UsageError) && !isOfParser) throw error
    console.error(`${(error as Error).message.split('. ')[0]}\n\n${helpOf(stages)}`)
    return 2
  }
}

async function run(stages: Stages, testFiles: readonly string[]): Promise<number> {
  const { values, positionals: names } = parseArgs({ options, allowPositionals: true })
  if (values.help) return print(helpOf(stages), 0)
  const unknown = names.find((name) => !Object.hasOwn(stages, name))
  if (unknown !== undefined) throw new UsageError(`there is no stage "${unknown}"`)
  if (values.weekly && (names.length > 0 || values.changed !== undefined))
    throw new UsageError('--weekly takes neither stages nor --changed')
  if (values.status && values.changed !== undefined)
    throw new UsageError('--status takes no --changed; to see what would run, use --list')

  const tree = new Tree('.')
  const changes = values.changed === undefined ? undefined : changesOf(tree, values.changed)
  const units = unitsOf({ tree, stages, testFiles, removed: changes ?? [] })
  const results = new Results()
  const isWanted = ({ stage }: Unit): boolean => {
    if (names.length > 0) return names.includes(stage)
    if (values.weekly) return stages[stage]?.run === 'weekly' || isSetUp(stages, stage)
    if (changes !== undefined)
      return stages[stage]?.run !== 'weekly' && !commandOf(stages, stage)?.notForChanges
    return values.status || stages[stage]?.run === 'release'
  }
  const chosen = units.filter((unit) => isWanted(unit) && (!changes || unit.isConcernedBy(changes)))
  if (values.status) return print(statusTable(stages, chosen, results), 0)

  const due = chosen.filter(
    (unit) => values.again || isSetUp(stages, unit.stage) || !results.of(unit)?.hasPassed,
  )
  const among = names.length > 0 ? units.filter(isWanted) : units
  const leftOut = changes === undefined ? '' : `${leftOutTable(stages, among, chosen)}\n\n`
  if (values.list) return print(leftOut + listOf(due), 0)

  const beganMs = performance.now()
  const parts = { stages, tree, results, recordsTimes: values.record, changes: changes ?? [] }
  const outcomes = due.length > 0 ? await new UnitRun(due, parts).run() : new Map<Unit, Outcome>()
  const minutes = ((performance.now() - beganMs) / 60_000).toFixed(1)
  if (chosen.length === 0) return print(`${leftOut}The change concerns nothing.`, 0)
  const verdict = verdictOf(stages, outcomes)
  const table = outcomeTable(stages, chosen, outcomes, results)
  const setUp = units.find((unit) => isSetUp(stages, unit.stage) && !outcomes.has(unit))
  const isUnprepared = verdict === 'has FAILED' && setUp !== undefined
  const hint = isUnprepared ? `\nIf a program is missing, run .ci/long ${setUp.stage} first.` : ''
  const text = `\n${leftOut}${table}\n\nAfter ${minutes} minutes, the run ${verdict}.${hint}`
  return print(text, verdict === 'has passed' ? 0 : 1)
}

function verdictOf(
  stages: Stages,
  outcomes: ReadonlyMap<Unit, Outcome>,
): 'has passed' | 'has FAILED' | 'is INCOMPLETE' {
  const binding = [...outcomes].filter(([{ stage }]) => !commandOf(stages, stage)?.isAdvisory)
  if (binding.some(([, { failures }]) => failures.length > 0)) return 'has FAILED'
  const isInDoubt = binding.some(([{ stage }, one]) => one.isInDoubt && !isSetUp(stages, stage))
  return isInDoubt ? 'is INCOMPLETE' : 'has passed'
}

function changesOf(tree: Tree, base: string): readonly string[] {
  const changes = tree.changedSince(base)
  if (changes === undefined)
    throw new UsageError(`"${base}" is no commit that shares a history with this checkout`)
  return changes
}

function listOf(due: readonly Unit[]): string {
  const lines = due.map(({ stage, file }) => (file === undefined ? stage : `${stage}: ${file}`))
  return lines.length === 0 ? 'Nothing would run.' : ['This would run:', ...lines.sort()].join('\n')
}

function helpOf(stages: Stages): string {
  const width = Math.max(...Object.keys(stages).map(({ length }) => length))
  const runs = Map.groupBy(Object.entries(stages), ([, stage]) => stage.run)
  const lists = [...runs].map(([title, own]) => {
    const lines = own.map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`)
    return [`Stages of the ${title} run:`, ...lines].join('\n')
  })
  return [usage, ...lists].join('\n\n')
}

function print(text: string, exitCode: number): number {
  console.log(text)
  return exitCode
}
