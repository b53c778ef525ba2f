// Verifies one certificate chain. It decodes the certificates and looks for paths to an anchor. For
// each path, it checks whether it is valid, whether anything in it is revoked, and what it grants.
// The first path that passes all three checks counts.

import { err, hexEncode, ok, type RecentMap, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '../../agent-id.ts'
import type { CapabilityMask } from '../../capabilities.ts'
import type { MyelinOids } from '../../der/oids.ts'
import { chainCertificatesMax } from '../../limits.ts'
import { modernAlgorithms } from '../certificate/algorithm-policy.ts'
import {
  type Certificate,
  type CertificateDecodeFault,
  decodeCertificate,
} from '../certificate/certificate.ts'
import { attributeOf } from '../certificate/distinguished-name.ts'
import {
  RevocationCheck,
  type RevocationFault,
  type RevocationMode,
} from '../revocation/revocation-check.ts'
import type { RevocationLists } from '../revocation/revocation-lists.ts'
import {
  type CertificatePolicy,
  type CertificatePurpose,
  type Grant,
  grantOf,
  type PolicyRefusal,
  pathDemandOf,
  rulebookOf,
} from './certificate-policy.ts'
import { type Ground, listSigners } from './list-signers.ts'
import { type BuildFault, findPath } from './path-builder.ts'
import { checkPath, type PathFault } from './path-validation.ts'

/** Why a certificate was refused. */
export type CertificateFault =
  | CertificateDecodeFault
  | BuildFault<PathFault | RevocationFault | PolicyRefusal>
  /** There is no certificate, or there are more than `chainCertificatesMax`. */
  | 'chain_length'

/** The result of a successful verification. */
export interface VerifiedCertificate {
  readonly leaf: Certificate
  /** Begins with the leaf and ends with the anchor. */
  readonly path: readonly Certificate[]
  /** The holder's capabilities, which each authority above it has as well. */
  readonly capabilities: CapabilityMask
  /** The agent of the certificate. Undefined only with the profile `plain`. */
  readonly agent: AgentId | undefined
  /** The URI of the certificate. Undefined only with the profile `plain`. */
  readonly uri: string | undefined
  /** The UUID of the holder's neural network, if the URI contains one. */
  readonly network: string | undefined
  readonly organization: string | undefined
  readonly commonName: string | undefined
  /** When the first certificate of the path expires, as Unix time in ms. */
  readonly expiresMs: number
  /** The SHA-256 of the leaf in hexadecimal. */
  readonly fingerprint: string
}

/** What a verifier knows and requires. */
export interface Trust {
  /** By the name of their subject. */
  readonly anchors: ReadonlyMap<string, readonly Certificate[]>
  readonly intermediates: readonly Certificate[]
  /** Authorities of valid paths, by digest, because they come again with each chain below them. */
  readonly authorities: RecentMap<string, Certificate>
  /** The same by name. A revoked holder would not send the key that has signed the list. */
  readonly met: RecentMap<string, readonly Certificate[]>
  /** Digests of public keys that are not trusted any more. */
  readonly distrusted: ReadonlySet<string>
  readonly lists: RevocationLists
  readonly revocation: RevocationMode
  readonly policy: CertificatePolicy
  readonly oids: MyelinOids
}

export interface Case {
  readonly chain: readonly Uint8Array[]
  readonly purpose: CertificatePurpose
  readonly staples: readonly Uint8Array[]
  readonly nowMs: number
  readonly mayHaveExpired?: boolean
  readonly lacksLists?: ((path: readonly Certificate[]) => void) | undefined
}

export interface Judgement {
  readonly verified: VerifiedCertificate
  /** When the information about its revocation is outdated, as Unix time in ms. */
  readonly freshUntilMs: number
}

export function validateChain(
  trust: Trust,
  { chain, purpose, staples, nowMs, lacksLists, mayHaveExpired }: Case,
): Result<Judgement, CertificateFault> {
  const decoded = decodeChain(chain, trust.authorities)
  if (!decoded.ok) return decoded
  const [leaf, ...sent] = decoded.value as [Certificate, ...Certificate[]]
  const { policy, oids } = trust
  const search = searchOf(trust, [...sent, ...trust.intermediates], nowMs)
  const revocation = new RevocationCheck({
    lists: trust.lists,
    mode: trust.revocation,
    nowMs,
    rules: { algorithms: search.algorithms, rulebook: rulebookOf(policy) },
    staples,
    // Each generation of an issuer of `myelin ca` is certified by its parent, and has its own list.
    listsOwnOnly: ({ extensions, issuer, subject }) =>
      extensions.has(oids.capabilities) && issuer.key !== subject.key,
    ...listSigners(search, trust.met),
  })
  const demand = pathDemandOf(policy, purpose, oids)
  let grant: Grant | undefined
  let freshUntilMs = Number.POSITIVE_INFINITY
  const judge = (path: readonly Certificate[]) => {
    const fault = checkPath(path, demand)
    if (fault !== undefined) return fault
    const revoked = revocation.check(path)
    if (revoked.fault === 'revocation_unknown' && grantOf(path, policy, oids).ok) lacksLists?.(path)
    if (revoked.fault !== undefined) return revoked.fault
    const unstapled = purpose === 'server' ? revocation.checkStaple(path) : undefined
    if (unstapled !== undefined) return unstapled
    const granted = grantOf(path, policy, oids)
    if (!granted.ok) return granted.fault
    grant = granted.value
    freshUntilMs = revoked.untilMs
    return undefined
  }
  const expired = mayHaveExpired ? leaf : undefined
  const path = findPath<PathFault | RevocationFault | PolicyRefusal>({
    ...search,
    leaf,
    expired,
    judge,
  })
  if (!path.ok) return path
  return ok({ verified: describe(path.value, grant as Grant), freshUntilMs })
}

function decodeChain(
  chain: readonly Uint8Array[],
  authorities: Trust['authorities'],
): Result<readonly Certificate[], CertificateDecodeFault | 'chain_length'> {
  if (chain.length === 0 || chain.length > chainCertificatesMax) return err('chain_length')
  const certificates: Certificate[] = []
  for (const [index, bytes] of chain.entries()) {
    const known = index === 0 ? undefined : authorities.get(digestOf(bytes))
    // The certificate is copied, because the bytes may be part of a larger buffer that belongs to a
    // connection.
    const decoded = known === undefined ? decodeCertificate(new Uint8Array(bytes)) : ok(known)
    if (!decoded.ok) return decoded
    certificates.push(decoded.value)
  }
  return ok(certificates)
}

function searchOf(
  { anchors, distrusted, policy }: Trust,
  others: readonly Certificate[],
  nowMs: number,
): Ground {
  const isDistrusted = (certificate: Certificate) =>
    distrusted.size > 0 && distrusted.has(keyDigest(certificate))
  const { algorithms = modernAlgorithms, needsKeyIds = true } = policy
  const rulebook = rulebookOf(policy)
  const issuance = rulebook && { needsKeyIds, rulebook }
  return { anchors, others, nowMs, algorithms, issuance, isDistrusted }
}

function describe(path: readonly Certificate[], grant: Grant): VerifiedCertificate {
  const leaf = path[0] as Certificate
  const { capabilities, agent, identity } = grant
  return {
    leaf,
    path,
    capabilities,
    agent,
    uri: identity?.uri,
    network: identity?.network,
    organization: attributeOf(leaf.subject, 'organization'),
    commonName: attributeOf(leaf.subject, 'commonName'),
    expiresMs: Math.min(...path.map(({ notAfterMs }) => notAfterMs)),
    fingerprint: digestOf(leaf.encoded),
  }
}

/** Distrust applies to keys, because several certificates may have the same key. */
export function keyDigest({ publicKey }: Certificate): string {
  return digestOf(publicKey)
}

/** Returns the SHA-256 in hexadecimal. */
export function digestOf(bytes: Uint8Array): string {
  return hexEncode(sha256(bytes))
}
