// Opens the table of a site, and refuses one that no training takes before anything is started.

import { readTableOptions, refusal, type Table, type TableOptionValues } from '@myelin/tables'
import { openTable } from '@myelin/tables/open'
import { columnsMax } from '../../tables/limits.ts'

export async function openSiteTable(path: string, options: TableOptionValues): Promise<Table> {
  const table = await openTable(path, readTableOptions(options))
  const { length } = table.columns
  if (length <= columnsMax) return table
  throw refusal(
    table,
    `the table has ${length} columns, and the limit is ${columnsMax}. Remove some.`,
  )
}
