// The requests to the thread of a token, and its answers.

import type { IdentityErrorCode } from '@myelin/identity'
import type { KeystoreErrorCode } from '../errors.ts'
import type { TokenAlgorithm } from './key-kinds.ts'
import type { TokenKey } from './token.ts'
import type { TokenChoice } from './token-slot.ts'

/** Each call with its parameters and its result. */
export interface TokenCalls {
  readonly open: readonly [
    input: { choice: TokenChoice; pin: Uint8Array },
    output: readonly TokenAlgorithm[],
  ]
  readonly find: readonly [input: string, output: TokenKey | undefined]
  readonly list: readonly [input: undefined, output: readonly TokenKey[]]
  readonly generate: readonly [
    input: { label: string; algorithm: string; id: Uint8Array },
    output: TokenKey,
  ]
  readonly sign: readonly [input: { key: TokenKey; message: Uint8Array }, output: Uint8Array]
  readonly remove: readonly [input: string, output: boolean]
  readonly close: readonly [input: undefined, output: undefined]
}

export type TokenCallName = keyof TokenCalls

export interface TokenQuestion {
  readonly number: number
  readonly name: TokenCallName
  readonly input: unknown
}

export interface TokenFault {
  readonly code: KeystoreErrorCode | IdentityErrorCode
  readonly message: string
  /** Whether the session was lost, so that a new one may succeed. */
  readonly isLost: boolean
}

export type TokenAnswer =
  | { readonly number: number; readonly output: unknown }
  | { readonly number: number; readonly fault: TokenFault }
