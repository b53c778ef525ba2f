// OpenSSL can send a certificate with a hybrid signature, but cannot read one with a hybrid key. So
// TLS gets a chain only up to its first hybrid authority, and the peer has to know the rest.

import { compositeVerifier } from '../../keys/composite-key.ts'
import { decodeCertificate } from './certificate.ts'

/** Whether a certificate in DER has a key of `ml-dsa-65-ed25519`. */
export function hasHybridKey(certificate: Uint8Array): boolean {
  const decoded = decodeCertificate(certificate)
  return decoded.ok && compositeVerifier(decoded.value.publicKey) !== undefined
}

/** Returns the beginning of a chain in DER that OpenSSL can show in a handshake. */
export function chainForTls(chain: readonly Uint8Array[]): readonly Uint8Array[] {
  const end = chain.findIndex(hasHybridKey)
  return end === -1 ? chain : chain.slice(0, end)
}
