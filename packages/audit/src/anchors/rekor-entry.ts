// An anchor as an entry of Rekor v2. Rekor keeps only a hash of what was signed, but all of the
// signer's certificate. So the certificate, whose key is used once, carries the signed checkpoint and
// its time stamp, and a verifier needs no file from the machine whose log it doubts.

import { parseBoundedJson, utf8Decode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { MemoryKey } from '@myelin/identity'
import {
  DerReader,
  decodeCertificate,
  der,
  encodeCertificate,
  encodeName,
  myelinArc,
} from '@myelin/identity/x509'

const anchorOid = `${myelinArc}.20`

export interface AnchorContent {
  /** The signed checkpoint. */
  readonly note: Uint8Array
  /** A TimeStampResp over the note; empty if there is none. */
  readonly stamp: Uint8Array
}

const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64')

export async function encodeEntryRequest({ note, stamp }: AnchorContent): Promise<string> {
  const key = MemoryKey.generate('ecdsa-p256')
  const name = encodeName({ commonName: 'Myelin audit anchor' })
  const value = der.octetString(der.sequence(der.octetString(note), der.octetString(stamp)))
  const template = {
    serialNumber: Uint8Array.of(1),
    issuer: name,
    subject: name,
    publicKey: key.publicKey,
    // The certificate vouches for nothing, so its times mean nothing.
    notBeforeMs: 0,
    notAfterMs: Date.UTC(9999, 11, 31),
    extensions: [der.sequence(der.oid(anchorOid), value)],
  }
  const x509Certificate = { rawBytes: base64(await encodeCertificate(template, key)) }
  const verifier = { keyDetails: 'PKIX_ECDSA_P256_SHA_256', x509Certificate }
  const signature = { content: base64(await key.sign(note)), verifier }
  return JSON.stringify({ hashedRekordRequestV002: { digest: base64(sha256(note)), signature } })
}

/** Undefined for an entry that is no anchor. Anyone can have written it. */
export function decodeEntry(body: Uint8Array): AnchorContent | undefined {
  const path = 'spec.hashedRekordV002.signature.verifier.x509Certificate.rawBytes'
  const certificate = decodeCertificate(bytesOf(fieldOf(jsonOf(body), path)))
  const value = certificate.ok ? certificate.value.extensions.get(anchorOid)?.value : undefined
  if (value === undefined) return undefined
  const outer = new DerReader(value)
  const fields = outer.enter()
  const content = { note: fields.octetString(), stamp: fields.octetString() }
  return outer.isComplete ? content : undefined
}

export function jsonOf(bytes: Uint8Array): unknown {
  const parsed = parseBoundedJson(utf8Decode(bytes) ?? '')
  return parsed.ok ? parsed.value : undefined
}

export function fieldOf(json: unknown, path: string): unknown {
  let value = json
  for (const name of path.split('.')) value = (value as Record<string, unknown> | null)?.[name]
  return value
}

/** Empty unless the value is a text. */
export function bytesOf(value: unknown): Uint8Array {
  return new Uint8Array(Buffer.from(typeof value === 'string' ? value : '', 'base64'))
}
