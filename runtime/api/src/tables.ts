// The published names of `myelin/tables`.

export {
  type Cell,
  csvLine,
  type InputColumn,
  openTable,
  type PredictedBatch,
  type Prediction,
  type PredictOptions,
  predict,
  predictRows,
  type Table,
  type TableModel,
  type TableOptions,
  type TableSchema,
  type TargetColumn,
  tableModelFromFile,
  tableModelToFile,
  tableOfRows,
} from '@myelin/learning/tables'
