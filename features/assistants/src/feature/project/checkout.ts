// Finds the repository around a folder by the files that git leaves there (gitrepository-layout(5)),
// so that it works without git, too.

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

/** The files of a project in one place: a worktree, or a folder that is in no repository. */
export interface Checkout {
  readonly top: string
  /** The git folder that all worktrees share. */
  readonly gitFolder: string | undefined
}

/** `folder` is a real path. A submodule is a repository of its own. */
export function checkoutAround(folder: string): Checkout | undefined {
  for (let top = folder; ; top = dirname(top)) {
    const gitFolder = sharedGitFolder(join(top, '.git'))
    if (gitFolder !== undefined) return { top, gitFolder }
    if (top === dirname(top)) return undefined
  }
}

/** The git folder of a repository that may be bare, as a remote names it. */
export function gitFolderAt(path: string): string | undefined {
  return [join(path, '.git'), path, `${path}.git`].map(sharedGitFolder).find(Boolean)
}

/** All worktrees are called after the repository: `shop/.git`, `shop/.bare` or `shop.git`. */
export function checkoutName({ top, gitFolder = top }: Checkout): string {
  const name = basename(gitFolder)
  if (gitFolder === top) return name
  return name === '.git' || name === '.bare'
    ? basename(dirname(gitFolder))
    : name.replace(/\.git$/, '')
}

/** Without links, and in the case that the disk has. Undefined if there is no such file. */
export function realPath(path: string): string | undefined {
  try {
    return realpathSync.native(path)
  } catch {
    return undefined
  }
}

function sharedGitFolder(path: string): string | undefined {
  try {
    const pointer = statSync(path).isFile() ? readFileSync(path, 'utf8') : 'gitdir: '
    if (!pointer.startsWith('gitdir: ')) return undefined
    const named = pointer.slice('gitdir: '.length).trim()
    const own = named === '' ? path : resolve(dirname(path), named)
    if (!existsSync(join(own, 'HEAD'))) return undefined
    const common = join(own, 'commondir')
    return realPath(existsSync(common) ? resolve(own, readFileSync(common, 'utf8').trim()) : own)
  } catch {
    return undefined
  }
}
