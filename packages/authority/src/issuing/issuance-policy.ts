// Decides what an issuer signs. Pure: a request, an issuer and the time go in, a fault comes out.

import { type CapabilityMask, hasCapabilities, publicKeyFrom } from '@myelin/identity'
import {
  type CertificateProfileName,
  certificateProfiles,
  decodeAgentBinding,
  type GeneralName,
  type NameFields,
  parseSpiffeUri,
  postQuantumKeyIn,
} from '@myelin/identity/x509'
import type { CertifiedAttestation } from '../attested/attestation-extension.ts'
import { altNamesMax } from '../limits.ts'
import type { IssuerPolicy } from './issuer.ts'

/** A request for a certificate, by the operator or by an agent that was allowed to enrol. */
export interface IssuanceRequest {
  /**
   * The family of the issuer. You can leave it out if only one signs certificates for agents,
   * clients and servers.
   */
  readonly issuer?: string | undefined
  readonly profile: CertificateProfileName
  readonly subject: NameFields
  readonly altNames?: readonly GeneralName[]
  /** The DER of SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array
  readonly capabilities?: CapabilityMask | undefined
  /** What was verified of the holder's machine. Tokens and renewals set this themselves. */
  readonly attestation?: CertifiedAttestation | undefined
  /** The content of the extension, from `encodeAgentBinding`. */
  readonly agentBinding?: Uint8Array | undefined
  /**
   * The maximum lifetime. A certificate also ends with its issuer. The default is that of the
   * profile.
   */
  readonly lifetimeMs?: number | undefined
  /**
   * For the members of a shared authority: the hash of the token that is redeemed, or the
   * certificate that is renewed with the signature of its key. Without them, operators approve.
   */
  readonly grounds?:
    | { readonly token: Uint8Array }
    | { readonly renews: Uint8Array; readonly proof: Uint8Array | undefined }
    | undefined
}

/** Why an issuer refuses a request. */
export type PolicyFault =
  /** The issuer does not sign this kind of certificate. */
  | 'profile_not_allowed'
  /** The key has none of `keyAlgorithms`, such as RSA below 2,048 bits or other curves. */
  | 'key_algorithm'
  /** The agent has not signed this key. */
  | 'agent_binding'
  | 'names_too_many'
  /** A name is not a valid host, address, URI or mail address. */
  | 'name_malformed'
  /** A name is outside the hosts, networks or trust domains of the issuer. */
  | 'name_not_allowed'
  | 'organization_not_allowed'
  /** The request exceeds what the issuer, or one above it, may grant. */
  | 'capabilities_above_issuer'

interface Limits {
  readonly settings: { readonly policy: IssuerPolicy }
  readonly ceiling: CapabilityMask
}

export function checkIssuance(request: IssuanceRequest, issuer: Limits): PolicyFault | undefined {
  const { publicKey, agentBinding } = request
  if (publicKeyFrom(publicKey) === undefined) return 'key_algorithm'
  if (agentBinding !== undefined && !decodeAgentBinding(agentBinding, publicKey).ok)
    return 'agent_binding'
  return checkGrant(request, issuer)
}

/** Checks everything except the key, for tokens that are created before the key. */
export function checkGrant(
  { profile, subject, altNames = [], capabilities = 0 }: Omit<IssuanceRequest, 'publicKey'>,
  { settings: { policy }, ceiling }: Limits,
): PolicyFault | undefined {
  const isAllowed = policy.profiles?.includes(profile) ?? true
  if (certificateProfiles[profile].isAuthority || !isAllowed) return 'profile_not_allowed'
  if (altNames.length > altNamesMax) return 'names_too_many'
  const others = altNames.filter((name) => postQuantumKeyIn(name) === undefined)
  if (altNames.length - others.length > 1) return 'names_too_many'
  for (const name of others) {
    if (!isWellFormed(name)) return 'name_malformed'
    if (!isWithin(name, policy)) return 'name_not_allowed'
  }
  if (!isCommonNameTrue(subject.commonName, altNames)) return 'name_not_allowed'
  const { organization = policy.organization } = subject
  if (policy.organization !== undefined && organization !== policy.organization)
    return 'organization_not_allowed'
  return hasCapabilities(ceiling, capabilities) ? undefined : 'capabilities_above_issuer'
}

const hostForm =
  /^(?=.{1,253}$)(?:\*\.)?(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/i

function isWellFormed(name: GeneralName): boolean {
  switch (name.kind) {
    case 'dns':
      return hostForm.test(name.value)
    case 'ip':
      return name.value.length === 4 || name.value.length === 16
    case 'uri':
      return /^[a-z][a-z0-9+.-]*:[\x21-\x7e]{1,2048}$/i.test(name.value)
    case 'email':
      return /^[\x21-\x3f\x41-\x7e]{1,64}@[a-z0-9.-]{1,253}$/i.test(name.value)
    default:
      return false
  }
}

function isWithin(name: GeneralName, { hosts, networks, trustDomains }: IssuerPolicy): boolean {
  if (name.kind === 'dns')
    return hosts === undefined || hosts.some((host) => isBelow(name.value, host))
  // An issuer that is limited to hosts does not sign addresses, because any host may have them.
  if (name.kind === 'ip') return hosts === undefined
  if (name.kind === 'email')
    return hosts === undefined || hosts.some((host) => isBelow(`${name.value.split('@')[1]}`, host))
  if (name.kind !== 'uri') return false
  const spiffe = parseSpiffeUri(name.value)
  const network = spiffe?.network ?? /^urn:uuid:(.+)$/i.exec(name.value)?.[1]?.toLowerCase()
  // If networks or domains are limited, URIs outside of them are refused.
  if (networks !== undefined && !networks.some((one) => one === network)) return false
  if (trustDomains === undefined || name.value.startsWith('urn:uuid:')) return true
  return trustDomains.some((one) => one === spiffe?.trustDomain)
}

/** `a.example.org`, `*.example.org` and `example.org` itself count as below `example.org`. */
function isBelow(name: string, host: string): boolean {
  const [lower, subtree] = [name.toLowerCase(), host.toLowerCase()]
  return lower === subtree || lower.endsWith(`.${subtree}`)
}

/**
 * Old clients read hosts from the common name. So one that looks like a host has to be among the
 * checked names.
 */
function isCommonNameTrue(commonName = '', altNames: readonly GeneralName[]): boolean {
  const looksLikeHost = commonName.includes('.') && hostForm.test(commonName)
  const lower = commonName.toLowerCase()
  return (
    !looksLikeHost ||
    altNames.some(({ kind, value }) => kind === 'dns' && value.toLowerCase() === lower)
  )
}
