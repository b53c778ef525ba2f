// Time stamps (RFC 3161) over SHA-256, whose tokens are signed data of CMS (RFC 5652 §5).

import { createHash } from 'node:crypto'
import { equalBytes, err, ok, type Result } from '@myelin/base'
import {
  type AlgorithmIdentifier,
  CertificateVerifier,
  checkSignature,
  DerReader,
  decodeCertificate,
  der,
  derTags,
  explicitTag,
  keyPurposeOids,
  modernAlgorithms,
  readAlgorithm,
} from '@myelin/identity/x509'

const sha256Oid = '2.16.840.1.101.3.4.2.1'
const infoOid = '1.2.840.113549.1.9.16.1.4'
const rsaOid = '1.2.840.113549.1.1.1'
const contentTypeOid = '1.2.840.113549.1.9.3'
const messageDigestOid = '1.2.840.113549.1.9.4'
/** CMS may name plain RSA as the algorithm, and the digest apart from it (RFC 3370 §3.2). */
const digests = new Map([
  [sha256Oid, { name: 'sha256', rsa: '1.2.840.113549.1.1.11' }],
  ['2.16.840.1.101.3.4.2.2', { name: 'sha384', rsa: '1.2.840.113549.1.1.12' }],
  ['2.16.840.1.101.3.4.2.3', { name: 'sha512', rsa: '1.2.840.113549.1.1.13' }],
])

export type StampFault =
  `timestamp_${'malformed' | 'rejected' | 'mismatch' | 'signature' | 'untrusted'}`

export interface StampDemand {
  readonly data: Uint8Array
  /** The DER of the request's nonce. */
  readonly nonce?: Uint8Array | undefined
  /** In DER. Without any, the signer may be any time authority. */
  readonly roots?: readonly Uint8Array[] | undefined
}

const hashOf = (name: string, data: Uint8Array) => createHash(name).update(data).digest()

export function encodeStampRequest(data: Uint8Array, nonce: Uint8Array): Uint8Array {
  const algorithm = der.sequence(der.oid(sha256Oid), der.null())
  const imprint = der.sequence(algorithm, der.octetString(hashOf('sha256', data)))
  return der.sequence(der.integer(1), imprint, nonce, der.boolean(true))
}

/** Returns the time of a TimeStampResp, as Unix time in ms. */
export function verifyStamp(bytes: Uint8Array, demand: StampDemand): Result<number, StampFault> {
  const token = decodeToken(bytes)
  if (!token.ok) return token
  const { content, chain, signed } = token.value
  const info = decodeInfo(content)
  if (info === undefined) return err('timestamp_malformed')
  const isOurs = demand.nonce === undefined || equalBytes(info.nonce, demand.nonce)
  if (!isOurs || !equalBytes(info.imprint, hashOf('sha256', demand.data)))
    return err('timestamp_mismatch')
  const signer = chain.find((encoded) => {
    const one = decodeCertificate(encoded)
    if (!one.ok || !one.value.extendedKeyUsage?.includes(keyPurposeOids.timeStamping)) return false
    return checkSignature(signed, one.value, modernAlgorithms) === undefined
  })
  if (signer === undefined) return err('timestamp_signature')
  const { roots: anchors = [] } = demand
  if (anchors.length === 0) return ok(info.atMs)
  const policy = { profile: 'plain', isStrict: false } as const
  const verifier = new CertificateVerifier({ clock: { wallMs: () => info.atMs }, anchors, policy })
  const path = [signer, ...chain.filter((one) => one !== signer)]
  return verifier.verify(path, { purpose: 'any' }).ok ? ok(info.atMs) : err('timestamp_untrusted')
}

interface Token {
  readonly content: Uint8Array
  readonly chain: readonly Uint8Array[]
  readonly signed: {
    readonly tbs: Uint8Array
    readonly signatureAlgorithm: AlgorithmIdentifier
    readonly signature: Uint8Array
  }
}

function decodeToken(bytes: Uint8Array): Result<Token, StampFault> {
  const outer = new DerReader(bytes)
  const response = outer.enter()
  if (response.enter().smallInteger() > 1) return err('timestamp_rejected')
  const token = response.enter()
  token.oid()
  const data = token.enter(explicitTag(0)).enter()
  data.integer()
  data.whole()
  const wrapped = data.enter()
  if (wrapped.oid() !== infoOid) outer.fail()
  const content = wrapped.enter(explicitTag(0)).octetString()
  const chain: Uint8Array[] = []
  for (const list = data.enter(explicitTag(0)); list.hasMore; ) chain.push(list.whole())
  if (data.tag === explicitTag(1)) data.whole()
  const signer = data.enter(derTags.set).enter()
  signer.integer()
  signer.whole()
  const digest = digests.get(readAlgorithm(signer).oid)
  const attributes = signer.contents(explicitTag(0))
  const named = readAlgorithm(signer)
  const signature = signer.octetString()
  if (!outer.isComplete || digest === undefined) return err('timestamp_malformed')
  const values = new Map<string, DerReader>()
  for (const list = new DerReader(attributes); list.hasMore; ) {
    const attribute = list.enter()
    values.set(attribute.oid(), attribute.enter(derTags.set))
  }
  const covered = values.get(messageDigestOid)?.octetString() ?? new Uint8Array(0)
  const isInfo = values.get(contentTypeOid)?.oid() === infoOid
  if (!isInfo || !equalBytes(covered, hashOf(digest.name, content)))
    return err('timestamp_signature')
  const signatureAlgorithm = named.oid === rsaOid ? { ...named, oid: digest.rsa } : named
  const tbs = der.value(derTags.set, attributes)
  return ok({ content, chain, signed: { tbs, signatureAlgorithm, signature } })
}

function decodeInfo(content: Uint8Array) {
  const outer = new DerReader(content)
  const info = outer.enter()
  info.integer()
  info.oid()
  const message = info.enter()
  if (readAlgorithm(message).oid !== sha256Oid) outer.fail()
  const imprint = message.octetString()
  info.integer()
  // Unlike the times of certificates, this one may have a fraction.
  const text = Buffer.from(info.contents(derTags.generalizedTime)).toString('latin1')
  const form = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:\.\d+)?Z$/
  const atMs = form.test(text) ? Date.parse(text.replace(form, '$1-$2-$3T$4:$5:$6Z')) : Number.NaN
  if (info.tag === derTags.sequence) info.whole()
  if (info.tag === derTags.boolean) info.whole()
  const nonce = info.tag === derTags.integer ? info.whole() : new Uint8Array(0)
  return outer.isComplete && !Number.isNaN(atMs) ? { imprint, atMs, nonce } : undefined
}
