// The groups of an agent of Node.js: encrypted, in a database in the folder of its home.

import { join } from 'node:path'
import { wipe } from '@myelin/crypto'
import { openHomeKey } from '@myelin/identity'
import type { GroupStore } from '../ports.ts'
import { memoryGroupStore } from '../storage/memory-store.ts'
import { sealedGroupStore } from '../storage/sealed-store.ts'
import { type GroupsHost, type GroupsLife, openGroups, type RunningGroups } from './agent-groups.ts'
import { databaseName, keyName } from './names.ts'

export function openHomeGroups(host: GroupsHost, life: GroupsLife): Promise<RunningGroups> {
  return openGroups(host, life, (opened) => openStore(host, opened))
}

async function openStore(host: GroupsHost, opened: AsyncDisposableStack): Promise<GroupStore> {
  const { home, random, clock, logger } = host
  const { path, store, passphrase } = home
  if (path === undefined) return memoryGroupStore()
  const { GroupDatabase } = await import('./group-database.ts')
  const key = opened.adopt(await openHomeKey({ store, path: keyName, passphrase, random }), wipe)
  const database = opened.use(GroupDatabase.open(join(path, databaseName), { clock, logger }))
  return sealedGroupStore(database, key, random, logger)
}
