// Members read bytes that have no signature yet with the decoders for signed objects. They encode a
// certificate or list again from what they have checked, and want the same bytes, so nothing can hide.

import { compareBytes } from '@myelin/base'
import type { SigningKey } from '@myelin/identity'
import { der } from '@myelin/identity/x509'
import { bytesOf } from './forms.ts'
import type { SharedKey } from './ledger.ts'

const blank = new Uint8Array(64)

export function withBlankSignature(message: Uint8Array): Uint8Array {
  return der.sequence(message, der.sequence(der.oid('1.3.101.112')), der.bitString(blank))
}

export function blankSigner({ publicKey }: SharedKey): SigningKey {
  return { algorithm: 'ed25519', publicKey: bytesOf(publicKey), sign: async () => blank }
}

/** False also if the encoder throws, as it does for names that no certificate can have. */
export async function isEncodedBy(
  encoded: Uint8Array,
  encode: () => Promise<Uint8Array>,
): Promise<boolean> {
  try {
    return compareBytes(await encode(), encoded) === 0
  } catch {
    return false
  }
}
