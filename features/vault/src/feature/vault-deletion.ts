// Deletes the files of one vault.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { lockDatabase } from '@myelin/storage'
import { vaultFault } from './vault-names.ts'

/** Throws `NODE_VAULT` if another process has the vault open. */
export async function deleteVaultFiles(folder: string, id: string): Promise<void> {
  const path = join(folder, `${id}.sqlite`)
  const remove = async (isChosen: (file: string) => boolean): Promise<void> => {
    for (const file of (await readdir(folder)).filter(isChosen))
      await rm(join(folder, file), { force: true })
  }
  {
    using _lock = lockDatabase(path, () => vaultFault(`another process has ${path} open`))
    await remove((file) => file.startsWith(`${id}.sqlite`) && !file.includes('.lock'))
  }
  await remove((file) => file.startsWith(`${id}.`))
}
