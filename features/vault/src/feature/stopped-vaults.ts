// What can be said of the vaults of an agent that is not running. Permits are not encrypted.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8Decode } from '@myelin/base'
import type { FeatureHealth, HealthLine } from '@myelin/feature'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { Database } from '@myelin/storage'
import { Permissions } from '../rights/permissions.ts'
import { decodePermits, signedPermit } from '../rights/permits.ts'
import { vaultsFolder } from './names.ts'
import { ownerLine } from './owner-line.ts'

const permitBatches = `SELECT writer, content FROM batch JOIN log ON log = number
  WHERE substr(content, 1, 1) = x'02'`

export async function examineVaults(home: string): Promise<readonly FeatureHealth[]> {
  const folder = join(home, vaultsFolder)
  const ids = (await readdir(folder).catch(() => [])).flatMap(
    (file) => /^(.*)\.sqlite$/.exec(file)?.[1] ?? [],
  )
  return ids.flatMap((id) => {
    try {
      return linesOf(id, join(folder, `${id}.sqlite`)).map((line) => ({ ...line, about: 'vault' }))
    } catch {
      // The check of all files reports a damaged one.
      return []
    }
  })
}

function linesOf(id: string, path: string): readonly HealthLine[] {
  using database = Database.inspect(path)
  const text = (name: string): string => {
    const [row] = database.rows('SELECT value FROM record WHERE name = ?', [name])
    return utf8Decode(row?.[0] as Uint8Array) ?? ''
  }
  const permissions = new Permissions(text('founder') as AgentId)
  const batches = database.rows(permitBatches) as readonly (readonly [Uint8Array, Uint8Array])[]
  for (const [writer, content] of batches) {
    const permits = decodePermits(content)
    for (const permit of permits.ok ? permits.value : [])
      permissions.add(signedPermit(permit, agentIdOf(writer)))
  }
  return batches.length === 0
    ? []
    : ownerLine({ id, name: text('name'), owners: permissions.owners() })
}
