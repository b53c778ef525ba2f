// The errors of this package. docs/reference/errors.md lists all codes with their remedies. Errors
// that all providers share, about labels, algorithms, existing keys and closed providers, belong to
// @myelin/identity.

import { MyelinError } from '@myelin/base'
import { type OptionCheck, optionCheck } from '@myelin/base/options'
import { IdentityError } from '@myelin/identity'

/** The codes of `KeystoreError`. */
export type KeystoreErrorCode =
  | 'KEYSTORE_ANSWER'
  | 'KEYSTORE_LOGIN'
  | 'KEYSTORE_OPTION'
  | 'KEYSTORE_PLACE'
  | 'KEYSTORE_REFUSED'
  | 'KEYSTORE_UNAVAILABLE'

/** An error of a key provider. */
export class KeystoreError extends MyelinError<KeystoreErrorCode> {}

export function keyExists(label: string): IdentityError {
  const message = `a key "${label}" exists already; open it, remove it, or choose another label`
  return new IdentityError('IDENTITY_KEY_EXISTS', message, { kind: 'usage' })
}

export function algorithmMissing(algorithm: string, offered: readonly string[]): IdentityError {
  const message = `this key provider does not support ${algorithm} keys; it supports ${offered.join(', ')}`
  return new IdentityError('IDENTITY_KEY_ALGORITHM', message, { kind: 'usage' })
}

export function providerClosed(): IdentityError {
  const message = 'the key provider was closed; open it again'
  return new IdentityError('IDENTITY_KEY', message, { kind: 'usage' })
}

export function keyGone(label: string): IdentityError {
  const message = `the key "${label}" does not exist any more; restore it, or create a new one`
  return new IdentityError('IDENTITY_KEY', message, { kind: 'usage' })
}

/** Throws `KEYSTORE_OPTION`. */
export const checkOptions: OptionCheck = optionCheck(
  (message) => new KeystoreError('KEYSTORE_OPTION', message, { kind: 'usage' }),
)
