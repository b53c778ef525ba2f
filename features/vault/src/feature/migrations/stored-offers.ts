// Version 0.1 stored the offer of a vault as a database in the state `invited`, among the copies.

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { emptyBytes, hexDecode, utf8Decode } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import type { FeatureHost } from '@myelin/feature'
import { type AgentId, openHomeKey } from '@myelin/identity'
import { Database } from '@myelin/storage'
import { isVaultName } from '../../sync/invitation.ts'
import { keyName, vaultsFolder } from '../names.ts'
import { deleteVaultFiles } from '../vault-deletion.ts'
import { VaultFiles } from '../vault-file.ts'
import { VaultOffers } from '../vault-offers.ts'
import { VaultPeers } from '../vault-peers.ts'

/** A file that cannot be converted stays, and is listed as an unavailable vault. The first such error is thrown. */
export async function moveStoredOffers(host: FeatureHost): Promise<void> {
  const folder = host.home.path && join(host.home.path, vaultsFolder)
  if (folder === undefined || !existsSync(folder)) return
  const failures: unknown[] = []
  for (const file of await readdir(folder)) {
    const id = /^(\w+)\.sqlite$/.exec(file)?.[1]
    if (id !== undefined) await moveIfOffer(host, folder, id).catch((error) => failures.push(error))
  }
  if (failures.length > 0) throw failures[0]
}

async function moveIfOffer(host: FeatureHost, folder: string, id: string): Promise<void> {
  const { home, random, logger } = host
  const { store, passphrase } = home
  const records = recordsOf(join(folder, `${id}.sqlite`))
  const text = (name: string): string => utf8Decode(records.get(name) ?? emptyBytes) ?? ''
  if (text('state') !== 'invited') return
  using opened = new DisposableStack()
  const key = opened.adopt(await openHomeKey({ store, path: keyName, passphrase, random }), wipe)
  const [files, peers] = [new VaultFiles(key, random), new VaultPeers(host, home.trust)]
  const [name, founder] = [text('name'), text('founder') as AgentId]
  const vault = { id: hexDecode(id) ?? emptyBytes, name, founder }
  const keys = files.openKeys(records.get('keys') ?? emptyBytes, vault)
  if (isVaultName(name) && !peers.isRemoved(founder) && !peers.isAnonymous(founder))
    await new VaultOffers({ store, files, peers, logger }).keep({ id, name, founder, keys })
  else logger.log('warn', 'vault-offer-refused', { from: founder, vault: id })
  await deleteVaultFiles(folder, id)
}

function recordsOf(path: string): ReadonlyMap<string, Uint8Array> {
  using database = Database.inspect(path)
  const sql = "SELECT name, value FROM record WHERE name IN ('name', 'founder', 'state', 'keys')"
  return new Map(database.rows(sql) as [string, Uint8Array][])
}
