// Finds columns by their names in any letter case. An exact match always wins, and nothing is guessed.

import { refusal, shown } from './refusal.ts'
import type { Table } from './table.ts'

/** The same for names that differ only in letter case. */
export function caseless(name: string): string {
  return name.toUpperCase().toLowerCase()
}

/**
 * Returns the table with its columns spelt as in `names`. A column with a `reserved` name stands for no other. Throws
 * `LEARNING_DATASET_INVALID` if several columns could be meant by one name, or one column by several.
 */
export function withColumnNames(
  table: Table,
  names: readonly string[],
  reserved: readonly string[] = [],
): Table {
  const renamed = respellings(table, names, reserved)
  if (renamed.size === 0) return table
  const own = new Map([...renamed].map(([column, name]) => [name, column]))
  return {
    name: table.name,
    rules: table.rules,
    columns: table.columns.map((column) => renamed.get(column) ?? column),
    batches: (options = {}) =>
      table.batches({ ...options, columns: options.columns?.map((one) => own.get(one) ?? one) }),
  }
}

/** For each column that has one of `names` in other letter case, that name. Throws as `withColumnNames` does. */
export function respellings(
  { name: source, columns }: Pick<Table, 'name' | 'columns'>,
  names: readonly string[],
  reserved: readonly string[] = [],
): ReadonlyMap<string, string> {
  const renamed = new Map<string, string>()
  const present = new Set(columns)
  const lacking = new Set(names.filter((name) => !present.has(name)))
  if (lacking.size === 0) return renamed
  const taken = new Set([...names, ...reserved])
  const spare = Map.groupBy(
    columns.filter((column) => !taken.has(column)),
    caseless,
  )
  for (const [key, wanted] of Map.groupBy(lacking, caseless)) {
    const found = spare.get(key)
    if (found === undefined) continue
    if (found.length > 1 || wanted.length > 1) {
      const [have, need] = [found, wanted].map((some) => some.slice(0, 5).map(shown).join(' or '))
      const mend = 'Names that differ only in letter case must be spelt exactly.'
      throw refusal(
        { name: source },
        `it is unclear whether ${have} is the column ${need}. ${mend}`,
      )
    }
    renamed.set(found[0]!, wanted[0]!)
  }
  return renamed
}
