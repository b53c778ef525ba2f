// The types of all methods of an agent.

import type { BuiltInFeature, PartsOf } from '@myelin/agent'
import type { RecordOf } from '@myelin/base/check'
import type { message, OwnMethods } from './own-methods.ts'

/** The parameters and the result of each method. */
export interface ControlMethods extends OwnMethods, PartsOf<BuiltInFeature, 'methods'> {}

export interface ControlMessage extends RecordOf<typeof message> {}

export type ControlMethod = keyof ControlMethods
