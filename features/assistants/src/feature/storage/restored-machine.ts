// Makes the assistants of a restored home safe. Owners may have been refused and tokens withdrawn
// after the backup, so none counts until the person here says so again.

import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import type { Restoring } from '@myelin/feature'
import { readRoster, rosterType } from '../../roster.ts'
import { MachineDatabase } from './machine-database.ts'

/** Returns what the person has to do. */
export async function restoreMachine(
  { folder, names }: Restoring,
  { databaseName, tokensName }: { readonly databaseName: string; readonly tokensName: string },
): Promise<readonly string[]> {
  const todo: string[] = []
  if (names.includes(databaseName)) {
    const count = doubtOwners(join(folder, databaseName))
    todo.push(
      `Owners of assistants may have been refused after the backup, so the ${count} that were accepted are strangers, and their letters wait; accept or refuse them again in "myelin dashboard".`,
    )
  }
  if (names.includes(tokensName) && (await dropTokens(join(folder, tokensName))))
    todo.push(
      'Tokens for MCP over HTTP may have been withdrawn after the backup, so none is valid; give out new ones with "myelin mcp token".',
    )
  return todo
}

function doubtOwners(path: string): number {
  using database = new MachineDatabase(path, silentLogger)
  return database.change(() => {
    const owners = database.doubtOwners()
    for (const { agent, roster, seenMs } of database.machines()) {
      const decoded = rosterType.decode(roster)
      const owner = decoded.ok ? readRoster(agent, decoded.value, seenMs)?.owner : undefined
      if (owner !== undefined && owners.includes(owner)) database.forgetMachine(agent)
    }
    return owners.length
  })
}

/** The port stays, because clients have it in their settings. A damaged file lets no client in. */
async function dropTokens(path: string): Promise<boolean> {
  const document = await readFile(path, 'utf8')
    .then(JSON.parse)
    .catch(() => undefined)
  if (!(document?.tokens?.length > 0)) return false
  await writeFile(path, JSON.stringify({ ...document, tokens: [] }))
  return true
}
