// Version 0.1 stored the offer of a vault as a database in the state `invited`, among the copies.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { hexEncode, utf8Decode } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import type { FeatureHost } from '@myelin/feature'
import { type AgentId, openHomeKey } from '@myelin/identity'
import { Database } from '@myelin/storage'
import { isVaultName } from '../../sync/invitation.ts'
import { keyName, vaultsFolder } from '../names.ts'
import { deleteVaultFiles } from '../vault-deletion.ts'
import { VaultFiles } from '../vault-file.ts'
import { type Offer, VaultOffers } from '../vault-offers.ts'
import { VaultPeers } from '../vault-peers.ts'

type Records = Readonly<Record<'id' | 'name' | 'founder' | 'state' | 'keys', Uint8Array>>

/** A file that cannot be read stays, and is listed as an unavailable vault. */
export async function moveStoredOffers(host: FeatureHost): Promise<void> {
  const { home, random, logger } = host
  const { path, store, passphrase } = home
  if (path === undefined) return
  const folder = join(path, vaultsFolder)
  const stored = (await readdir(folder).catch(() => [])).flatMap((file) => offerIn(folder, file))
  if (stored.length === 0) return
  using opened = new DisposableStack()
  const key = opened.adopt(await openHomeKey({ store, path: keyName, passphrase, random }), wipe)
  const [files, peers] = [new VaultFiles(key, random), new VaultPeers(host, home.trust)]
  const offers = new VaultOffers({ store, files, peers, logger })
  for (const offer of stored.flatMap((records) => decrypted(records, files))) {
    const { id, name, founder } = offer
    if (isVaultName(name) && !peers.isRemoved(founder) && !peers.isAnonymous(founder))
      await offers.keep(offer)
    else logger.log('warn', 'vault-offer-refused', { from: founder, vault: id })
    await deleteVaultFiles(folder, id)
  }
}

function offerIn(folder: string, file: string): readonly Records[] {
  if (!file.endsWith('.sqlite')) return []
  try {
    using database = Database.inspect(join(folder, file))
    const sql = `SELECT name, value FROM record WHERE name IN ('id', 'name', 'founder', 'state', 'keys')`
    const records = Object.fromEntries(database.rows(sql) as [string, Uint8Array][]) as Records
    const isOffer = utf8Decode(records.state) === 'invited'
    return isOffer && file === `${hexEncode(records.id)}.sqlite` ? [records] : []
  } catch {
    return []
  }
}

function decrypted(records: Records, files: VaultFiles): readonly Offer[] {
  try {
    const [name, founder] = [utf8Decode(records.name) ?? '', utf8Decode(records.founder) as AgentId]
    const keys = files.openKeys(records.keys, { id: records.id, name, founder })
    return [{ id: hexEncode(records.id), name, founder, keys }]
  } catch {
    return []
  }
}
