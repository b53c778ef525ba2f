// The files that settings name. A name is shown only if such a file exists, because a secret that
// was pasted in place of a file name is a valid name.

import type { Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import type { Judge } from '../model/rule.ts'
import { type Judged, notChecked } from '../model/subject.ts'
import { readText } from '../reading/documents.ts'

export interface NamedFile {
  readonly setting: string
  readonly path: string
  readonly info: Stats
}

/** Returns a judge for each setting. It runs if the setting names a file. */
export function eachFile(
  settings: readonly string[],
  judge: (file: NamedFile, subject: Judged) => ReturnType<Judge>,
): Judge[] {
  return settings.map((setting) => async (subject) => {
    const named = subject.lookUp(setting) as string | undefined
    if (named === undefined) return undefined
    const path = subject.pathOf(named)
    const info = await stat(path).catch(({ code }) =>
      notChecked(`the file of ${setting} ${code === 'ENOENT' ? 'is not here' : `gives ${code}`}`),
    )
    return await judge({ setting, path, info }, subject)
  })
}

/** Throws `NoVerdict` if it cannot be read. */
export async function textOf(path: string, subject: Judged): Promise<string> {
  const read = await readText(path)
  if (!read.ok) notChecked(`${path} cannot be read`)
  subject.read(path)
  return read.value
}

export function requireModes(): void {
  if (process.platform === 'win32') notChecked('permissions of files are not read on Windows')
}
