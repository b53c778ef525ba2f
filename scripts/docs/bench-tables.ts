// Writes the tables of figures in a page from the kept results. A page marks their places:
//
//   <!-- bench NAME only="PATTERN" except="PATTERN" beside="PATTERN" short|goals|wide -->
//   <!-- /bench -->
//
// NAME is a file of lab/bench/results, or several with commas between them. The rest is optional: `only` and `except` choose rows by their metric
// and `beside` by their rival, as regular expressions. `short` leaves out ranges. `goals` shows only the rows that have a goal, and that goal.
// `wide` is for rivals that are other ways to make a call: each gets a column, with its figure as a multiple of that of an own agent.

import type { BenchDocument, BenchRow } from '../../lab/bench/harness.ts'
import { isOtherSoftware } from '../../lab/bench/versions.ts'

export type RunsOf = (name: string) => readonly BenchDocument[]

type Form = 'full' | 'short' | 'goals' | 'wide'

interface Choice {
  readonly isChosen: (row: BenchRow) => boolean
  readonly form: Form
}

interface Line {
  readonly row: BenchRow
  /** The row of its processor time. */
  readonly cost: BenchRow | undefined
  /** Later lines of a metric do not repeat our figures. */
  readonly isFirst: boolean
}

interface Column {
  readonly head: string
  readonly cell: (line: Line) => string
  /** All by default. */
  readonly forms?: readonly Form[]
}

const place = /^<!-- bench ([\w,-]+)(.*?) -->\n[\s\S]*?^<!-- \/bench -->$/gm
const costSuffix = ', processor time'
const formOfWords: ReadonlyMap<string, Form> = new Map([
  ['', 'full'],
  [' short', 'short'],
  [' goals', 'goals'],
  [' wide', 'wide'],
])

const ours = (cell: Column['cell']) => (line: Line) => (line.isFirst ? cell(line) : '')
const columns: readonly Column[] = [
  { head: 'Myelin', cell: ours(({ row }) => withUnit(row.value, row.unit)) },
  {
    head: 'Range',
    cell: ours(({ row }) => row.range?.map(figure).join(' to ') ?? ''),
    forms: ['full'],
  },
  {
    head: 'Processor time',
    cell: ours(({ cost }) => withUnit(cost?.value, cost?.unit)),
    forms: ['full', 'short'],
  },
  { head: 'Beside', cell: ({ row }) => row.peer ?? '' },
  { head: 'Its figure', cell: ({ row }) => figure(row.peerValue) },
  {
    head: 'Its processor time',
    cell: ({ cost }) => withUnit(cost?.peerValue, cost?.unit),
    forms: ['full', 'short'],
  },
  { head: 'Ratio', cell: ({ row }) => figure(row.ratio) },
  { head: 'Goal', cell: ({ row }) => goalOf(row), forms: ['goals'] },
]

/** Returns the page with current tables. Throws if a marker is malformed or chooses no row of a result. */
export function withTables(page: string, runsOf: RunsOf): string {
  const count = (pattern: RegExp) => page.match(pattern)?.length ?? 0
  if (count(/^<!-- bench /gm) !== count(place))
    throw new Error('a marker lacks its <!-- /bench -->')
  return page.replace(place, (_all, name: string, words: string) => {
    const body = tablesOf(name, name.split(',').flatMap(runsOf), choiceOf(words))
    return `<!-- bench ${name}${words} -->\n\n${body}\n\n<!-- /bench -->`
  })
}

function choiceOf(words: string): Choice {
  const patterns = new Map<string, RegExp>()
  const rest = words.replace(/ (only|except|beside)="([^"]*)"/g, (_all, key, pattern) => {
    patterns.set(key, new RegExp(pattern))
    return ''
  })
  const form = formOfWords.get(rest)
  if (form === undefined) throw new Error(`a marker has the unknown words${rest}`)
  const isChosen = ({ metric, peer = '', goal }: BenchRow) =>
    (form !== 'goals' || goal !== undefined) &&
    patterns.get('only')?.test(metric) !== false &&
    patterns.get('except')?.test(metric) !== true &&
    patterns.get('beside')?.test(peer) !== false
  return { isChosen, form }
}

/** One table for the runs of each commit and layer, so that every figure stands above its origin. */
function tablesOf(name: string, runs: readonly BenchDocument[], choice: Choice): string {
  if (runs.length === 0) return `No run is kept. \`npm run lab -- bench-keep ${name}\` keeps one.`
  const chosen = runs.filter(({ rows }) => linesOf(rows, choice).length > 0)
  const alike = Map.groupBy(chosen, ({ commit, machine, layer }) => [commit, machine, layer].join())
  const tables = [...alike.values()]
    .map((group) => group.reduce(joined))
    .map((run) => `${tableOf(run, linesOf(run.rows, choice), choice)}\n\n${originOf(run)}`)
  if (tables.length === 0) throw new Error(`a marker chooses no row of ${name}`)
  return tables.join('\n\n')
}

function joined(first: BenchDocument, second: BenchDocument): BenchDocument {
  const versions = { ...first.versions, ...second.versions }
  const rounds = Math.max(first.rounds, second.rounds)
  return { ...first, versions, rounds, rows: [...first.rows, ...second.rows] }
}

function linesOf(rows: readonly BenchRow[], { isChosen, form }: Choice): Line[] {
  // A goal for a processor time needs a line of its own.
  const owners = form === 'goals' ? new Map<string, string>() : ownersOfCosts(rows)
  const shown = rows.filter((row) => !owners.has(row.metric) && isChosen(row))
  return shown.map((row, i) => {
    const own = rows.filter(({ metric }) => owners.get(metric) === row.metric)
    const [any] = own
    const alone = any && { metric: any.metric, value: any.value, unit: any.unit }
    const cost = own.find(({ peer }) => peer === row.peer) ?? alone
    return { row, cost, isFirst: shown[i - 1]?.metric !== row.metric }
  })
}

/** "X, processor time" stands beside the metric X, or else beside the first that is like "X, p50". */
function ownersOfCosts(rows: readonly BenchRow[]): ReadonlyMap<string, string> {
  const all = [...new Set(rows.map(({ metric }) => metric))]
  const others = all.filter((metric) => !metric.endsWith(costSuffix))
  const owners = new Map<string, string>()
  for (const cost of all.filter((metric) => metric.endsWith(costSuffix))) {
    const name = cost.slice(0, -costSuffix.length)
    const owner = others.includes(name) ? name : others.find((one) => one.startsWith(`${name}, `))
    if (owner !== undefined) owners.set(cost, owner)
  }
  return owners
}

function tableOf({ layer }: BenchDocument, lines: readonly Line[], { form }: Choice): string {
  const label: Column = {
    head: layer === undefined ? '' : `Measured on ${layer}`,
    cell: ours(({ row }) => row.metric),
  }
  const filled = [label, ...(form === 'wide' ? wideColumns(lines) : columns)].filter(
    ({ cell, forms }) => forms?.includes(form) !== false && lines.some((line) => cell(line) !== ''),
  )
  const text = (cells: readonly string[]) =>
    `|${cells.map((cell) => (cell === '' ? ' ' : ` ${cell.replaceAll('|', '\\|')} `)).join('|')}|`
  return [
    text(filled.map(({ head }) => head)),
    `|${'---|'.repeat(filled.length)}`,
    ...lines
      .filter(({ isFirst }) => isFirst || form !== 'wide')
      .map((line) => text(filled.map(({ cell }) => cell(line)))),
  ].join('\n')
}

function wideColumns(lines: readonly Line[]): Column[] {
  const rivals = Map.groupBy(
    lines.map(({ row }) => row),
    ({ peer = '' }) => peer,
  )
  const cellOf = (row: BenchRow | undefined) =>
    row?.peerValue === undefined
      ? 'no such call'
      : `${withUnit(row.peerValue, row.unit)} (${figure(Number((row.peerValue / row.value).toPrecision(2)))} ×)`
  return [
    { head: 'Own agent', cell: ({ row }) => withUnit(row.value, row.unit) },
    ...[...rivals].map(([head, rows]) => ({
      head,
      cell: ({ row }: Line) => cellOf(rows.find(({ metric }) => metric === row.metric)),
    })),
  ]
}

function originOf({ commit, date, rounds, machine, versions, rows }: BenchDocument): string {
  const changes = commit?.endsWith('-dirty') ? ' with uncommitted changes' : ''
  const code = commit === undefined ? 'Unknown commit' : `Commit ${commit.slice(0, 8)}${changes}`
  const turns = rounds === 1 ? 'one round' : `medians of up to ${rounds} rounds`
  const origin = `${code}, ${date.slice(0, 10)}, ${turns}; ${machine}.`
  const known = Object.entries(versions ?? {}).map(([name, version]) => `\`${name}\` ${version}`)
  if (known.length > 0) return `${origin}\nOther software: ${known.join(', ')}.`
  const isUnknown = rows.some(({ peer }) => peer !== undefined && isOtherSoftware(peer))
  return isUnknown ? `${origin}\nThe versions of the other software were not recorded.` : origin
}

function goalOf({ goal, met, peer }: BenchRow): string {
  if (goal === undefined) return ''
  const short = peer === undefined ? goal : goal.replace(` × ${peer}`, ' ×')
  return met ? short : `${short}: **missed**`
}

function withUnit(value: number | undefined, unit = ''): string {
  if (value === undefined) return ''
  return unit.startsWith('/') ? `${figure(value)}${unit}` : `${figure(value)} ${unit}`
}

function figure(value: number | undefined): string {
  return value?.toLocaleString('en-US', { maximumSignificantDigits: 3 }) ?? ''
}
