// Tables: reading them from files or from memory, training on them, and predicting from them.

export { csvLine } from './files/csv-line.ts'
export { openTable } from './files/open-table.ts'
export { tableOfRows } from './files/table-of-rows.ts'
export type { TableOptions } from './files/table-options.ts'
export type { BatchOptions, Cell, RowBatch, Table } from './table.ts'
