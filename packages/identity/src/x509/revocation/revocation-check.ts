// Checks whether anything in a path is revoked, with the verifier's revocation lists and the OCSP
// responses that came with the chain (RFC 5280 §6.3, RFC 6960).

import { ocspCertificatesMax } from '../../limits.ts'
import type { Certificate } from '../certificate/certificate.ts'
import { clockSkewMs, signerChecksMax } from '../limits.ts'
import { decodeOcspResponse, type OcspResponse, verifyOcspResponse } from './ocsp-response.ts'
import type { ListRules, RevocationLists, RevocationStatus } from './revocation-lists.ts'

/**
 * `hard`: a certificate without a current list or response is refused. `soft`: only certificates
 * that are known to be revoked are refused. `off`: revocation is not checked.
 */
export type RevocationMode = 'hard' | 'soft' | 'off'

/** Why the revocation check has refused a certificate. */
export type RevocationFault =
  | 'certificate_revoked'
  /** No current list or response covers the certificate, and the mode is `hard`. */
  | 'revocation_unknown'
  /**
   * The certificate requires that its server always sends a current OCSP response, and there is
   * none (RFC 7633).
   */
  | 'staple_missing'

type Path = readonly Certificate[]

export interface RevocationParts {
  readonly lists: RevocationLists
  readonly mode: RevocationMode
  readonly nowMs: number
  readonly rules: ListRules
  /** OCSP responses in DER. Unusable ones are ignored. */
  readonly staples: readonly Uint8Array[]
  /** The paths from a signer of lists to this anchor that are valid apart from revocation. */
  readonly pathsOf: (signer: Certificate, anchor: Certificate) => readonly Path[]
  /** Whether the lists of this issuer name only certificates of its own key, without saying so. */
  readonly listsOwnOnly: (issuer: Certificate) => boolean
  /** The known authorities, by name. */
  readonly named: (name: string) => readonly Certificate[]
}

/** The TLS extension with which clients ask for an OCSP response (RFC 6066 §8). */
const statusRequest = 5

const nothingKnown: RevocationStatus = { status: 'unknown', untilMs: 0 }
const good: RevocationStatus = { status: 'good', untilMs: Number.POSITIVE_INFINITY }
const revoked: RevocationStatus = { status: 'revoked', untilMs: Number.POSITIVE_INFINITY }

/** The revocation check for one chain. */
export class RevocationCheck {
  readonly #parts: RevocationParts
  readonly #staples: readonly OcspResponse[]
  /** The signers of lists whose own revocation is being checked. */
  readonly #underway = new Set<Certificate>()
  #signerChecks = 0

  constructor(parts: RevocationParts) {
    this.#parts = parts
    this.#staples = parts.staples.slice(0, ocspCertificatesMax).flatMap((bytes) => {
      const response = decodeOcspResponse(bytes)
      return response.ok ? [response.value] : []
    })
  }

  /**
   * `path` begins with the leaf and ends with the anchor. The anchor is not checked, because the
   * operator can remove it with `distrust`.
   */
  check(path: readonly Certificate[]): { fault?: RevocationFault; untilMs: number } {
    const { mode } = this.#parts
    let untilMs = Number.POSITIVE_INFINITY
    if (mode === 'off') return { untilMs }
    let isUnknown = false
    for (let i = 0; i < path.length - 1; i += 1) {
      const found = this.#statusOf(path, i)
      if (found.status === 'revoked') return { fault: 'certificate_revoked', untilMs }
      if (found.mayBeDropped) return { fault: 'revocation_unknown', untilMs }
      if (found.status === 'good') untilMs = Math.min(untilMs, found.untilMs)
      else isUnknown = true
    }
    return isUnknown && mode === 'hard' ? { fault: 'revocation_unknown', untilMs } : { untilMs }
  }

  /**
   * For TLS servers. If an authority has the extension, it requires it for all certificates below
   * (RFC 7633 §4). Without this check, an attacker with the key of a revoked certificate would
   * leave out the response.
   */
  checkStaple(path: readonly Certificate[]): RevocationFault | undefined {
    const isNeeded = path.some(({ tlsFeatures = [] }) => tlsFeatures.includes(statusRequest))
    if (this.#parts.mode === 'off' || !isNeeded) return undefined
    const isStapled = this.#stapled(path, 0, nothingKnown).status === 'good'
    return isStapled ? undefined : 'staple_missing'
  }

  /**
   * The certificate is revoked if any source says so; otherwise it is good if any source says so.
   */
  #statusOf(path: readonly Certificate[], index: number): RevocationStatus {
    const listed = this.#listed(path[index] as Certificate, path.slice(index + 1))
    return listed.status === 'revoked' ? listed : this.#stapled(path, index, listed)
  }

  /** Uses the OCSP responses, or the lists if they have better information. */
  #stapled(
    path: readonly Certificate[],
    index: number,
    listed: RevocationStatus,
  ): RevocationStatus {
    const [certificate, issuer] = [path[index], path[index + 1]] as [Certificate, Certificate]
    let best = listed
    for (const response of this.#staples) {
      const { nowMs, rules } = this.#parts
      const { algorithms } = rules
      const isRevoked = (responder: Certificate) =>
        this.#listed(responder, path.slice(index + 1)).status === 'revoked'
      const query = { certificate, issuer, nowMs, skewMs: clockSkewMs, algorithms, isRevoked }
      const answer = verifyOcspResponse(response, query)
      if (!answer.ok) continue
      const { status, nextUpdateMs: untilMs = nowMs } = answer.value
      if (status === 'revoked') return { status, untilMs }
      if (status === 'good' && (best.status !== 'good' || best.untilMs < untilMs))
        best = { status, untilMs }
    }
    return best
  }

  /** `above` begins with the issuer of the certificate, and ends with the anchor. */
  #listed(certificate: Certificate, above: Path): RevocationStatus {
    const { lists, nowMs, rules, named, pathsOf } = this.#parts
    const [issuer, anchor] = [above[0], above.at(-1)] as [Certificate, Certificate]
    const isDirect = (signer: Certificate) => signer.subject.key === issuer.subject.key
    const paths = (signer: Certificate) =>
      pathsOf(signer, anchor).filter((path) => !isDirect(signer) || hasSameNames(path, above))
    function* signers(name: string): Generator<Certificate> {
      if (issuer.subject.key === name) yield issuer
      for (const other of named(name)) if (other !== issuer && paths(other).length > 0) yield other
    }
    const statusOfSigner = (signer: Certificate): RevocationStatus => {
      // These are checked as part of the path.
      if (above.includes(signer)) return good
      // A key answers for itself only if a certificate names it as the issuer of its lists.
      if (this.#underway.has(signer)) return isDirect(signer) ? revoked : good
      const found = this.#statusOfSigner(signer, paths(signer))
      const isPartial = isDirect(signer) && [signer, issuer].every(this.#parts.listsOwnOnly)
      return isPartial && found.status === 'good' ? nothingKnown : found
    }
    return lists.statusOf({ certificate, nowMs, rules, signers, statusOfSigner })
  }

  /** The status of its best path (RFC 5280 §6.3.3 f). */
  #statusOfSigner(signer: Certificate, paths: readonly Path[]): RevocationStatus {
    let best = revoked
    this.#underway.add(signer)
    for (const path of paths) {
      this.#signerChecks += 1
      if (this.#signerChecks > signerChecksMax) break
      const { fault, untilMs } = this.check(path)
      if (fault === 'revocation_unknown') best = nothingKnown
      if (fault !== undefined) continue
      best = { status: 'good', untilMs: Math.min(untilMs, ...path.map((one) => one.notAfterMs)) }
      break
    }
    this.#underway.delete(signer)
    // Running out of checks must neither hide a revocation nor vouch for a certificate.
    return this.#signerChecks > signerChecksMax ? nothingKnown : best
  }
}

/**
 * Two keys belong to one authority if their paths have the same names, apart from self-issued
 * certificates (RFC 4158 §8.2). Otherwise any authority below the anchor could take the name of
 * another, and sign lists for it.
 */
function hasSameNames(one: Path, other: Path): boolean {
  const namesOf = (path: Path) =>
    path.map(({ subject }) => subject.key).filter((name, at, all) => name !== all[at + 1])
  const [names, others] = [namesOf(one), namesOf(other)]
  return names.length === others.length && names.every((name, at) => name === others[at])
}
