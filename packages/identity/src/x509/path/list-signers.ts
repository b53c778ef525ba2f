// Finds the keys that may sign revocation lists besides the issuers in a path, and their own paths
// to the same anchor (RFC 5280 §6.3.3 f).

import { equalBytes, type RecentMap } from '@myelin/base'
import type { Certificate } from '../certificate/certificate.ts'
import type { RevocationParts } from '../revocation/revocation-check.ts'
import { findPath, type Search } from './path-builder.ts'
import { checkPath } from './path-validation.ts'

/** What all searches of one verification share. */
export type Ground = Omit<Search<never>, 'leaf' | 'judge'>

type Paths = (readonly Certificate[])[]

/** `met` are the authorities of earlier valid paths, by name. */
export function listSigners(
  search: Ground,
  met: RecentMap<string, readonly Certificate[]>,
): Pick<RevocationParts, 'named' | 'pathsOf'> {
  const known = new Map<Certificate, Map<Certificate, Paths>>()
  const unsent = (name: string) =>
    (met.get(name) ?? []).filter(
      (one) => !search.others.some(({ encoded }) => equalBytes(encoded, one.encoded)),
    )
  return {
    named: (name) => [
      ...(search.anchors.get(name) ?? []),
      ...search.others.filter(({ subject }) => subject.key === name),
      ...unsent(name),
    ],
    pathsOf: (signer, anchor) => {
      if (signer === anchor) return [[anchor]]
      const byAnchor = known.get(signer) ?? new Map<Certificate, Paths>()
      const before = byAnchor.get(anchor)
      if (before !== undefined) return before
      // Known certificates come first, so that those of the peer cannot use up the search.
      const above = new Set(met.get(signer.issuer.key))
      for (const { issuer } of above) for (const one of met.get(issuer.key) ?? []) above.add(one)
      const others = [...new Set([...above, ...search.others])]
      const paths = validPaths({ ...search, others }, signer, anchor)
      known.set(signer, byAnchor.set(anchor, paths))
      return paths
    },
  }
}

function validPaths(search: Ground, leaf: Certificate, anchor: Certificate): Paths {
  const paths: Paths = []
  const demand = { purposes: [[]], intermediatesMax: Number.POSITIVE_INFINITY }
  const judge = (path: readonly Certificate[]) => {
    if (checkPath(path, demand) === undefined) paths.push(path)
    // The search goes on only after a fault.
    return 'next'
  }
  findPath({ ...search, anchors: new Map([[anchor.subject.key, [anchor]]]), leaf, judge })
  return paths
}
