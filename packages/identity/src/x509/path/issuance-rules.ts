// Rules of RFC 5280 for issuing certificates, in addition to those for path validation. A strict
// verifier checks every certificate of a path, because an authority that breaks these rules may
// break others too.

import { equalBytes } from '@myelin/base'
import { attributeOids, extensionOids } from '../../der/oids.ts'
import { type Certificate, isSelfIssued } from '../certificate/certificate.ts'
import type { GeneralName } from '../certificate/general-name.ts'
import type { Rulebook } from '../certificate/rulebook.ts'
import { isMask } from './name-constraints.ts'
import { isOfAnyPolicy } from './policy-graph.ts'

export type IssuanceFault =
  /** An extension is critical although it must not be, or the other way round. */
  | 'issuance_criticality'
  /** A required subject or authority key identifier is missing (§4.2.1.1, §4.2.1.2). */
  | 'issuance_key_identifier'
  /** The serial number is zero, negative or longer than 20 bytes (§4.1.2.2). */
  | 'issuance_serial_number'
  /**
   * An issuer has no name, an end entity has none at all (§4.1.2.4, §4.1.2.6), or a part is too
   * long.
   */
  | 'issuance_name'
  /** A certificate has the rights of an authority without being one (§4.2.1.3, §4.2.1.10). */
  | 'issuance_not_authority'
  /** A policy is mapped from or to any policy (§4.2.1.5). */
  | 'issuance_policy_mapping'
  /** An address, or a constraint for addresses, is malformed (§4.2.1.6, §4.2.1.10). */
  | 'issuance_address'
  /**
   * An authority does not say what its key is for, or has a path length although it may not sign
   * certificates (§4.2.1.3, §4.2.1.9).
   */
  | 'issuance_key_usage'
  /** Times or unique identifiers have a form that §4.1.2.5 and §4.1.2.8 do not allow. */
  | 'issuance_form'

export interface IssuanceRules {
  readonly rulebook: Rulebook

  /** Whether key identifiers are required. OpenSSL writes them only on request. */
  readonly needsKeyIds: boolean
}

const neverCritical = [
  'authorityKeyId',
  'subjectKeyId',
  'authorityInfoAccess',
  'freshestCrl',
] as const
const alwaysCritical = ['policyConstraints', 'inhibitAnyPolicy'] as const

/** An anchor was chosen by the operator, so its information about its own issuer is not checked. */
export function checkIssuance(
  certificate: Certificate,
  { needsKeyIds, rulebook }: IssuanceRules,
  isAnchor: boolean,
): IssuanceFault | undefined {
  const isAuthority = certificate.basicConstraints?.isAuthority === true
  const isSigner = certificate.keyUsage?.includes('keyCertSign') === true
  if (!hasRightCriticality(certificate, isAuthority)) return 'issuance_criticality'
  // RFC 5280 asks nothing of an anchor's key usage unless it has one (§6.1.1 d, §6.3.3 f).
  const isSilentAnchor = isAnchor && isAuthority && certificate.keyUsage === undefined
  const needsUsage = rulebook === 'browser' || (rulebook === 'rfc5280' && !isSilentAnchor)
  if (needsUsage && !hasRightUsage(certificate)) return 'issuance_key_usage'
  if (rulebook === 'rfc5280') {
    const fault = checkToTheLetter(certificate, isAnchor)
    if (fault !== undefined) return fault
  }
  if (!isAnchor && !isPositive(certificate.serialNumber)) return 'issuance_serial_number'
  if (!hasRightNames(certificate, isAuthority)) return 'issuance_name'
  if (!isAuthority && (isSigner || certificate.nameConstraints !== undefined))
    return 'issuance_not_authority'
  // §4.2.1.5: not from any policy, nor to it.
  if (certificate.policyMappings?.some(isOfAnyPolicy)) return 'issuance_policy_mapping'
  if (!hasRightAddresses(certificate)) return 'issuance_address'
  return needsKeyIds && !hasKeyIds(certificate, isAuthority, isAnchor)
    ? 'issuance_key_identifier'
    : undefined
}

/**
 * Name constraints that are not critical are common, because of devices that did not know them, and
 * the Baseline Requirements allow them (§7.1.2.5.2). They are enforced here all the same.
 */
function checkToTheLetter(certificate: Certificate, isAnchor: boolean): IssuanceFault | undefined {
  const { extensions, authorityKeyId, hasUsualTimes, hasUniqueIds } = certificate
  if (extensions.get(extensionOids.nameConstraints)?.isCritical === false)
    return 'issuance_criticality'
  // §4.2.1.1: an anchor that was signed by another authority names that authority's key.
  if (isAnchor && !isSelfIssued(certificate) && authorityKeyId?.keyId === undefined)
    return 'issuance_key_identifier'
  return hasUsualTimes && !hasUniqueIds ? undefined : 'issuance_form'
}

/**
 * This is not required by default, because `openssl req -x509` creates authorities without key
 * usage.
 */
function hasRightUsage({ basicConstraints, keyUsage }: Certificate): boolean {
  const isSigner = basicConstraints?.isAuthority === true && keyUsage?.includes('keyCertSign')
  if (basicConstraints?.isAuthority === true && keyUsage === undefined) return false
  return basicConstraints?.pathLength === undefined || isSigner === true
}

/** An address has 4 or 16 bytes. In a constraint, a mask of the same length follows. */
function hasRightAddresses({ subjectAltNames = [], nameConstraints }: Certificate): boolean {
  const { permitted = [], excluded = [] } = nameConstraints ?? {}
  const isAddress = (length: number) => length === 4 || length === 16
  const isRange = (name: GeneralName) => {
    if (name.kind !== 'ip') return true
    const half = name.value.length / 2
    return isAddress(half) && isMask(name.value.subarray(half))
  }
  return (
    subjectAltNames.every((name) => name.kind !== 'ip' || isAddress(name.value.length)) &&
    [...permitted, ...excluded].every(isRange)
  )
}

function hasRightCriticality({ extensions }: Certificate, isAuthority: boolean): boolean {
  const isCritical = (name: keyof typeof extensionOids): boolean | undefined =>
    extensions.get(extensionOids[name])?.isCritical
  return (
    neverCritical.every((name) => isCritical(name) !== true) &&
    alwaysCritical.every((name) => isCritical(name) !== false) &&
    !(isAuthority && isCritical('basicConstraints') === false)
  )
}

/** The upper bounds of appendix A.1, in characters. */
const attributeLengthsMax = new Map<string, number>([
  [attributeOids.commonName, 64],
  [attributeOids.country, 2],
  [attributeOids.locality, 128],
  [attributeOids.state, 128],
  [attributeOids.organization, 64],
  [attributeOids.organizationalUnit, 64],
  [attributeOids.serialNumber, 64],
])

function hasRightNames(
  { issuer, subject, extensions }: Certificate,
  isAuthority: boolean,
): boolean {
  const isBounded = subject.attributes.every(
    ({ oid, value }) => value.length <= (attributeLengthsMax.get(oid) ?? value.length),
  )
  // §4.2.1.6: without a subject, the alternative name is the only name, so it must be critical.
  const isNamed =
    subject.keys.length > 0 ||
    (!isAuthority && extensions.get(extensionOids.subjectAltNames)?.isCritical === true)
  return isBounded && isNamed && issuer.keys.length > 0
}

function hasKeyIds(certificate: Certificate, isAuthority: boolean, isAnchor: boolean): boolean {
  const { subjectKeyId, authorityKeyId } = certificate
  if (isAuthority && subjectKeyId === undefined) return false
  const keyId = authorityKeyId?.keyId
  // §4.2.1.1: only self-signed certificates may omit it, and if they have it, it names their own
  // key.
  if (keyId === undefined) return isAnchor && authorityKeyId === undefined
  const isOwn = isAnchor && isSelfIssued(certificate)
  return !isOwn || (subjectKeyId !== undefined && equalBytes(keyId, subjectKeyId))
}

function isPositive(serialNumber: Uint8Array): boolean {
  const [first = 0] = serialNumber
  return first < 0x80 && serialNumber.some((byte) => byte !== 0) && serialNumber.length <= 20
}
