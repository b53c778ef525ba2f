// Writes the tables of spec/duties.md and design/evidence/duty-tests.md from the declarations of the features and from
// their uses. Pure.

import type { AnyFeature, FeatureStore } from '@myelin/feature'
import { type DutyName, dutyTitles, type Use } from '@myelin/fixtures/duties/use'

type Cell = Use['duties'][DutyName]

const names = Object.keys(dutyTitles) as DutyName[]
/** What most features do about a second process. The page says it once. */
const usualText = 'Commands use the running agent. A program is refused.'
const writers = { one: 'one', 'own lock': 'one', several: 'several' } as const

/** What happens to each feature and to its stores. */
export function dutyTables(features: readonly AnyFeature[], uses: readonly Use[]): string {
  const stores = features.flatMap(({ name, stores = [] }) => storeRows(name, stores))
  return [
    `## Stores\n\n${table(['Feature', 'In the home', 'Writers', 'Backup', 'After a restore'], stores)}`,
    `Unless the section of a feature says otherwise, this holds for a second process: ${usualText}\n`,
    ...byTitle(uses).map(section),
  ].join('\n')
}

/** Which duties the suite tries, and which other tests show the rest. */
export function dutyTestTables(uses: readonly Use[]): string {
  const sorted = byTitle(uses)
  const overview = sorted.map(({ title, duties }) => {
    const marked = (mark: string) => {
      const found = names.filter((name) => markOf(duties[name]) === mark)
      if (found.length === names.length) return 'all'
      return found.map((name) => dutyTitles[name]).join(', ')
    }
    return [title, marked('cited'), marked('needless'), marked('missing')]
  })
  const isExcepted = ([, ...cells]: readonly string[]) => cells.some((cell) => cell !== '')
  const whole = overview.filter((row) => !isExcepted(row)).map(([title]) => title)
  return [
    `## What is tried\n\nThe suite tries every duty of these: ${whole.join('; ')}.\nOf the others, it tries all but the following.\n\n${table(['Feature', 'Cited', 'Does not apply', 'Missing'], overview.filter(isExcepted))}`,
    `## Cited tests\n\n${table(['Feature', 'Duty', 'Test'], sorted.flatMap(citationRows))}`,
  ].join('\n')
}

function byTitle(uses: readonly Use[]): Use[] {
  return uses.toSorted((one, other) => one.title.localeCompare(other.title, 'en'))
}

function citationRows({ title, duties }: Use): string[][] {
  return names.flatMap((name) => {
    const cell = duties[name]
    if (!('shownBy' in cell)) return []
    return [[title, dutyTitles[name], `\`${cell.shownBy.path} › "${cell.shownBy.title}"\``]]
  })
}

/** Stores that are treated alike share a row. */
function storeRows(feature: string, stores: readonly FeatureStore[]): string[][] {
  const groups = Map.groupBy(stores, ({ writers: who, save, restore }) =>
    [writers[who], save === 'never' ? 'left out' : 'saved', restore].join('|'),
  )
  return [...groups].map(([cells, group]) => [
    `\`${feature}\``,
    group.map(({ path }) => `\`${path}\``).join(', '),
    ...cells.split('|'),
  ])
}

/** Duties with the same words share a row. */
function section({ title, duties }: Use): string {
  const unusual = names.filter((name) => textOf(duties[name]) !== usualText)
  const byText = [...Map.groupBy(unusual, (name) => textOf(duties[name]))]
  const rows = byText.map(([text, all]) => [all.map((name) => dutyTitles[name]).join(', '), text])
  const body = rows.length === 1 ? `${rows[0]?.[1]}\n` : table(['Duty', 'What happens'], rows)
  return `## ${title}\n\n${body}`
}

function markOf(cell: Cell): string {
  if ('missing' in cell) return 'missing'
  if ('doesNotApply' in cell) return 'needless'
  return 'shownBy' in cell ? 'cited' : 'tried'
}

function textOf(cell: Cell): string {
  if ('missing' in cell) return `**Missing.** ${cell.missing}`
  if ('doesNotApply' in cell) return `Nothing to do. ${cell.doesNotApply}`
  return cell.says
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |\n`
  return `${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}`
}
