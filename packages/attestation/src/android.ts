// Key attestation of Android: a chain whose first certificate has a KeyDescription.

import { hexEncode, latin1Decode } from '@myelin/base'
import { DerReader, decodePemChain, derTags } from '@myelin/identity/x509'
import {
  type Evidence,
  type EvidencePolicy,
  type EvidenceVerdict,
  genuine,
  malformed,
  refuse,
} from './evidence.ts'
import { verifyChain, verifyFactoryChain } from './vendor-chain.ts'

const descriptionOid = '1.3.6.1.4.1.11129.2.1.17'
const tags = { origin: 702, rootOfTrust: 704, osPatchLevel: 706, application: 709 }

export function readAndroid({ report }: Evidence, policy: EvidencePolicy): EvidenceVerdict {
  const certificates = decodePemChain(latin1Decode(report))
  if (!certificates.ok) return malformed
  const chain =
    verifyFactoryChain(certificates.value, policy) ??
    verifyChain(certificates.value, 'google', policy)
  if (!chain.ok) return chain
  // An app can sign anything with an attested key, including a description of its own.
  if (chain.path.slice(1).some(({ extensions }) => extensions.has(descriptionOid)))
    return refuse('evidence_chain', 'an attested key has signed its first certificate')
  const description = chain.leaf.extensions.get(descriptionOid)?.value
  if (description === undefined) return malformed
  const fields = new DerReader(description).enter()
  const levels = [0, 1].map(() => {
    fields.smallInteger()
    return fields.smallInteger(derTags.enumerated)
  })
  const nonce = hexEncode(fields.octetString())
  fields.octetString()
  const [software, hardware] = [0, 1].map(() => entriesOf(fields.contents(derTags.sequence)))
  if (!fields.isComplete || software === undefined || hardware === undefined) return malformed
  const entry = (tag: number) => new DerReader(hardware.get(tag) ?? new Uint8Array(0))
  if (levels.includes(0) || hexEncode(entry(tags.origin).integer()) !== '00')
    return refuse('evidence_software', 'software has attested the key, or has made it')
  const boot = entry(tags.rootOfTrust).enter()
  const bootKey = hexEncode(boot.octetString())
  // Some devices write true as 1, which DER does not allow.
  const isLocked = boot.contents(derTags.boolean).some((byte) => byte !== 0)
  const isVerified = boot.smallInteger(derTags.enumerated) === 0
  const measurement = boot.hasMore ? hexEncode(boot.octetString()) : ''
  if (!boot.isComplete) return malformed
  return genuine({
    kind: 'android',
    measurement,
    nonce,
    claims: {
      level: levels[0] === 2 ? 'strongbox' : 'trusted-environment',
      bootKey,
      osPatchLevel: String(entry(tags.osPatchLevel).smallInteger()),
      application: hexEncode(software.get(tags.application) ?? new Uint8Array(0)),
      publicKey: hexEncode(chain.leaf.publicKey),
    },
    weaknesses:
      isLocked && isVerified
        ? {}
        : { unlocked: 'the device is unlocked, or its boot was not verified' },
  })
}

/** The tags of an AuthorizationList are above 30, which `DerReader` does not read (X.690 §8.1.2.4). */
function entriesOf(list: Uint8Array): Map<number, Uint8Array> | undefined {
  const entries = new Map<number, Uint8Array>()
  let at = 0
  const next = () => list[at++] ?? 0
  while (at < list.length) {
    let tag = next() & 0x1f
    if (tag === 0x1f) {
      tag = 0
      for (let byte = 0x80; byte >= 0x80; tag = tag * 128 + (byte & 0x7f)) byte = next()
    }
    let length = next()
    if (length >= 0x80) {
      const octets = length & 0x7f
      length = 0
      for (let i = 0; i < octets; i++) length = length * 256 + next()
    }
    if (at + length > list.length || entries.has(tag)) return undefined
    entries.set(tag, list.subarray(at, at + length))
    at += length
  }
  return entries
}
