// Reads the certificates that libp2p peers show in TLS and QUIC (libp2p/specs, tls/tls.md). Each
// peer signs its own certificate with a temporary key. An extension of the certificate contains the
// peer's permanent key, and that key's signature over the temporary one.

import { concatBytes, err, ok, type Result, utf8Encode } from '@myelin/base'
import {
  type CertificateDecodeFault,
  checkSignature,
  DerReader,
  decodeCertificate,
  type Extension,
  extensionOids,
  modernAlgorithms,
} from '@myelin/identity/x509'
import { decodePeerKey, type PeerKeyFault } from './peer-key.ts'

/** Why a certificate is refused. */
export type PeerCertificateFault =
  | CertificateDecodeFault
  | PeerKeyFault
  | 'certificate_not_now'
  /** The certificate has an unknown extension that is marked critical. */
  | 'certificate_critical'
  /** The certificate is not signed with its own key. */
  | 'certificate_signature'
  /** The extension with the peer's permanent key is missing or malformed. */
  | 'certificate_no_peer'
  /** The permanent key has not signed the key of the certificate. */
  | 'certificate_peer_signature'

const peerExtension = '1.3.6.1.4.1.53594.1.1'
const signedPrefix = utf8Encode('libp2p-tls-handshake:')
const known: ReadonlySet<string> = new Set([peerExtension, ...Object.values(extensionOids)])

/**
 * Returns the peer id of the holder of a certificate (DER). TLS has to prove that the peer has the
 * key of the certificate.
 */
export function peerOfCertificate(
  bytes: Uint8Array,
  nowMs: number,
): Result<string, PeerCertificateFault> {
  const decoded = decodeCertificate(bytes)
  if (!decoded.ok) return decoded
  const certificate = decoded.value
  const { notBeforeMs, notAfterMs, extensions, publicKey } = certificate
  if (nowMs < notBeforeMs || nowMs > notAfterMs) return err('certificate_not_now')
  for (const { isCritical, oid } of extensions.values())
    if (isCritical && !known.has(oid)) return err('certificate_critical')
  if (checkSignature(certificate, certificate, modernAlgorithms) !== undefined)
    return err('certificate_signature')
  const claim = readClaim(extensions.get(peerExtension))
  if (claim === undefined) return err('certificate_no_peer')
  const key = decodePeerKey(claim.key)
  if (!key.ok) return key
  return key.value.verify(concatBytes(signedPrefix, publicKey), claim.signature)
    ? ok(key.value.peer)
    : err('certificate_peer_signature')
}

/** SignedKey ::= SEQUENCE { publicKey OCTET STRING, signature OCTET STRING } */
function readClaim(extension: Extension | undefined) {
  if (extension === undefined) return undefined
  const reader = new DerReader(extension.value)
  const fields = reader.enter()
  const claim = { key: fields.octetString(), signature: fields.octetString() }
  fields.end()
  return reader.isComplete ? claim : undefined
}
