// Opens a file as a table. Its first bytes say what it is, whatever its name.

import { is, type OptionRules } from '@myelin/base/options'
import { checkOptions } from './errors.ts'
import { refusal } from './refusal.ts'
import type { Table } from './table.ts'
import { TableFile } from './table-file.ts'
import { checkTableOptions, type TableOptions } from './table-options.ts'
import { openTextTable } from './text-table.ts'

/** PAR1, and the first byte of the Thrift structure after it, which a name such as PAR1 lacks. */
const parquetStart = '5041523115'
const zipStart = '504b0304'
const saveAsCsv = 'Save the table as CSV.'
const unpack = 'Unpack it, or compress it with gzip.'

/** Files that are taken for tables, by their first bytes in hexadecimal. */
const otherFormats: readonly (readonly [RegExp, string])[] = [
  [/^d0cf11e0/, 'an old Excel workbook (.xls), or has a password. Save it as .xlsx or CSV.'],
  [/^4152524f573100/, 'an Arrow or Feather file. Save the table as Parquet or CSV.'],
  [/^(?:efbbbf)?(?:5b(?:0d|0a|20)*7b|7b(?:0d|0a|20)*22)/, `JSON. ${saveAsCsv}`],
  [/^(?:28b52ffd|fd377a58|425a683.314159)/, `compressed with zstd, xz or bzip2. ${unpack}`],
  [/^(?:fffe0000|0000feff)/, 'UTF-32. Save the file as CSV UTF-8.'],
]

const tableRules: OptionRules<TableOptions> = {
  decimal: is.oneOf(',', '.'),
  delimiter: is.text,
  encoding: is.text,
  headerLine: is.number,
  missing: is.list,
  header: is.list,
  sheet: is.text,
  dateOrder: is.oneOf('day-first', 'month-first'),
}

/**
 * Opens a CSV, TSV, Excel or Parquet file, and recognises its delimiter, header and decimal mark. The
 * table holds no file open. Throws `LEARNING_DATASET_INVALID` for what is broken or ambiguous, here or when
 * the rows are read.
 */
export async function openTable(path: string, options: TableOptions = {}): Promise<Table> {
  checkOptions('openTable', options, tableRules)
  checkTableOptions(options)
  const { missing, decimal, dateOrder } = options
  const table = await openFile(await TableFile.at(path), options)
  return { ...table, rules: { missing, decimal, dateOrder } }
}

async function openFile(file: TableFile, options: TableOptions): Promise<Table> {
  const start = Buffer.from(await file.slice(0, 16)).toString('hex')
  if (start.startsWith(zipStart)) {
    return (await import('./workbook-table.ts')).openWorkbookTable(file, options)
  }
  if (options.sheet !== undefined) throw refusal(file, 'this is no workbook. Leave out --sheet.')
  if (start.startsWith(parquetStart)) {
    return (await import('./parquet-table.ts')).openParquetTable(file, options)
  }
  const other = otherFormats.find(([pattern]) => pattern.test(start))
  if (other !== undefined) throw refusal(file, `the file is ${other[1]}`)
  return openTextTable(file, options)
}
