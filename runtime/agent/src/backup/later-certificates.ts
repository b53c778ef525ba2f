// Carries over what the original home has learned from its authority: revocation lists, distrusted
// issuers, removed roots, and the last certificates of peers, by which a revoked peer is refused if it shows none.

import { decodeStoredList, storedListsFolder } from '@myelin/admission'
import { emptyBytes, equalBytes, type Store } from '@myelin/base'
import { knownCertificatesFolder, storedChain } from '@myelin/home'
import { hasCapabilities } from '@myelin/identity'
import {
  agentOf,
  attestationOid,
  type Certificate,
  capabilitiesOf,
  checkSignature,
  decodeRevocationList,
  entryKey,
  modernAlgorithms,
  type RevocationList,
} from '@myelin/identity/x509'
import type { Comparison } from './later-changes.ts'

/** Far more than an authority has issuers, and far less than a verifier keeps. */
const listsMax = 256

const otherAuthority =
  'The original may distrust issuers or roots that this home trusts; enrol again with "myelin enrol".'

interface StoredList {
  readonly name: string
  readonly record: Uint8Array
  readonly list: RevocationList
}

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

/** The agent verifies these, and keeps the newest. A forged one can only take room. */
export async function carryOverLists(homes: Comparison): Promise<void> {
  const { store, original, changed, doubts } = homes
  const [before, later] = [await listsIn(store), await listsIn(original)]
  if (later.length > listsMax)
    return void doubts.push(
      `The original has ${later.length} revocation lists, which are too many to take over; start this agent only while its authority runs.`,
    )
  for (const { name, record } of later) await store.put(name, record)
  for (const name of await store.list(knownCertificatesFolder)) {
    const agent = name.slice(knownCertificatesFolder.length)
    const [leaf] = await storedChain(store, agent)
    const revokes = ({ list }: StoredList) =>
      leaf !== undefined && list.entries.has(entryKey(list.issuer, leaf.issuer, leaf.serialNumber))
    if (later.some(revokes) && !before.some(revokes)) changed.add(agent)
  }
}

async function listsIn(store: Store): Promise<StoredList[]> {
  const lists: StoredList[] = []
  for (const name of await store.list(storedListsFolder)) {
    const record = (await store.get(name)) ?? emptyBytes
    const list = decodeRevocationList(decodeStoredList(name, record)?.list ?? emptyBytes)
    if (list.ok) lists.push({ name, record, list: list.value })
  }
  return lists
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
