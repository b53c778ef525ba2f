// The errors of this package. docs/reference/errors.md lists all codes with their remedies.

import { MyelinError } from '@myelin/base'
import { WireError, type WireErrorCode } from '@myelin/wire'

/** The codes of `DtnError`. */
export type DtnErrorCode =
  /** A bundle cannot be created as requested. */
  | 'DTN_BUNDLE'
  /** A security block cannot be added as requested. */
  | 'DTN_SECURITY'
  /** The node or contact is closed, or the node has too many contacts. */
  | 'DTN_NODE'
  /** A message is too long for BitChat, or its recipient does not answer. */
  | 'DTN_RADIO'
  /** The store has failed, so no more bundles are kept. */
  | 'DTN_STORE'
  /** CBOR, or this codec, cannot express a value. */
  | Extract<WireErrorCode, `DTN_${string}`>

/** An error about bundles. */
export class DtnError extends MyelinError<DtnErrorCode> {
  /** The error of the CBOR codec, which this package exports, counts as one too. */
  static override [Symbol.hasInstance](error: unknown): boolean {
    if (error instanceof WireError) return error.code === 'DTN_CBOR_VALUE'
    return Function.prototype[Symbol.hasInstance].call(DtnError, error)
  }
}

export function nodeError(message: string, kind: 'usage' | 'recoverable'): DtnError {
  return new DtnError('DTN_NODE', message, { kind })
}
