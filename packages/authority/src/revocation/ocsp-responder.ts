// The OCSP responder (RFC 6960). It answers from the register, and the issuer itself signs. Nothing
// is cached, so a response always includes the last revocation.

import { hash } from 'node:crypto'
import { err, hexEncode, ok, type Result } from '@myelin/base'
import {
  decodeOcspRequest,
  encodeOcspCertificateId,
  encodeOcspFailure,
  encodeOcspResponse,
  type OcspCertificateId,
  type OcspStatus,
  subjectKeyOf,
} from '@myelin/identity/x509'
import type { Issuer } from '../issuing/issuer.ts'
import type { IssuingParts } from '../issuing/issuing-parts.ts'
import { clockSkewMs, ocspLifetimeMs } from '../limits.ts'

/**
 * The hashes with which requests identify issuers. OpenSSL and most others still use SHA-1, which
 * protects nothing here.
 */
const hashNames = new Map([
  ['1.3.14.3.2.26', 'sha1'],
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
])

export interface StapledAnswer {
  /** The OCSP response in DER. */
  readonly encoded: Uint8Array
  readonly status: OcspStatus
  readonly nextUpdateMs: number
}

export class OcspResponder {
  readonly #parts: IssuingParts
  /** The labels of issuers by the hashes in requests. */
  #labels = new Map<string, string>()

  constructor(parts: IssuingParts) {
    this.#parts = parts
  }

  /** Returns the DER of the response for any input. */
  async answer(bytes: Uint8Array): Promise<Uint8Array> {
    const { members } = this.#parts
    if (members === undefined) return await this.#answer(bytes)
    return (await members.answer(() => this.#answer(bytes))) ?? encodeOcspFailure('tryLater')
  }

  async #answer(bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeOcspRequest(bytes)
    if (!request.ok) return encodeOcspFailure('malformedRequest')
    const { certificates, nonce } = request.value
    const labels = new Set(certificates.map((certificate) => this.#labelOf(certificate)))
    const [label] = labels
    // One signature covers the whole response, so all certificates must have the same issuer.
    const issuer = labels.size === 1 && label ? this.#parts.issuers.byLabel(label) : undefined
    const key = issuer && (await this.#parts.issuers.keyOf(issuer.label))
    if (issuer === undefined || key === undefined) return encodeOcspFailure('unauthorized')
    const answers = certificates.map(({ encoded, serialNumber }) => ({
      certificate: encoded,
      status: this.#statusOf(issuer, serialNumber),
    }))
    return encodeOcspResponse({ answers, nonce, ...timesFrom(this.#parts.clock.wallMs()) }, key)
  }

  /**
   * Creates a response about one certificate without a request, for the server that sends it
   * together with its certificate.
   */
  staple(
    serialNumber: Uint8Array,
  ): Promise<Result<StapledAnswer, 'certificate_unknown' | 'issuer_key_absent'>> {
    const staple = () => this.#staple(serialNumber)
    return this.#parts.members?.inStep(staple) ?? staple()
  }

  async #staple(
    serialNumber: Uint8Array,
  ): Promise<Result<StapledAnswer, 'certificate_unknown' | 'issuer_key_absent'>> {
    const { register, issuers, clock } = this.#parts
    const entry = register.certificate(serialNumber)
    const issuer = entry && issuers.byLabel(entry.issuer)
    if (issuer === undefined) return err('certificate_unknown')
    const key = await issuers.keyOf(issuer.label)
    if (key === undefined) return err('issuer_key_absent')
    const { subject, publicKey } = issuer.certificate
    const certificate = encodeOcspCertificateId(
      { subject: subject.encoded, publicKey },
      serialNumber,
    )
    const status = this.#statusOf(issuer, serialNumber)
    const times = timesFrom(clock.wallMs())
    const encoded = await encodeOcspResponse({ answers: [{ certificate, status }], ...times }, key)
    return ok({ encoded, status, nextUpdateMs: times.nextUpdateMs })
  }

  #statusOf({ label, distrustedMs }: Issuer, serialNumber: Uint8Array): OcspStatus {
    const entry = this.#parts.register.certificate(serialNumber)
    if (entry?.issuer !== label) return { kind: 'unknown' }
    if (entry.revokedMs !== undefined)
      return { kind: 'revoked', revokedMs: entry.revokedMs, reason: entry.reason ?? 'unspecified' }
    // A distrusted issuer at least reports its own certificates as revoked.
    if (distrustedMs !== undefined)
      return { kind: 'revoked', revokedMs: distrustedMs, reason: 'cACompromise' }
    return { kind: 'good' }
  }

  #labelOf(certificate: OcspCertificateId): string | undefined {
    const name = hashNames.get(certificate.hashAlgorithm.oid)
    if (name === undefined) return undefined
    const { issuerNameHash, issuerKeyHash } = certificate
    const key = `${name} ${hexEncode(issuerNameHash)} ${hexEncode(issuerKeyHash)}`
    const known = this.#labels.get(key)
    if (known !== undefined) return known
    this.#labels = this.#readLabels()
    return this.#labels.get(key)
  }

  #readLabels(): Map<string, string> {
    const labels = new Map<string, string>()
    for (const { label, certificate } of this.#parts.issuers.all()) {
      for (const name of hashNames.values()) {
        const nameHash = hash(name, certificate.subject.encoded, 'hex')
        const keyHash = hash(name, subjectKeyOf(certificate.publicKey), 'hex')
        labels.set(`${name} ${nameHash} ${keyHash}`, label)
      }
    }
    return labels
  }
}

/** Clients with slow clocks do not accept a response from the future (RFC 6960 §4.2.2.1). */
function timesFrom(nowMs: number) {
  return {
    producedAtMs: nowMs,
    thisUpdateMs: nowMs - clockSkewMs,
    nextUpdateMs: nowMs + ocspLifetimeMs,
  }
}
