// An X-Wing key that opens thousands of ciphertexts a second. It keeps its contexts in OpenSSL
// (openssl-keys.ts), so it has to be disposed. Without node:ffi it is an `XWingKeyPair`.

import { concatBytes, hexDecode, type Random } from '@myelin/base'
import { loadNodeFfi } from '@myelin/base/system'
import { mlKem768CiphertextBytes, mlKem768SeedBytes, xWingCiphertextBytes } from '../limits.ts'
import { equalConstantTime } from '../secrets/equal.ts'
import { wipe } from '../secrets/secret.ts'
import { seedKeyPrefix } from './mlkem.ts'
import { type OpensslKey, opensslKey } from './openssl-keys.ts'
import type { X25519KeyPair } from './x25519.ts'
import { combine, encapsulateXWing, expandSeed, XWingKeyPair } from './xwing.ts'

/** RFC 8410 §7: PKCS #8 of X25519, up to its 32 bytes. */
const curveKeyPrefix = '302e020100300506032b656e04220420'

/** What the owner of an X-Wing key does with it. */
export interface XWingOpener extends Disposable, Pick<XWingKeyPair, 'decapsulate'> {
  readonly curve: Pick<X25519KeyPair, 'agree' | 'publicKey'>
}

/** The seed still belongs to the caller. `random` is for a comparison with node:crypto. */
export function busyXWingKey(seed: Uint8Array, random: Random): XWingOpener {
  const pair = XWingKeyPair.fromSeed(seed)
  const direct = directOpener(seed, pair.curve.publicKey)
  if (direct === undefined) return pair
  // The second one shows that nothing of the first stays in a context.
  const isSame = [0, 1].every(() => {
    const sealed = encapsulateXWing(pair.publicKey, random)
    const secret = sealed && direct.decapsulate(sealed.ciphertext)
    return sealed && secret && equalConstantTime(secret, sealed.sharedSecret)
  })
  const [taken, other] = isSame ? [direct, pair] : [pair, direct]
  other[Symbol.dispose]()
  return taken
}

function directOpener(seed: Uint8Array, publicKey: Uint8Array): XWingOpener | undefined {
  const ffi = loadNodeFfi()
  if (ffi === undefined) return undefined
  const expanded = expandSeed(seed)
  const kemKey = concatBytes(seedKeyPrefix, expanded.subarray(0, mlKem768SeedBytes))
  const prefix = hexDecode(curveKeyPrefix) as Uint8Array
  const curveKey = concatBytes(prefix, expanded.subarray(mlKem768SeedBytes))
  const [kem, curve] = [opensslKey(ffi, 'ml-kem-768', kemKey), opensslKey(ffi, 'x25519', curveKey)]
  for (const secret of [expanded, kemKey, curveKey]) wipe(secret)
  if (kem !== undefined && curve !== undefined) return openerOf(kem, curve, publicKey)
  for (const key of [kem, curve]) key?.[Symbol.dispose]()
  return undefined
}

function openerOf(kem: OpensslKey, curve: OpensslKey, publicKey: Uint8Array): XWingOpener {
  return {
    curve: { publicKey, agree: (peerPublic) => curve.secretFor(peerPublic) },
    decapsulate(ciphertext) {
      if (ciphertext.length !== xWingCiphertextBytes) return undefined
      const ephemeral = ciphertext.subarray(mlKem768CiphertextBytes)
      const curveSecret = curve.secretFor(ephemeral)
      const kemSecret = kem.secretFor(ciphertext.subarray(0, mlKem768CiphertextBytes))
      return curveSecret && kemSecret && combine(kemSecret, curveSecret, ephemeral, publicKey)
    },
    [Symbol.dispose]() {
      kem[Symbol.dispose]()
      curve[Symbol.dispose]()
    },
  }
}
