/**
 * Keeps keys on a PKCS#11 token, such as a smart card or a hardware security module, where they
 * stay when they sign.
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
 * const root = (await keys.open('root')) ?? (await keys.generate('root', 'ecdsa-p384'))
 * const signature = await root.sign(new TextEncoder().encode('what is signed'))
 * console.log(root.algorithm, signature.length, 'bytes') // prints: ecdsa-p384 … bytes
 * ```
 */
export { type Pkcs11Options, pkcs11Keys } from './pkcs11-keys.ts'
