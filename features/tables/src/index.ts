// Tables and their cells. The readers of files are in `@myelin/tables/open`, which commands load late.

export { cleanText, columnName, type Mark, markersOf, numberOf } from './cell-text.ts'
export { caseless, respellings, withColumnNames } from './column-match.ts'
export { csvLine } from './csv-line.ts'
export { type DateOrder, dateOrders, type ReadingRules } from './reading-rules.ts'
export { refusal, shown, unusable } from './refusal.ts'
export type { BatchOptions, Cell, RowBatch, Table } from './table.ts'
export { tableOfRows } from './table-of-rows.ts'
export {
  readTableOptions,
  type TableOptions,
  type TableOptionValues,
  tableOptions,
} from './table-options.ts'
