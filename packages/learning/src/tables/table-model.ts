// What a training on tables gives.

import type { Network } from '../network.ts'
import type { PrivacyBudget } from '../privacy/ledger.ts'
import type { TableSchema } from './schema.ts'

/** A trained model with its preprocessing. */
export interface TableModel {
  readonly schema: TableSchema
  /** Dense layers from `inputCount` inputs to `outputCount` outputs. Without hidden ones, it is a linear model. */
  readonly network: Network
  /** The guarantee for each row that it has learned from, if it was trained with a budget. */
  readonly privacy?: PrivacyBudget
}
