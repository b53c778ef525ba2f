// Decodes OCSP responses (RFC 6960 §4.2), and verifies them with the certificate of the issuer.

import { hash } from 'node:crypto'
import { emptyBytes, equalBytes, err, ok, type Result } from '@myelin/base'
import { DerReader, derTags, explicitTag, implicitTag } from '../../der/der-reader.ts'
import { keyPurposeOids, ocspOids } from '../../der/oids.ts'
import { ocspCertificatesMax, ocspResponseBytesMax } from '../../limits.ts'
import type { AlgorithmPolicy } from '../certificate/algorithm-policy.ts'
import { type Certificate, decodeCertificate } from '../certificate/certificate.ts'
import { readName } from '../certificate/distinguished-name.ts'
import { decodeExtensions } from '../certificate/extension.ts'
import { digestOids } from '../certificate/signature-algorithm.ts'
import { checkSignature } from '../certificate/signature-check.ts'
import { readSigned, type SignedObject } from '../certificate/signed-object.ts'
import { type OcspCertificateId, readCertificateId } from './ocsp-request.ts'

/** Why an OCSP response could not be decoded. */
export type OcspDecodeFault =
  | 'ocsp_too_large'
  | 'ocsp_malformed'
  /** The responder says that it has no answer. That is not signed, so it proves nothing. */
  | 'ocsp_refused'

/** Why an OCSP response was not accepted. */
export type OcspFault =
  | OcspDecodeFault
  /**
   * It was signed neither by the issuer nor by a delegated responder, or the signature is wrong.
   */
  | 'ocsp_signature'
  /** It is about other certificates. */
  | 'ocsp_certificate_missing'
  | 'ocsp_not_yet_valid'
  | 'ocsp_expired'
  /** It does not repeat the nonce of the request. */
  | 'ocsp_nonce'

/** The status of one certificate. */
export interface OcspSingle {
  readonly certificate: OcspCertificateId
  readonly status: 'good' | 'revoked' | 'unknown'
  readonly thisUpdateMs: number
  readonly nextUpdateMs: number | undefined
}

/** A decoded OCSP response. */
export interface OcspResponse extends SignedObject {
  /** The key of the responder's name, or the SHA-1 of its public key. */
  readonly responder: string | Uint8Array
  readonly answers: readonly OcspSingle[]
  readonly nonce: Uint8Array | undefined
  /** The certificates that the responder has included, in DER. */
  readonly certificates: readonly Uint8Array[]
}

/** Decodes a response from DER. */
export function decodeOcspResponse(bytes: Uint8Array): Result<OcspResponse, OcspDecodeFault> {
  if (bytes.length > ocspResponseBytesMax) return err('ocsp_too_large')
  const reader = new DerReader(bytes)
  const outer = reader.enter()
  const status = outer.smallInteger(derTags.enumerated)
  const body = outer.hasMore ? outer.enter(explicitTag(0)) : undefined
  const inner = body?.enter()
  const type = inner?.oid()
  const basic = inner?.octetString()
  inner?.end()
  body?.end()
  outer.end()
  if (!reader.isComplete) return err('ocsp_malformed')
  if (status !== 0) return err('ocsp_refused')
  if (type !== ocspOids.basicResponse || basic === undefined) return err('ocsp_malformed')
  const response = readBasicResponse(basic)
  return response === undefined ? err('ocsp_malformed') : ok(response)
}

function readBasicResponse(bytes: Uint8Array): OcspResponse | undefined {
  const reader = new DerReader(bytes)
  const outer = reader.enter()
  const signed = readSigned(outer)
  const certificates: Uint8Array[] = []
  if (outer.hasMore) {
    const wrapper = outer.enter(explicitTag(0))
    const list = wrapper.enter()
    while (list.hasMore && certificates.length < ocspCertificatesMax)
      certificates.push(list.whole())
    list.end()
    wrapper.end()
  }
  outer.end()
  const data = reader.isComplete ? readResponseData(signed.tbs) : undefined
  return data && { ...signed, ...data, certificates }
}

function readResponseData(tbs: Uint8Array) {
  const reader = new DerReader(tbs)
  const fields = reader.enter()
  // DER omits version 1 because it is the default, but some responders write it.
  if (fields.tag === explicitTag(0)) {
    const version = fields.enter(explicitTag(0))
    if (version.smallInteger() !== 0) version.fail()
    version.end()
  }
  const responder = readResponder(fields)
  fields.time()
  const answers: OcspSingle[] = []
  const list = fields.enter()
  while (list.hasMore && answers.length < ocspCertificatesMax) answers.push(readSingle(list))
  list.end()
  const wrapper = fields.hasMore ? fields.enter(explicitTag(1)) : undefined
  const extensions = decodeExtensions(wrapper?.whole() ?? emptyBytes)
  wrapper?.end()
  fields.end()
  if (!reader.isComplete || extensions === undefined) return undefined
  return { responder, answers, nonce: extensions.get(ocspOids.nonce)?.value }
}

function readResponder(reader: DerReader): string | Uint8Array {
  const isName = reader.tag === explicitTag(1)
  const choice = reader.enter(isName ? explicitTag(1) : explicitTag(2))
  const responder = isName ? readName(choice).key : choice.octetString()
  choice.end()
  return responder
}

const statuses = new Map<number, OcspSingle['status']>([
  [implicitTag(0), 'good'],
  [explicitTag(1), 'revoked'],
  [implicitTag(2), 'unknown'],
])

function readSingle(reader: DerReader): OcspSingle {
  const fields = reader.enter()
  const certificate = readCertificateId(fields)
  const status = statuses.get(fields.tag)
  fields.whole()
  const thisUpdateMs = fields.time()
  let nextUpdateMs: number | undefined
  if (fields.tag === explicitTag(0)) {
    const wrapper = fields.enter(explicitTag(0))
    nextUpdateMs = wrapper.time()
    wrapper.end()
  }
  const wrapper = fields.hasMore ? fields.enter(explicitTag(1)) : undefined
  const extensions = decodeExtensions(wrapper?.whole() ?? emptyBytes)
  wrapper?.end()
  fields.end()
  const isKnown = [...(extensions?.values() ?? [])].every(({ isCritical }) => !isCritical)
  if (status === undefined || extensions === undefined || !isKnown) reader.fail()
  return { certificate, status: status ?? 'unknown', thisUpdateMs, nextUpdateMs }
}

/** What `verifyOcspResponse` checks. */
export interface OcspQuery {
  readonly certificate: Certificate
  readonly issuer: Certificate
  /** The present time, as Unix time in ms. */
  readonly nowMs: number
  readonly algorithms: AlgorithmPolicy
  /**
   * The value of the request's nonce extension. Undefined for stapled responses, which have none.
   */
  readonly nonce?: Uint8Array | undefined
  /** How far after `nowMs` the response may begin, in ms. The default is 0. */
  readonly skewMs?: number
  /**
   * Whether a delegated responder's certificate is revoked. This is not called if that certificate
   * says that no check is needed (§4.2.2.2.1).
   */
  readonly isRevoked?: (responder: Certificate) => boolean
}

/**
 * Returns the status of the certificate, if its issuer has signed the response and it is valid now
 * (§3.2).
 */
export function verifyOcspResponse(
  response: OcspResponse,
  query: OcspQuery,
): Result<OcspSingle, OcspFault> {
  const { nowMs, nonce, skewMs = 0 } = query
  const answer = response.answers.find(({ certificate }) => isAbout(certificate, query))
  if (answer === undefined) return err('ocsp_certificate_missing')
  if (nonce !== undefined && !(response.nonce !== undefined && equalBytes(response.nonce, nonce)))
    return err('ocsp_nonce')
  if (!isSigned(response, query)) return err('ocsp_signature')
  // A slow clock must not make a revoked certificate valid, because the issuer has signed that it
  // is revoked.
  const isEarly = answer.thisUpdateMs > nowMs + skewMs
  if (isEarly && answer.status !== 'revoked') return err('ocsp_not_yet_valid')
  // §4.2.2.1: without nextUpdate, newer information may be available at any time, so the response
  // is only valid for its own request.
  const untilMs = answer.nextUpdateMs ?? (nonce === undefined ? 0 : Number.POSITIVE_INFINITY)
  return nowMs >= untilMs + 1000 ? err('ocsp_expired') : ok(answer)
}

function isAbout(id: OcspCertificateId, { certificate, issuer }: OcspQuery): boolean {
  const digest = digestOids.get(id.hashAlgorithm.oid)
  if (digest === undefined || !equalBytes(id.serialNumber, certificate.serialNumber)) return false
  // SHA-1 only identifies the issuer here (RFC 6960 §4.3). The signature protects the response.
  const isHash = (expected: Uint8Array, bytes: Uint8Array) =>
    equalBytes(hash(digest, bytes, 'buffer'), expected)
  return (
    isHash(id.issuerNameHash, certificate.issuer.encoded) &&
    isHash(id.issuerKeyHash, issuer.keyBits)
  )
}

/**
 * §4.2.2.2: the signer is the issuer, or a responder whose certificate for this purpose comes from
 * the same issuer.
 */
function isSigned(response: OcspResponse, query: OcspQuery): boolean {
  const { issuer, nowMs, algorithms, isRevoked = () => false } = query
  const isBy = (signer: Certificate) =>
    isResponder(response, signer) && checkSignature(response, signer, algorithms) === undefined
  if (isBy(issuer)) return true
  const delegate = delegateIn(response, issuer)
  return (
    delegate !== undefined &&
    nowMs >= delegate.notBeforeMs &&
    nowMs < delegate.notAfterMs + 1000 &&
    checkSignature(delegate, issuer, algorithms) === undefined &&
    checkSignature(response, delegate, algorithms) === undefined &&
    (delegate.extensions.has(ocspOids.noCheck) || !isRevoked(delegate))
  )
}

/**
 * Returns the first certificate that can be the responder's, so a response cannot cause many
 * attempts.
 */
function delegateIn(response: OcspResponse, issuer: Certificate): Certificate | undefined {
  for (const bytes of response.certificates) {
    const decoded = decodeCertificate(bytes)
    if (!decoded.ok || !isResponder(response, decoded.value)) continue
    const { extendedKeyUsage: usages = [], issuer: name } = decoded.value
    if (usages.includes(keyPurposeOids.ocspSigning) && name.key === issuer.subject.key)
      return decoded.value
  }
  return undefined
}

function isResponder({ responder }: OcspResponse, { subject, keyBits }: Certificate): boolean {
  return typeof responder === 'string'
    ? responder === subject.key
    : equalBytes(responder, hash('sha1', keyBits, 'buffer'))
}
