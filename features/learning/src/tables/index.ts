// Tables: reading them from files or from memory, training on them, and predicting from them.

export type { Cell, Table, TableOptions } from '@myelin/tables'
export { csvLine, tableOfRows } from '@myelin/tables'
export { openTable } from '@myelin/tables/open'
export type { InputColumn, NumberColumn, TableSchema, TargetColumn } from './schema.ts'
export type { TableModel } from './table-model.ts'
export { tableModelFromFile, tableModelToFile } from './use/model-file.ts'
export { tableModelToOnnx } from './use/onnx.ts'
export {
  type PredictedBatch,
  type Prediction,
  type PredictOptions,
  predict,
  predictRows,
} from './use/predict.ts'
export { reportPage } from './use/report-page.ts'
export { reportLines } from './use/report-text.ts'
