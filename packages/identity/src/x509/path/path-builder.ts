// Finds a path from a leaf to an anchor among certificates in any order (RFC 4158). It tries the
// most likely issuer first, and the next one if the path is not valid. With cross signatures, the
// number of paths can grow exponentially, so each search is limited in steps and signatures.

import { equalBytes, err, ok, type Result } from '@myelin/base'
import { extensionOids } from '../../der/oids.ts'
import { pathCertificatesMax, pathStepsMax, pathValidationSteps } from '../../limits.ts'
import type { AlgorithmPolicy } from '../certificate/algorithm-policy.ts'
import type { Certificate } from '../certificate/certificate.ts'
import { checkIssued, checkPublicKey, type SignatureFault } from '../certificate/signature-check.ts'
import { checkIssuance, type IssuanceFault, type IssuanceRules } from './issuance-rules.ts'

export type LinkFault =
  | IssuanceFault
  | SignatureFault
  | 'certificate_expired'
  | 'certificate_not_yet_valid'
  /** An unknown extension is critical (RFC 5280 §4.2). */
  | 'critical_extension'
  /** The issuer is not an authority, or may not sign certificates. */
  | 'issuer_not_authority'
  /** The operator has distrusted this key. */
  | 'issuer_distrusted'

export type BuildFault<Fault extends string> =
  | Fault
  | LinkFault
  /** There is no path from the leaf to an anchor. */
  | 'issuer_unknown'
  | 'path_too_complex'

export interface Search<Fault extends string> {
  readonly leaf: Certificate
  /** The trusted certificates, by the name of their subject. */
  readonly anchors: ReadonlyMap<string, readonly Certificate[]>
  /** The certificates that came with the leaf, and other known ones. */
  readonly others: readonly Certificate[]
  readonly nowMs: number
  /** The one certificate that may have expired. */
  readonly expired?: Certificate | undefined
  readonly algorithms: AlgorithmPolicy
  /** The rules for issuing certificates. Undefined if any readable certificate is accepted. */
  readonly issuance: IssuanceRules | undefined
  readonly isDistrusted: (certificate: Certificate) => boolean
  /**
   * Makes the final decision about a complete path, which begins with the leaf and ends with the
   * anchor.
   */
  readonly judge: (path: readonly Certificate[]) => Fault | undefined
}

/** The extensions that are checked here and in `path-validation.ts`. */
const understood: ReadonlySet<string> = new Set(
  (
    [
      'basicConstraints',
      'keyUsage',
      'extendedKeyUsage',
      'subjectAltNames',
      'nameConstraints',
      'certificatePolicies',
      'policyMappings',
      'policyConstraints',
      'inhibitAnyPolicy',
      'crlDistributionPoints',
      'tlsFeature',
    ] as const
  ).map((name) => extensionOids[name]),
)

/**
 * Returns the first valid path, beginning with the leaf. If there is none, returns the fault of the
 * path that came furthest.
 */
export function findPath<Fault extends string>(
  search: Search<Fault>,
): Result<readonly Certificate[], BuildFault<Fault>> {
  return new PathSearch(search).run()
}

class PathSearch<Fault extends string> {
  readonly #search: Search<Fault>
  readonly #bySubject: ReadonlyMap<string, readonly Certificate[]>
  /** The faults of single certificates, which are computed once. */
  readonly #own = new Map<Certificate, LinkFault | undefined>()
  readonly #links = new Map<Certificate, Map<Certificate, LinkFault | undefined>>()
  #steps = 0
  /** The fault of a complete path. It is more informative than that of a link. */
  #pathFault: BuildFault<Fault> | undefined
  #linkFault: BuildFault<Fault> | undefined

  constructor(search: Search<Fault>) {
    this.#search = search
    this.#bySubject = Map.groupBy(search.others, ({ subject }) => subject.key)
  }

  run(): Result<readonly Certificate[], BuildFault<Fault>> {
    const { leaf } = this.#search
    const fault = this.#checkOwn(leaf, false)
    if (fault !== undefined) return err(fault)
    const path = this.#extend([leaf])
    if (path !== undefined) return ok(path)
    const isCut = this.#steps > pathStepsMax
    const linkFault = isCut ? 'path_too_complex' : (this.#linkFault ?? 'issuer_unknown')
    return err(this.#pathFault ?? linkFault)
  }

  /** Continues the path from its last certificate to an anchor. */
  #extend(path: readonly Certificate[]): readonly Certificate[] | undefined {
    const last = path[path.length - 1] as Certificate
    const { anchors, judge } = this.#search
    for (const anchor of likeliestFirst(last, anchors.get(last.issuer.key))) {
      if (!this.#mayFollow(last, anchor, true)) continue
      const whole = [...path, anchor]
      const fault = judge(whole)
      if (fault === undefined) return whole
      this.#pathFault ??= fault
      this.#steps += pathValidationSteps
    }
    if (path.length + 1 >= pathCertificatesMax) return undefined
    for (const issuer of likeliestFirst(last, this.#bySubject.get(last.issuer.key))) {
      // RFC 4158 §2.4.2: a second certificate with the same name and key adds nothing.
      if (path.some((other) => isSameEntity(other, issuer))) continue
      if (!this.#mayFollow(last, issuer, false)) continue
      const whole = this.#extend([...path, issuer])
      if (whole !== undefined) return whole
    }
    return undefined
  }

  #mayFollow(certificate: Certificate, issuer: Certificate, isAnchor: boolean): boolean {
    this.#steps += 1
    if (this.#steps > pathStepsMax) return false
    const fault = this.#checkOwn(issuer, isAnchor) ?? this.#checkLink(certificate, issuer)
    this.#linkFault ??= fault
    return fault === undefined
  }

  #checkLink(certificate: Certificate, issuer: Certificate): LinkFault | undefined {
    let links = this.#links.get(certificate)
    if (links === undefined) {
      links = new Map()
      this.#links.set(certificate, links)
    }
    if (!links.has(issuer))
      links.set(issuer, checkLink(certificate, issuer, this.#search.algorithms))
    return links.get(issuer)
  }

  #checkOwn(certificate: Certificate, isAnchor: boolean): LinkFault | undefined {
    if (!this.#own.has(certificate))
      this.#own.set(certificate, checkAlone(certificate, this.#search, isAnchor))
    return this.#own.get(certificate)
  }
}

function checkLink(
  certificate: Certificate,
  issuer: Certificate,
  algorithms: AlgorithmPolicy,
): LinkFault | undefined {
  // §6.1.4 k, n. A version 1 certificate does not say that it is an authority, so it is none.
  const isAuthority = issuer.basicConstraints?.isAuthority === true
  const maySign = issuer.keyUsage?.includes('keyCertSign') ?? true
  if (!isAuthority || !maySign) return 'issuer_not_authority'
  return checkIssued(certificate, issuer, algorithms)
}

function checkAlone(
  certificate: Certificate,
  { nowMs, expired, algorithms, issuance, isDistrusted }: Omit<Search<string>, 'judge'>,
  isAnchor: boolean,
): LinkFault | undefined {
  if (isDistrusted(certificate)) return 'issuer_distrusted'
  if (nowMs < certificate.notBeforeMs) return 'certificate_not_yet_valid'
  // To the second: in §4.1.2.5, notAfter is the last valid second.
  if (nowMs >= certificate.notAfterMs + 1000 && certificate !== expired)
    return 'certificate_expired'
  for (const { oid, isCritical } of certificate.extensions.values())
    if (isCritical && !understood.has(oid)) return 'critical_extension'
  const key = checkPublicKey(certificate, algorithms)
  if (!key.ok) return key.fault
  return issuance && checkIssuance(certificate, issuance, isAnchor)
}

function isSameEntity(one: Certificate, other: Certificate): boolean {
  return one.subject.key === other.subject.key && equalBytes(one.publicKey, other.publicKey)
}

/**
 * Issuers with the right key identifier come first. It is only a hint (RFC 4158 §3.5.12), so no
 * issuer is left out.
 */
function likeliestFirst(
  { authorityKeyId }: Certificate,
  issuers: readonly Certificate[] = [],
): readonly Certificate[] {
  const keyId = authorityKeyId?.keyId
  if (issuers.length < 2 || keyId === undefined) return issuers
  const isWanted = ({ subjectKeyId }: Certificate) =>
    subjectKeyId !== undefined && equalBytes(subjectKeyId, keyId)
  return [...issuers].sort((one, other) => Number(isWanted(other)) - Number(isWanted(one)))
}
