// Opens the table of a site, and refuses one that no training takes before anything is started.

import { openTable } from '../../tables/files/open-table.ts'
import { refusal } from '../../tables/files/refusal.ts'
import { readTableOptions, type TableOptionValues } from '../../tables/files/table-options.ts'
import { columnsMax } from '../../tables/limits.ts'
import type { Table } from '../../tables/table.ts'

export async function openSiteTable(path: string, options: TableOptionValues): Promise<Table> {
  const table = await openTable(path, readTableOptions(options))
  const { length } = table.columns
  if (length <= columnsMax) return table
  throw refusal(
    table,
    `the table has ${length} columns, and the limit is ${columnsMax}. Remove some.`,
  )
}
