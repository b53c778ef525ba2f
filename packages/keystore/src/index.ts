/**
 * Signing keys in hardware tokens, TPMs and key servers, which they never leave. Each provider has
 * its own subpath, which is loaded when it is used.
 *
 * ```ts
 * import { pkcs11Keys } from 'myelin/keystore/pkcs11'
 *
 * await using keys = await pkcs11Keys({
 *   modulePath: '/usr/lib/softhsm/libsofthsm2.so',
 *   pin: () => process.env.MYELIN_PIN ?? '',
 * })
 * for (const { label, algorithm } of await keys.list()) console.log(label, algorithm)
 * ```
 */
export { KeystoreError, type KeystoreErrorCode } from './errors.ts'
export {
  type KeyPlace,
  type KeyPlaceName,
  type KeyPlaceParts,
  keyPlaceNames,
  openKeyProvider,
} from './key-place.ts'
