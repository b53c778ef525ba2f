// Gathers lists of texts from all sites: categories, classes, units, and the options of reading.

import { utf8Length } from '@myelin/base'
import { dateOrders, type ReadingRules, shown, unusable } from '@myelin/tables'
import { categoriesMax, classesMax, labelBytesMax, vectorLengthMax } from '../limits.ts'
import type { Question, Sum } from '../questions.ts'
import { type ClassesColumn, type InputColumn, keyOf, wordOf } from '../schema.ts'
import { namesId } from './column-names.ts'
import { readUnion, unionLength } from './label-union.ts'

export type Labels = ReadonlyMap<string, number>

export const labelBytesSteps = [31, 95, labelBytesMax] as const
const labelSizesLength = 3
/** In place of a column: the options with which a site reads its table. */
export const rulesList = -1
/** Categories that cover less of a column are those of names or free text. */
const coveredShareMin = 0.2
/** An id with fewer rows for each value names persons or things, and not groups such as shops. */
const groupRowsMin = 10

/** Options depend on no row, so they cost no budget. */
export function asksForRules({ kind, numbers }: Question): boolean {
  return kind === 'label-sizes' && numbers.length === 1 && numbers[0] === rulesList
}

export function ruleLabels({ missing = [], decimal, dateOrder }: ReadingRules): Labels {
  const labels = [decimal ?? [], dateOrder ?? [], missing.map((marker) => `=${marker}`)].flat()
  return new Map(
    labels.filter((label) => utf8Length(label) <= labelBytesMax).map((label) => [label, 1]),
  )
}

/** The markers of all sites, and each other option unless they disagree on it. */
export async function gatherRules(sum: Sum): Promise<ReadingRules> {
  const labels = (await gatherLabels(sum, [rulesList])).get(rulesList)!
  const agreed = <Rule extends string>(rules: readonly Rule[]) => {
    const given = rules.filter((rule) => labels.has(rule))
    return given.length === 1 ? given[0] : undefined
  }
  const missing = [...labels.keys()]
    .filter((label) => label.startsWith('='))
    .map((label) => label.slice(1))
    .sort()
  return {
    missing: missing.length > 0 ? missing : undefined,
    decimal: agreed(['.', ',']),
    dateOrder: agreed(dateOrders),
  }
}

/** Each site chooses its labels anew, which costs `noise` if there is a budget. */
export async function gatherLabels(
  sum: Sum,
  columns: readonly number[],
  noise = 0,
): Promise<ReadonlyMap<number, Labels>> {
  const all = new Map<number, Labels>()
  if (columns.length === 0) return all
  const question = { kind: 'label-sizes', numbers: Float64Array.from(columns), noise } as const
  const sizes = await sum(question, labelSizesLength * columns.length)
  for (const [at, column] of columns.entries()) {
    const [entries = 0, ...longer] = sizes.subarray(
      labelSizesLength * at,
      labelSizesLength * (at + 1),
    )
    const bytes = labelBytesSteps[longer.filter((sites) => sites > 0).length]!
    if (entries === 0) all.set(column, new Map())
    for (let salt = 0; !all.has(column); salt += 1) {
      const size = { cells: (1 + salt) * (Math.ceil(Math.max(0, entries) / 2) + 8), bytes, salt }
      const length = unionLength(size)
      if (salt > 3 || length > vectorLengthMax)
        throw unusable(
          'the categories of the sites do not add up; they are too many, or a site is faulty',
        )
      const numbers = Float64Array.of(column, size.cells, bytes, salt)
      const labels = readUnion(await sum({ kind: 'labels', numbers }, length), size)
      if (labels !== undefined) all.set(column, labels)
    }
  }
  return all
}

/** Returns the reason if the column is left out. `isDeclared` says that the user has called it categorical, which keeps `Aa` and `AA` apart. */
export function categoryColumn(
  name: string,
  labels: Labels,
  { rows, isDeclared }: { readonly rows: number; readonly isDeclared: boolean },
): InputColumn[] | string {
  const categories = spellingsOf(labels, categoriesMax, isDeclared ? keyOf : wordOf)
  const covered = totalOf(labels)
  const isSparse = covered < coveredShareMin * rows
  if (namesId(name) && !isDeclared && (isSparse || covered < groupRowsMin * labels.size))
    return 'it is an id'
  if (isSparse) return 'too few of its values are common, as with ids, names and free text'
  if (categories.length === 1 && covered >= rows) return 'all rows have the same value'
  return [{ kind: 'category', name, categories }]
}

/** Numbered classes are the same however many decimals they are written with. */
export function asNumbers(labels: Labels): Labels {
  const groups = Map.groupBy(labels, ([label]) => label.replace(/^(\d+)\.0+$/, '$1'))
  return new Map(Array.from(groups, ([label, same]) => [label, totalOf(new Map(same))]))
}

export function classesColumn(name: string, classes: readonly string[]): ClassesColumn {
  if (classes.length >= 2 && classes.length <= classesMax) return { kind: 'classes', name, classes }
  throw unusable(`${shown(name)} must have 2 to ${classesMax} classes, and has ${classes.length}`)
}

export function classesIn(name: string, labels: Labels): string[] {
  const classes = spellingsOf(labels, Infinity, keyOf)
  const twins = twinsIn(classes)
  if (twins === undefined) return classes
  throw unusable(`${shown(name)} has both ${twins}; spell them alike, or name all with --classes`)
}

/** Two labels that may mean the same. */
export function twinsIn(labels: readonly string[], senseOf = wordSense): string | undefined {
  const twins = [...Map.groupBy(labels, senseOf).values()].find(({ length }) => length > 1)
  return twins?.slice(0, 2).map(shown).join(' and ')
}

function wordSense(label: string): unknown {
  const word = wordOf(label)
  return word === 'true' ? '1' : word === 'false' ? '0' : word
}

/** The most common labels, each in its most common spelling, and sorted. */
function spellingsOf(labels: Labels, max: number, senseOf: (label: string) => string): string[] {
  const byKey = Map.groupBy([...labels].sort(byCount), ([label]) => senseOf(label))
  const spellings = Array.from(byKey.values(), ([first]) => first![0]).slice(0, max)
  const areNumbers = spellings.every((label) => `${Number(label)}` === label)
  return areNumbers ? spellings.sort((a, b) => Number(a) - Number(b)) : spellings.sort()
}

export function totalOf(labels: Labels): number {
  return labels.values().reduce((total, count) => total + count, 0)
}

export function byCount(a: readonly [string, number], b: readonly [string, number]): number {
  return b[1] - a[1] || (a[0] < b[0] ? -1 : 1)
}
