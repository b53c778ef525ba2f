// For packages that compute the outputs of a model in another way. The package `myelin` does not export this entry.

export { caseless, readTableOptions, refusal, tableOptions, withColumnNames } from '@myelin/tables'
export { layersOf } from '../network.ts'
export { coderOf } from './cells/coder.ts'
export { expand, hasRules, inputCount, inputNames, outputCount } from './schema.ts'
export { denseFormOf } from './table-model.ts'
export { batchCoder, readingFor } from './use/batch-coder.ts'
export { predictBy, type Scorer } from './use/predict.ts'
export { isBudget, readSchema } from './use/stored-schema.ts'
