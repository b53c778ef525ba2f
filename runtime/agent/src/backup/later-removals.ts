// Carries over what the original home has withdrawn since the backup. It trusts no agent and gives
// no role, because that home may have been in other hands.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { revokedAgentsForm } from '@myelin/admission'
import { describeError } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import {
  homeDatabaseName,
  homeStore,
  keyFileName,
  postQuantumPinsForm,
  staticKeyFileName,
  storedEntries,
} from '@myelin/home'
import {
  hasFixedRoles,
  peerRole,
  SharedDocument,
  type TrustEntry,
  TrustStore,
  trustForm,
} from '@myelin/identity'
import { readDatabaseCopy } from '@myelin/storage'
import { backupError } from './backup-format.ts'
import {
  carryOverDistrust,
  carryOverLists,
  carryOverPeerCertificates,
} from './later-certificates.ts'
import type { CarriedOver, Comparison } from './later-changes.ts'
import { carryOverPeerFiles, carryOverPins, ownKeyNotes } from './later-pins.ts'

/** Counts each agent and each issuer once. Throws `NODE_BACKUP`. */
export async function carryOverRemovals(folder: string, original: string): Promise<CarriedOver> {
  const { trusted, revoked, pinned } = await readOriginal(original, folder).catch((cause) => {
    const message = `cannot read ${join(original, homeDatabaseName)}: ${describeError(cause)}`
    throw backupError(`${message}; name the original home, or restore without --after`, cause)
  })
  await using opened = new AsyncDisposableStack()
  const { store, close } = homeStore(folder)
  opened.defer(close)
  const changed = new Set<string>()
  const homes: Comparison = { store, original: fileStore(original), changed, doubts: [] }
  await carryOverTrust(homes, trusted)
  const blocked = await SharedDocument.open(store, revokedAgentsForm)
  for (const [agent, reason] of revoked) {
    if (blocked.entries.has(agent)) continue
    await blocked.put(agent, reason)
    changed.add(agent)
  }
  await carryOverPeerCertificates(homes)
  await carryOverLists(homes)
  await carryOverPins(homes, new Map(pinned))
  await carryOverPeerFiles(homes)
  await carryOverDistrust(homes)
  return { count: changed.size, doubts: homes.doubts, notes: await ownKeyNotes(homes) }
}

async function carryOverTrust(
  { store, changed, doubts }: Comparison,
  trusted: ReadonlyMap<string, TrustEntry>,
): Promise<void> {
  const trust = await TrustStore.open(store)
  for (const entry of trust.list()) {
    const later = trusted.get(entry.agent)
    if (entry.roles.length === 0 && later !== undefined && later.roles.length > 0)
      doubts.push(
        `The original has given roles to ${entry.agent}, which has none here; check "myelin trust list".`,
      )
    const left = later && narrowed(entry, later)
    if (isDeepStrictEqual(left, entry)) continue
    await (left ? trust.add(left) : trust.remove(entry.agent))
    changed.add(entry.agent)
  }
}

/** What both entries allow. */
function narrowed(stored: TrustEntry, later: TrustEntry): TrustEntry | undefined {
  const { swarm, hasDefaultRoles, isAdditive, ...entry } = stored
  const common = entry.roles.filter((role) => later.roles.includes(role))
  const arePeers = [entry, later].every(
    ({ roles }) => roles.includes(peerRole) || roles.includes('member'),
  )
  const roles = common.length === 0 && arePeers ? [peerRole] : common
  // An entry without roles may have more rights than one with a narrow role.
  if (roles.length === 0 && entry.roles.length > 0 && later.roles.length > 0) return undefined
  const introducedBy = entry.introducedBy ?? later.introducedBy
  return {
    ...entry,
    roles,
    // Otherwise a pass or a certificate would give back what the operator has taken.
    ...(hasFixedRoles(later) && entry.source === 'configuration' && { source: 'manual' }),
    ...(!hasFixedRoles(later) && hasDefaultRoles && { hasDefaultRoles }),
    ...(!hasFixedRoles(later) && isAdditive && { isAdditive }),
    ...(swarm !== undefined && swarm === later.swarm && { swarm }),
    ...(introducedBy !== undefined && { introducedBy }),
  }
}

/** False only if both homes name their agents, and these differ. A lost key file does not count. */
export async function mayBeSameAgent(folder: string, original: string): Promise<boolean> {
  const [one, other] = [await agentOf(folder), await agentOf(original)]
  return one === undefined || other === undefined || one === other
}

async function agentOf(folder: string): Promise<string | undefined> {
  const path = [keyFileName, staticKeyFileName].map((name) => join(folder, name)).find(existsSync)
  const text = path && (await readFile(path, 'utf8').catch(() => ''))
  return /"agent":\s*"([^"]+)"/.exec(text ?? '')?.[1]
}

function readOriginal(original: string, folder: string) {
  return readDatabaseCopy(join(original, homeDatabaseName), folder, (database) => ({
    pinned: storedEntries(database, postQuantumPinsForm),
    trusted: new Map(storedEntries(database, trustForm)),
    revoked: storedEntries(database, revokedAgentsForm),
  }))
}
