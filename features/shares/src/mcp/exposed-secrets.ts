// Looks for secrets of Myelin among the files that a tool server is given.

import { readdir, realpath, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { printableReason } from '@myelin/command'
import { type FileSecret, SecretFiles, type SecretOwner } from '@myelin/command/secret-files'
import { searchedEntriesMax } from '../limits.ts'
import { holds } from '../real-paths.ts'

/** Says which secret a path holds. Searches level by level, as far as the limit allows. */
export async function exposureOf(path: string, owner: SecretOwner): Promise<string | undefined> {
  const ofFolder = (what: string) => `${path} holds ${what}, or a part of it`
  if (holds(path, owner.home?.path) || holds(owner.home?.path, path))
    return ofFolder('the home of the agent')
  const secrets = new SecretFiles(owner)
  const files = new Map<string, () => FileSecret | undefined>()
  const waiting = [path]
  for (const next of waiting) {
    try {
      const [real, stats] = await Promise.all([realpath(next), stat(next)])
      const what = secrets.ofFolder(stats.isDirectory() ? real : dirname(real))
      if (what !== undefined) return ofFolder(`${what} (${printableReason(next)})`)
      if (stats.isFile()) files.set(next, secrets.ofFile(real))
      const names = stats.isDirectory() ? await readdir(next) : []
      for (const name of names.slice(0, searchedEntriesMax - waiting.length))
        waiting.push(join(next, name))
    } catch {
      // It is no path, or the server cannot read it either.
    }
  }
  for (const [file, secret] of files)
    if (secret()) return `${printableReason(file)} holds ${secret()?.what}`
  return undefined
}
