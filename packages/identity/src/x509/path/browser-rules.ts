// Rules of the CA/Browser Forum for certificates of TLS servers, in addition to RFC 5280: Baseline
// Requirements §6.1.5 and §7.1. Only rules are included that can be checked in a path and do not
// depend on when a certificate was issued.

import { equalBytes } from '@myelin/base'
import { attributeOids, extensionOids, keyPurposeOids } from '../../der/oids.ts'
import { type Certificate, isSelfIssued } from '../certificate/certificate.ts'
import type { GeneralName } from '../certificate/general-name.ts'

export type BrowserRuleFault =
  /**
   * A server certificate is not limited to suitable purposes, its purposes are critical, or a root
   * has purposes.
   */
  | 'browser_purpose'
  /**
   * There are no alternative names, they are neither hosts nor addresses, or they are critical
   * although there is a subject.
   */
  | 'browser_names'
  /** A root names its issuer by more than the key, or names another key. */
  | 'browser_key_identifier'
  /** A distribution point has more or other than URIs. */
  | 'browser_distribution_point'
  /** The key is neither RSA nor ECDSA. */
  | 'browser_key'
  /** The common name does not exactly match one of the alternative names. */
  | 'browser_common_name'

/** `path` begins with the leaf and ends with the anchor. */
export function checkBrowserRules(path: readonly Certificate[]): BrowserRuleFault | undefined {
  const [leaf, anchor] = [path[0], path[path.length - 1]] as [Certificate, Certificate]
  if (!path.every(({ keyAlgorithm }) => keyOids.has(keyAlgorithm.oid))) return 'browser_key'
  if (anchor.extendedKeyUsage !== undefined || !hasServerPurpose(leaf)) return 'browser_purpose'
  if (!hasRootKeyId(anchor)) return 'browser_key_identifier'
  if (!path.slice(0, -1).every(hasPlainPoints)) return 'browser_distribution_point'
  return hasServerNames(leaf) ? undefined : 'browser_names'
}

/** §7.1.4.3. Clients only use the alternative names (RFC 9525 §2), so this check is separate. */
export function checkCommonName(leaf: Certificate): BrowserRuleFault | undefined {
  const names = (leaf.subjectAltNames ?? []).map(textOf)
  const commonNames = leaf.subject.attributes.filter(({ oid }) => oid === attributeOids.commonName)
  const isListed = commonNames.every(({ value }) => names.includes(value))
  return commonNames.length <= 1 && isListed ? undefined : 'browser_common_name'
}

/** §7.1.3.1: rsaEncryption and id-ecPublicKey. */
const keyOids: ReadonlySet<string> = new Set(['1.2.840.113549.1.1.1', '1.2.840.10045.2.1'])

/** §7.1.2.7.10. */
function hasServerPurpose({ extendedKeyUsage: usages = [], extensions }: Certificate): boolean {
  const isCritical = extensions.get(extensionOids.extendedKeyUsage)?.isCritical === true
  const { serverAuth, any } = keyPurposeOids
  return usages.includes(serverAuth) && !usages.includes(any) && !isCritical
}

/** §7.1.2.1.3. */
function hasRootKeyId(anchor: Certificate): boolean {
  const { authorityKeyId, subjectKeyId } = anchor
  if (authorityKeyId === undefined || !isSelfIssued(anchor)) return true
  const { keyId, issuer, serialNumber } = authorityKeyId
  const isOwn = keyId !== undefined && subjectKeyId !== undefined && equalBytes(keyId, subjectKeyId)
  return isOwn && issuer === undefined && serialNumber === undefined
}

/** §7.1.2.11.2. */
function hasPlainPoints({ crlDistributionPoints = [] }: Certificate): boolean {
  return crlDistributionPoints.every(
    ({ name, reasons, crlIssuer }) =>
      name?.kind === 'full' &&
      name.names.every(({ kind }) => kind === 'uri') &&
      reasons === undefined &&
      crlIssuer === undefined,
  )
}

/** §7.1.2.7.12. */
function hasServerNames({ subjectAltNames = [], subject, extensions }: Certificate): boolean {
  const isCritical = extensions.get(extensionOids.subjectAltNames)?.isCritical === true
  return (
    subjectAltNames.length > 0 &&
    subjectAltNames.every(({ kind }) => kind === 'dns' || kind === 'ip') &&
    isCritical === (subject.keys.length === 0)
  )
}

/** Hosts as they stand there; addresses as RFC 3986 §3.2.2 and RFC 5952 §4 write them. */
function textOf({ value }: GeneralName): string | undefined {
  if (typeof value === 'string') return value
  if (!(value instanceof Uint8Array)) return undefined
  if (value.length === 4) return value.join('.')
  const groups = Array.from({ length: value.length / 2 }, (_, i) =>
    (((value[2 * i] ?? 0) << 8) | (value[2 * i + 1] ?? 0)).toString(16),
  )
  const url = `http://[${groups.join(':')}]`
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined
}
