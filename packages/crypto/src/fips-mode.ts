// Whether OpenSSL in this process takes algorithms only from a FIPS provider. If so, nothing in this
// package computes beside the provider: the direct calls of OpenSSL and WebAssembly are not used,
// OpenSSL generates the keys, and every other algorithm is refused by its name.

import { getFips } from '#platform'
import { CryptoError } from './errors.ts'

let isOn: boolean | undefined

/**
 * Whether this process runs in FIPS mode. The first answer stays, because engines are chosen once.
 * It is no evidence that a provider is loaded; `testFipsProvider` gives that.
 */
export function isFipsMode(): boolean {
  isOn ??= getFips() === 1
  return isOn
}

/** Throws `CRYPTO_FIPS` in FIPS mode. Call it before an algorithm that the provider does not run. */
export function refuseInFipsMode(algorithm: string): void {
  if (!isFipsMode()) return
  const message = `${algorithm} is not available in FIPS mode; leave out what needs it (docs/guides/access/fips.md)`
  throw new CryptoError('CRYPTO_FIPS', message, { kind: 'usage' })
}
