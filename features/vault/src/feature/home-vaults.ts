// The vaults of an agent of Node.js: in the folder `vaults` of its home, or in memory.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { FeatureHost } from '@myelin/feature'
import { openHomeKey } from '@myelin/identity'
import { Vaults } from './agent-vaults.ts'
import { keyName, vaultsFolder } from './names.ts'
import { VaultFolder } from './vault-folder.ts'

export function openHomeVaults(host: FeatureHost): Vaults {
  const { home, random } = host
  const { path, store, passphrase } = home
  const folder = path === undefined ? undefined : join(path, vaultsFolder)
  const vaults = new Vaults(host, {
    hasAny: () => folder !== undefined && existsSync(folder),
    openKey: () => openHomeKey({ store, path: keyName, passphrase, random }),
    copies: (parts) => new VaultFolder({ ...parts, folder }),
  })
  void vaults.resume()
  return vaults
}
