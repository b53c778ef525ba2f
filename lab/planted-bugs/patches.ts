// Each planted bug is a unified diff in `patches`, named after the bug. Git applies it to copies
// of its files, so the working tree never has the bug.

import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'

const root = resolve(import.meta.dirname, '../..')

export const patchFolder: string = join(import.meta.dirname, 'patches')

/** The sources that the bug changes, by their paths from the root. Throws if its patch is stale. */
export function patchedSources(name: string): ReadonlyMap<string, string> {
  const patch = patchPath(name)
  using copy = mkdtempDisposableSync(join(tmpdir(), 'myelin-patch-'))
  const files = git(copy.path, 'apply', '--numstat', patch).match(/[^\t\n]+$/gm) ?? []
  for (const file of files) cpSync(join(root, file), join(copy.path, file))
  git(copy.path, 'apply', patch)
  return new Map(files.map((file) => [file, readFileSync(join(copy.path, file), 'utf8')]))
}

/**
 * Saves the unstaged changes of `paths` as the patch of a bug, and returns its path. One line of
 * context locates an insertion, and few other changes touch it.
 */
export function savePatch(name: string, paths: readonly string[]): string {
  const format = [
    '--unified=1',
    '--no-color',
    '--no-ext-diff',
    '--src-prefix=a/',
    '--dst-prefix=b/',
  ]
  const diff = git(root, 'diff', ...format, '--', ...paths, ':!lab/planted-bugs')
  if (diff === '') throw new Error('there are no unstaged changes; edit the source to have the bug')
  writeFileSync(patchPath(name), diff.replace(/^index .*\n/gm, ''))
  return patchPath(name)
}

function patchPath(name: string): string {
  return join(patchFolder, `${name}.patch`)
}

function git(cwd: string, ...words: string[]): string {
  // Below the root of another repository, `git apply` would skip the files without an error.
  const env = { ...process.env, GIT_CEILING_DIRECTORIES: dirname(cwd) }
  return execFileSync('git', words, { cwd, env, encoding: 'utf8', stdio: 'pipe' })
}
