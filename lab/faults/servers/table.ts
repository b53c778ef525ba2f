// The verdicts as a table in Markdown, and its place in the manual.

import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { Verdict } from './judge.ts'
import type { Row, TroubleName } from './row.ts'

const page = join(import.meta.dirname, '../../../design/evidence/servers.md')

export interface Played extends Verdict {
  readonly row: Row
  readonly trouble: TroubleName
}

export function tableOf(
  rows: readonly Row[],
  troubles: readonly TroubleName[],
  played: readonly Played[],
  tookMs: number,
): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`
  const outcome = (row: Row, trouble: TroubleName) =>
    played.find((one) => one.row === row && one.trouble === trouble)?.outcome ??
    (row.only ? '' : 'not run')
  const notes = rows.flatMap(({ server, use, without = {} }) =>
    Object.entries(without).map(([name, why]) => `- Not run: ${server}, ${use}, ${name}: ${why}`),
  )
  const results = rows.map((row) => ({
    name: nameOf(row),
    use: row.use,
    cells: troubles.map((trouble) => outcome(row, trouble)),
  }))
  // Uses of one server with the same outcomes share a row.
  const alike = Map.groupBy(results, ({ name, cells }) => line([name, ...cells]))
  const passed = played.filter(({ outcome }) => outcome !== 'FAILS').length
  return [
    line(['Server', 'Used for', ...troubles]),
    `|${'---|'.repeat(troubles.length + 2)}`,
    ...[...alike.values()].map((group) => {
      const [{ name, cells } = { name: '', cells: [] }] = group
      return line([name, group.map(({ use }) => use).join(', '), ...cells])
    }),
    '',
    `${passed} of ${played.length} cells pass, in ${Math.round(tookMs / 1000)} s on ${availableParallelism()} cores with Node.js ${process.versions.node}.`,
    ...(notes.length > 0 ? ['', ...notes] : []),
  ].join('\n')
}

export function writeTable(table: string): void {
  const marked = /(?<=<!-- servers -->\n)[\s\S]*?(?=<!-- \/servers -->)/
  writeFileSync(
    page,
    readFileSync(page, 'utf8').replace(marked, () => `${table}\n`),
  )
}

function nameOf({ server, version: [program, ...words] }: Row): string {
  const { stdout, stderr } = spawnSync(program, words, { encoding: 'utf8', timeout: 10_000 })
  return `${server} ${/\d+\.\d+\.\d+/.exec(stdout + stderr) ?? ''}`.trim()
}
