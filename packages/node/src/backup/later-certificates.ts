// Carries over what the original home has learned from its authority: distrusted issuers, removed
// roots, and the last certificates of peers, by which a revoked peer is refused if it shows none.

import { emptyBytes, equalBytes } from '@myelin/base'
import { hasCapabilities } from '@myelin/identity'
import {
  agentOf,
  attestationOid,
  type Certificate,
  capabilitiesOf,
  checkSignature,
  modernAlgorithms,
} from '@myelin/identity/x509'
import { knownCertificatesFolder, storedChain } from '../admission/known-certificates.ts'
import type { Comparison } from './later-changes.ts'

const otherAuthority =
  'The original may distrust issuers or roots that this home trusts; enrol again with "myelin enrol".'

/** The agent verifies these at each use. But a forged one must not displace one that is revoked. */
export async function carryOverPeerCertificates(homes: Comparison): Promise<void> {
  const { store, original, changed, doubts } = homes
  const unproved: string[] = []
  for (const name of await original.list(knownCertificatesFolder)) {
    const agent = name.slice(knownCertificatesFolder.length)
    const [before, issuer] = await storedChain(store, agent)
    const [later] = await storedChain(original, agent)
    const holder = later && agentOf(later)
    if (later === undefined || !holder?.ok || holder.value !== agent) continue
    if (before !== undefined) {
      if (later.notBeforeMs < before.notBeforeMs || equalBytes(later.encoded, before.encoded))
        continue
      if (issuer === undefined || checkSignature(later, issuer, modernAlgorithms) !== undefined) {
        unproved.push(agent)
        continue
      }
      if (isNarrower(later, before)) changed.add(agent)
    }
    await store.put(name, (await original.get(name)) ?? emptyBytes)
  }
  if (unproved.length > 0)
    doubts.push(
      `The original knows peers by certificates of other issuers (${unproved.length}, such as ${unproved[0]}); remove those that are revoked with "myelin trust remove".`,
    )
}

function isNarrower(later: Certificate, before: Certificate): boolean {
  const [has, had] = [capabilitiesOf(later), capabilitiesOf(before)]
  if (had.ok && !hasCapabilities(has.ok ? has.value : 0, had.value)) return true
  return before.extensions.has(attestationOid) && !later.extensions.has(attestationOid)
}

export async function carryOverDistrust(homes: Comparison): Promise<void> {
  const { store, original, changed, doubts } = homes
  const { keyFingerprint, loadHeld, saveHeld } = await import('@myelin/authority')
  const [before, later] = await Promise.all(
    [store, original].map((one) => loadHeld(one).catch(() => null)),
  )
  using _savedKey = before?.held.key
  using _laterKey = later?.held.key
  if (!before || !later) {
    if (before || later === null || later?.trust.distrusted.length) doubts.push(otherAuthority)
    return
  }
  const trusted = later.trust.roots.map(keyFingerprint)
  const roots = before.trust.roots.filter((root) => trusted.includes(keyFingerprint(root)))
  if (roots.length === 0) return void doubts.push(otherAuthority)
  const added = later.trust.distrusted.filter((key) => !before.trust.distrusted.includes(key))
  const removed = before.trust.roots.filter((root) => !roots.includes(root)).map(keyFingerprint)
  if (added.length + removed.length === 0) return
  // The original's last bundle is accepted once more, for its new roots, and no earlier one is.
  const generation = Math.max(before.trust.generation, later.trust.generation - 1)
  await saveHeld(store, {
    held: { ...before.held, roots: roots.map(({ encoded }) => encoded) },
    trust: { generation, roots, distrusted: [...before.trust.distrusted, ...added] },
  })
  for (const key of [...added, ...removed]) changed.add(key)
}
