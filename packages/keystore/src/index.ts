/**
 * Signing keys in hardware tokens, TPMs and key servers, which they never leave. Each provider has
 * its own subpath, which is loaded when it is used.
 *
 * ```ts
 * // Needs: a SoftHSM token "authority", and its PIN in MYELIN_PIN
 * import { pkcs11Keys } from 'myelin/keystore/pkcs11'
 *
 * await using keys = await pkcs11Keys({
 *   modulePath: '/usr/lib/softhsm/libsofthsm2.so',
 *   tokenLabel: 'authority',
 *   pin: () => process.env.MYELIN_PIN ?? '',
 * })
 * await keys.generate('root', 'ed25519')
 * for (const { label, algorithm } of await keys.list()) console.log(label, algorithm)
 * // prints: root ed25519
 * ```
 */
export { type KeyPlace, openKeyProvider } from './key-place.ts'
