// Gives the verified files of a transfer their names. Links come last, so nothing is written through one.

import { existsSync, mkdirSync, renameSync, symlinkSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { renameFile, syncDirectory } from '@myelin/base/system'
import { ShareError } from '../errors.ts'
import { syncsMax } from '../limits.ts'
import { type Entry, filesOf, isFolder, linksOf } from './manifest.ts'
import { writingModeOf } from './modes.ts'
import { pace } from './pace.ts'
import { walkTree } from './tree-walk.ts'

/** Windows needs patience with a file that a scanner has open. */
const rename = process.platform === 'win32' ? renameFile : renameSync

/** Builds the tree in `whole`, and syncs its folders. It can go on after a kill at any moment. */
export async function assembleTree(
  whole: string,
  entries: readonly Entry[],
  pathOfFile: (number: number) => string,
): Promise<void> {
  const pause = pace()
  mkdirSync(whole, { recursive: true, mode: 0o700 })
  await walkTree(whole, (path, stats) => stats.isSymbolicLink() && unlinkSync(path))
  const folders = entries.filter(isFolder)
  for (const folder of folders) {
    mkdirSync(join(whole, folder.path), { recursive: true, mode: writingModeOf(folder) })
    await pause()
  }
  for (const [number, { path }] of filesOf(entries).entries()) {
    const [from, to] = [pathOfFile(number), join(whole, path)]
    if (!existsSync(to)) await rename(from, to)
    else if (existsSync(from)) throw takenForAnother(path)
    await pause()
  }
  for (const { path, target } of linksOf(entries)) {
    try {
      symlinkSync(target, join(whole, path))
    } catch (error) {
      throw linkFailure(path, error)
    }
    await pause()
  }
  for (let at = 0; at < folders.length; at += syncsMax)
    await Promise.all(
      folders.slice(at, at + syncsMax).map(({ path }) => syncDirectory(join(whole, path))),
    )
}

function linkFailure(path: string, error: unknown): unknown {
  const { code } = Object(error)
  if (code === 'EEXIST') return takenForAnother(path)
  if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes(code)) return error
  const problem = `the receiver's disk cannot hold the link "${path}"`
  return new ShareError('SHARE_INPUT', `${problem}; use --links follow or --links skip`)
}

function takenForAnother(path: string): ShareError {
  return new ShareError('SHARE_INPUT', `the receiver's disk takes "${path}" for another name`)
}
