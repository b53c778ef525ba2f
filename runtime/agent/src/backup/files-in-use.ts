// The files outside its home that an agent uses. A daemon notes them in the home, because a backup
// is made by another process, which may lack its options and its working folder.

import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { meshKeyPath } from '@myelin/home'
import type { Configuration } from '../configuration/config-settings.ts'
import { namedFiles } from './named-files.ts'

/** It is true only on this machine, so it is neither saved nor restored. */
export const filesInUseName = 'files-in-use.json'

export interface SettingsInUse {
  readonly configuration: Configuration
  /** The configuration files from which it was read. */
  readonly files: readonly string[]
}

/** As `saveFolder` takes them. */
export interface FilesInUse {
  readonly settings: readonly string[]
  readonly elsewhere: ReadonlyMap<string, string>
}

/** Never rejects, because an agent also runs on a disk that is full or read-only. */
export async function noteFilesInUse(home: string, inUse: SettingsInUse): Promise<void> {
  const text = `${JSON.stringify({ version: 1, ...namedBy(inUse) }, null, 2)}\n`
  const path = join(home, filesInUseName)
  if (text === (await readFile(path, 'utf8').catch(() => ''))) return
  await writeFileAtomic(path, utf8Encode(text)).catch(() => {})
}

/** Those that these settings name, and those that the last daemon of the home has noted. */
export async function filesInUse(home: string, inUse: SettingsInUse): Promise<FilesInUse> {
  const named = namedBy(inUse)
  const noted: Partial<typeof named> = await readFile(join(home, filesInUseName), 'utf8')
    .then(JSON.parse)
    .catch(() => ({}))
  return {
    settings: [...new Set([...(noted.settings ?? []), ...named.settings])],
    elsewhere: new Map(Object.entries({ ...noted.elsewhere, ...named.elsewhere })),
  }
}

/** Private keys of certificates and files with passwords are left out. */
function namedBy({ configuration, files }: SettingsInUse) {
  const { audit, mailbox, mesh } = configuration
  const named = namedFiles(configuration)
  // A certificate may be in one file with its key.
  const secrets = named.flatMap(({ kind, path }) => (kind === 'secret' ? path : []))
  const settings = [
    ...files,
    ...named.flatMap(({ kind, path }) => (kind === 'saved' && !secrets.includes(path) ? path : [])),
    ...(mesh.admission === 'accept' ? [meshKeyPath(mesh.keyFile)] : []),
  ].map((path) => resolve(path))
  const elsewhere: Record<string, string> = {}
  if (mailbox.file !== undefined) elsewhere['mail/mail.db'] = resolve(mailbox.file)
  if (audit.file !== undefined) elsewhere['audit/log.db'] = resolve(audit.file)
  return { settings, elsewhere }
}
