// Errors that are caused by this process. Faults in what others have sent are returned as a
// `Result`.

import { MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'

export type VaultErrorCode =
  /** This agent may not do that in the vault. */
  | 'VAULT_FORBIDDEN'
  /** A key or value is malformed or too large. */
  | 'VAULT_INPUT'
  /** The file of the vault is damaged, or cannot be written. */
  | 'VAULT_STORE'
  /** A faulty member has stored what is no value. */
  | 'VAULT_UNREADABLE'
  /** No vault has this name, or the copy lacks the content, key or value that is needed. */
  | 'VAULT_UNKNOWN'

export class VaultError extends MyelinError<VaultErrorCode> {}

export function unreadable(): VaultError {
  const message = 'this agent cannot read the vault, or its keys have not arrived yet'
  return new VaultError('VAULT_UNKNOWN', message)
}

/** Throws `VAULT_INPUT`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new VaultError('VAULT_INPUT', message, { kind: 'usage' }),
)
