// For packages that compute the outputs of a model in another way. The package `myelin` does not export this entry.

export { layersOf } from '../network.ts'
export { refusal } from './files/refusal.ts'
export { readTableOptions, tableOptions } from './files/table-options.ts'
export { coderOf, expand, inputCount, outputCount } from './schema.ts'
export { denseFormOf } from './table-model.ts'
export { batchCoder, predictBy, type Scorer } from './use/predict.ts'
export { isBudget, readSchema } from './use/stored-schema.ts'
