// The protocol of the control socket: one JSON document per line, {id, method, params} in one
// direction and {id, result} or {id, error} in the other, in any order. It is strict: an unknown
// method, an unknown or missing parameter or an invalid value is an error, and the call has no
// effect then. Payloads are encoded by their type and written in base64url. Pure.

import type { BuiltInFeature, PartsOf } from '@myelin/agent'
import type { ErrorReason } from '@myelin/base'
import type { RecordOf } from '@myelin/base/check'
import type { message, OwnMethods } from './own-methods.ts'

/** The parameters and the result of each method. */
export interface ControlMethods extends OwnMethods, PartsOf<BuiltInFeature, 'methods'> {}

export interface ControlMessage extends RecordOf<typeof message> {}

export type ControlMethod = keyof ControlMethods

export interface ControlRequest<Method extends ControlMethod = ControlMethod> {
  readonly id: number
  readonly method: Method
  readonly params: ControlMethods[Method]['params']
}

export interface ControlFault extends ErrorReason {
  readonly code: string
  readonly message: string
  readonly kind: 'recoverable' | 'protocol' | 'usage' | 'fatal'
}

export type ControlResponse =
  | { readonly id: number | null; readonly result: unknown }
  | { readonly id: number | null; readonly error: ControlFault }
