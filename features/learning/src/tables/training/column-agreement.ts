// Decides which columns a training reads. The sites and the user may write their names in any letter case, unless
// tables have several columns that differ only in that.

import { caseless, respellings, shown, unusable } from '@myelin/tables'
import type { TablePlan } from './fit-plan.ts'
import { type KnownSite, liarsIn, type SiteRoster } from './site-roster.ts'

/** The names of each site's columns. */
type Tables = ReadonlyMap<KnownSite, readonly string[]>

export interface Agreement {
  /** The inputs, and then the target. */
  readonly columns: string[]
  /** It spells the columns as the tables do. */
  readonly plan: TablePlan
}

/** A column that one site lacks may be a misspelt one, so it is not left out in silence. */
export function agreeOnColumns(given: TablePlan, tables: Tables, roster: SiteRoster): Agreement {
  const liars = liarsIn(given)
  const counts = countColumns(tables, liars)
  const plan = respelt(given, [...counts.keys()])
  const { target, ignore } = plan
  const common = [...counts].filter(([, count]) => count > liars).map(([name]) => name)
  const inputs = common.filter((name) => ![target, '', ...ignore].includes(name)).sort()
  if (inputs.length === 0) throw unusable(`there is no column besides ${shown(target)}`)
  for (const [site, columns] of tables) {
    const lacking = lackingAt(columns, [target, ...inputs], [...counts.keys()])
    if (lacking === undefined) continue
    const mend = lacking === target ? 'rename it there' : 'rename it there, or start with --ignore'
    roster.exclude(site, `has no column ${shown(lacking)}; ${mend}`, unusable)
  }
  return { columns: [...inputs, target], plan }
}

/** How many sites have each column. It has the spelling of most sites. */
function countColumns(tables: Tables, liars: number): Map<string, number> {
  const all = [...tables].flatMap(([site, columns]) =>
    [...new Set(columns)].map((name) => ({ site, name })),
  )
  const counts = new Map<string, number>()
  for (const group of Map.groupBy(all, ({ name }) => caseless(name)).values()) {
    const bySite = [...Map.groupBy(group, ({ site }) => site).values()]
    const spellings = [...Map.groupBy(group, ({ name }) => name)]
    if (bySite.filter(({ length }) => length > 1).length > liars)
      for (const [name, { length }] of spellings) counts.set(name, length)
    else counts.set(spellings.sort(([, a], [, b]) => b.length - a.length)[0]![0], bySite.length)
  }
  return counts
}

function respelt(plan: TablePlan, columns: readonly string[]): TablePlan {
  const find = (name: string): string => {
    const [found = name] = respellings({ name: 'the tables', columns }, [name]).keys()
    if (columns.includes(found)) return found
    const some = columns.slice(0, 20).map(shown).join(', ')
    throw unusable(`no table has a column ${shown(name)}; they have ${some}`)
  }
  const target = find(plan.target)
  const [ignore, categorical] = [plan.ignore.map(find), plan.categorical.map(find)]
  const numeric = plan.numeric?.map(find)
  if (ignore.includes(target)) throw unusable(`the target ${shown(target)} cannot be ignored`)
  const both = numeric?.find((name) => categorical.includes(name))
  if (both !== undefined)
    throw unusable(`the column ${shown(both)} cannot be both --numeric and --categorical`)
  return { ...plan, target, ignore, categorical, ...(numeric && { numeric }) }
}

/** The first of `names` for which a site has no column, or several. */
function lackingAt(columns: readonly string[], names: readonly string[], all: readonly string[]) {
  const [own, known] = [new Set(columns), new Set(all)]
  const others = Map.groupBy(
    own.values().filter((name) => !known.has(name)),
    caseless,
  )
  const alike = Map.groupBy(known, caseless)
  const isClear = (key: string) => others.get(key)?.length === 1 && alike.get(key)?.length === 1
  return names.find((name) => !own.has(name) && !isClear(caseless(name)))
}
