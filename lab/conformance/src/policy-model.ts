// The verdict that RFC 5280 §6.1 gives on the policies of a path without mappings, by sets in place of the
// product's graph. NIST's files need it, since their expectations come from a program that ignores policies.

import { type Certificate, decodeCertificate } from '@myelin/identity/x509'

const anyPolicy = '2.5.29.32.0'

export interface PathPolicies {
  /** Each policy that a certificate of the path names. */
  readonly named: readonly string[]
  /** Whether the path is valid for one who wants this policy, or any. */
  isValid(wanted: string | undefined, isExplicit: boolean): boolean
}

/** Returns undefined if the path maps or inhibits policies, which sets cannot say. */
export function policiesOf(
  leaf: Uint8Array,
  others: readonly Uint8Array[],
): PathPolicies | undefined {
  const path = pathOf(leaf, others)
  if (path.some((one) => one.policyMappings !== undefined || one.inhibitAnyPolicy !== undefined))
    return undefined
  const named = [...new Set(path.flatMap(({ policies = [] }) => policies))]
  const holds = (policy: string) =>
    path.every(({ policies = [] }) => policies.includes(policy) || policies.includes(anyPolicy))
  // §4.2.1.11: a policy is needed once so many certificates have followed.
  const isRequired = path.some(
    ({ policyConstraints }, following) =>
      (policyConstraints?.requireExplicitPolicy ?? path.length) <= following,
  )
  return {
    named: named.filter((policy) => policy !== anyPolicy),
    isValid: (wanted, isExplicit) =>
      !(isExplicit || isRequired) || (wanted === undefined ? named.some(holds) : holds(wanted)),
  }
}

/** From the leaf up to the certificate below the anchor. */
function pathOf(leaf: Uint8Array, others: readonly Uint8Array[]): Certificate[] {
  const [first, ...left] = [leaf, ...others].flatMap((encoded) => {
    const decoded = decodeCertificate(encoded)
    return decoded.ok ? [decoded.value] : []
  })
  const path: Certificate[] = []
  for (let next = first; next !== undefined; ) {
    path.push(next)
    const { key } = next.issuer
    next = left.find((one) => one.subject.key === key && !path.includes(one))
  }
  return path
}
