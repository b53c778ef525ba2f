// What the key of a certificate signs to ask for its successor. TLS proves that wish only to the
// server, whose word the members of a shared authority do not take.

import { concatBytes, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'

const context = utf8Encode('myelin certificate renewal 1\0')

/** Takes the DER of the present certificate and the SubjectPublicKeyInfo of the next one. */
export function renewalStatement(certificate: Uint8Array, publicKey: Uint8Array): Uint8Array {
  return concatBytes(context, sha256(certificate), publicKey)
}
