// Decides whether the effects of a program on a release and on this tree agree, or differ only as documented.

import type { Difference, Release } from './differences.ts'
import type { Run } from './run-program.ts'

export interface Comparison {
  readonly program: string
  readonly release: Release
  readonly before: Run
  readonly now: Run
  /** Runs it on this tree with these options. */
  rerun(options: object): Promise<Run>
}

export async function faultsOf(
  { program, release, before, now, rerun }: Comparison,
  rows: readonly Difference[],
): Promise<readonly string[]> {
  const about = `${program} on ${release}`
  const row = rows.find(
    ({ programs, from }) => programs.includes(program) && from.includes(release),
  )
  const broken = [before, now].find(
    ({ hasEnded }, at) => !hasEnded && !(at === 0 && row?.failedBefore),
  )
  if (broken !== undefined)
    return [`${broken === now ? program : about} has not run to its end:\n${broken.stderr}`]
  const isSame = before.effects === now.effects
  if (row === undefined) return isSame ? [] : [`${about} has other effects:${both(before, now)}`]
  if (isSame) return [`${about} has the same effects, although differences.ts lists it`]
  const faults: string[] = []
  const warnings = row.warning === undefined ? 1 : now.stderr.split(row.warning).length - 1
  if (warnings !== 1) faults.push(`${about} gets ${row.warning} ${warnings} times, and not once`)
  if (row.error?.test(now.effects + now.stderr) === false)
    faults.push(`${about} gets no error with ${row.error}`)
  if (row.options === undefined) return faults
  const chosen = await rerun(row.options)
  if (chosen.effects !== before.effects)
    faults.push(`${about} has other effects with its option:${both(before, chosen)}`)
  if (row.warning !== undefined && chosen.stderr.includes(row.warning))
    faults.push(`${about} still gets ${row.warning} with its option`)
  return faults
}

export function* strayRows(
  programs: readonly string[],
  rows: readonly Difference[],
): Generator<string> {
  for (const row of rows) {
    for (const name of row.programs)
      if (!programs.includes(name)) yield `differences.ts names ${name}, which does not exist`
    if (row.programs.length === 0) yield `no program shows the row "${row.program}"`
    if (!(row.warning || row.error || row.isCorrected))
      yield `the row "${row.program}" needs a warning or an error, or has to be a corrected result`
  }
}

function both(before: Run, now: Run): string {
  const indented = ({ effects }: Run): string => effects.replace(/^/gm, '    ')
  return `\n  before:\n${indented(before)}\n  now:\n${indented(now)}`
}
