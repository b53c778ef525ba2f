// Carries over what the original home has withdrawn since the backup. It only takes rights away and
// gives none, because that home may have been in other hands.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { SharedDocument, TrustStore } from '@myelin/identity'
import { readDatabaseCopy } from '@myelin/storage'
import { PostQuantumPins, postQuantumPinsForm } from '../admission/post-quantum-pins.ts'
import { revokedAgentsForm } from '../admission/revoked-agents.ts'
import { keyFileName, staticKeyFileName } from '../home/agent-keys.ts'
import { HomeDatabase, homeDatabaseName } from '../home/home-database.ts'
import { backupError } from './backup-format.ts'

/** Resolves with the number of agents that lose rights. Throws `NODE_BACKUP`. */
export async function carryOverRemovals(folder: string, original: string): Promise<number> {
  const { trusted, revoked, pinned } = await readOriginal(original, folder).catch((cause) => {
    const message = `cannot read ${join(original, homeDatabaseName)}: ${describeError(cause)}`
    throw backupError(`${message}; name the original home, or restore without --after`, cause)
  })
  await using opened = new AsyncDisposableStack()
  const database = HomeDatabase.open(folder)
  opened.defer(() => database?.close())
  const store = { ...fileStore(folder), ...(database && { share: database.share.bind(database) }) }
  const trust = await TrustStore.open(store)
  const changed = new Set<string>()
  for (const entry of trust.list()) {
    const later = trusted.get(entry.agent)
    const roles = entry.roles.filter((role) => later?.includes(role))
    if (later !== undefined && roles.length === entry.roles.length) continue
    // An entry without roles may have more rights than one with a narrow role.
    const isLeft = later !== undefined && (roles.length > 0 || later.length === 0)
    await (isLeft ? trust.add({ ...entry, roles }) : trust.remove(entry.agent))
    changed.add(entry.agent)
  }
  const blocked = await SharedDocument.open(store, revokedAgentsForm)
  for (const [agent, reason] of revoked) {
    if (blocked.entries.has(agent)) continue
    await blocked.put(agent, reason)
    changed.add(agent)
  }
  const pins = await PostQuantumPins.open(store)
  // A later pin only narrows who can be that agent. It replaces none, and counts as merely met.
  for (const [agent, { key }] of pinned)
    if (pins.get(agent) === undefined) await pins.put({ agent, key, source: 'met' })
  return changed.size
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
  return readDatabaseCopy(join(original, homeDatabaseName), folder, (database) => {
    const read = (document: string) =>
      database
        .rows('SELECT text FROM entry WHERE document = ? AND text IS NOT NULL', [document])
        .map(([text]) => JSON.parse(String(text)))
    const entries: { agent: string; roles: string[] }[] = read('trust.json').flat()
    return {
      pinned: [...postQuantumPinsForm.decode(read(postQuantumPinsForm.path).flat())],
      trusted: new Map(entries.map(({ agent, roles }) => [agent, roles])),
      revoked: read(revokedAgentsForm.path).flatMap((one) => [...revokedAgentsForm.decode(one)]),
    }
  })
}
