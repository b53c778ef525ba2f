// A backup does not know which callers were revoked after it, so a restored domain holds back the keys of all.

import { basename, dirname } from 'node:path'
import { shellWord } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import type { Restoring } from '@myelin/feature'
import { heldBack, heldIn, readDomainFile, writeDomainFile } from './domain-file.ts'
import { domainsFolder } from './store-names.ts'

/** `folder` is the home of the domain. */
export async function restoreDomain({ folder }: Restoring): Promise<readonly string[]> {
  const name = basename(dirname(folder)) === domainsFolder ? shellWord(basename(folder)) : 'NAME'
  const store = fileStore(folder)
  // A damaged file keeps the domain closed, and must not keep the rest of the home from being restored.
  const before = await readDomainFile(store).catch(() => undefined)
  if (before === undefined) return []
  const file = { ...before, ...heldBack(before) }
  const held = heldIn(file)
  if (held.length > 0) await writeDomainFile(store, file)
  if (file.isPrivate === false)
    return [
      `Everyone who knows its address can call the dark domain ${name}; if you removed it after the backup, run "myelin dark remove ${name}" at the agent that carries it.`,
    ]
  if (held.length === 0) return []
  return [
    `Callers of the dark domain ${name} are held back, because some may have been revoked after the backup: ${held.map(shellWord).join(', ')}. At the agent that carries it, let each of the others in with "myelin dark confirm ${name} CALLER", or all with "myelin dark confirm ${name}".`,
  ]
}
