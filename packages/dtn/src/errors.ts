// The errors of this package. docs/reference/errors.md lists all codes with their remedies.

import { MyelinError } from '@myelin/base'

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
  | 'DTN_CBOR_VALUE'

/** An error about bundles. */
export class DtnError extends MyelinError<DtnErrorCode> {}
