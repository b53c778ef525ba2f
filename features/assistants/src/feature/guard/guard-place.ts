// Where the guard of the repository in the working folder lies.

import { execFileSync } from 'node:child_process'
import { readFileSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { CliError } from '@myelin/command'
import { hasGuard, withoutGuard } from './hook-text.ts'
import type { GuardPlace } from './installed-guards.ts'

/** Throws `CLI_INPUT` outside of a repository. */
export function guardPlace(): GuardPlace {
  try {
    const gitFolder = realpathSync.native(resolve(git('--git-common-dir')))
    const hasFiles = git('--is-inside-work-tree') === 'true'
    const repository = hasFiles ? realpathSync.native(git('--show-toplevel')) : gitFolder
    return { repository, gitFolder, hooksFolder: resolve(git('--git-path', 'hooks')) }
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT'
    const problem = isMissing ? 'git is not installed' : 'this folder is not in a git repository'
    throw new CliError('CLI_INPUT', problem, { cause })
  }
}

/** A guard of an earlier version has no record, so it is found only from inside its repository. */
export function earlierGuardPlace(): GuardPlace | undefined {
  try {
    const place = guardPlace()
    const hook = readFileSync(join(place.hooksFolder, 'pre-commit'), 'latin1')
    return !hasGuard(hook) && withoutGuard(hook) !== hook ? place : undefined
  } catch {
    return undefined
  }
}

function git(...words: readonly string[]): string {
  const options = { encoding: 'utf8', stdio: 'pipe', windowsHide: true } as const
  return execFileSync('git', ['rev-parse', ...words], options).replace(/\r?\n$/, '')
}
