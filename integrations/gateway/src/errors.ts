// The errors of this package. docs/reference/errors.md lists all codes and what to do about each.

import { MyelinError } from '@myelin/base'

/** The codes of `GatewayError`. */
export type GatewayErrorCode =
  | 'GATEWAY_BRIDGE'
  | 'GATEWAY_CLOSED'
  | 'GATEWAY_FORBIDDEN'
  | 'GATEWAY_PEER_UNKNOWN'
  | 'GATEWAY_REFUSED'
  | 'GATEWAY_TOKENS'
  | 'GATEWAY_REMOTE'
  | 'GATEWAY_TASKS'

/** An error of a gateway. Its `code` is one of `GatewayErrorCode`. */
export class GatewayError extends MyelinError<GatewayErrorCode> {}
