// The key exchange groups of TLS under a FIPS provider, which also offers some that are not on NIST curves.

import { getFips } from 'node:crypto'

/** The preferred one first. Undefined outside FIPS mode. */
export function fipsTlsGroups(): readonly string[] | undefined {
  return getFips() === 1
    ? ['SecP384r1MLKEM1024', 'SecP256r1MLKEM768', 'secp384r1', 'prime256v1']
    : undefined
}

/** For `node:tls` and `node:https`. Outside FIPS mode their defaults stay. */
export function fipsTlsOptions(): { readonly ecdhCurve?: string } {
  const groups = fipsTlsGroups()
  return groups === undefined ? {} : { ecdhCurve: groups.join('/') }
}
