// Finds the place where a copy of Myelin is installed, and the command that adds packages which this copy can load.

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { CliError, cacheFolderOf } from '@myelin/command'

export interface AddCommand {
  readonly cwd: string
  /** The packages follow. */
  readonly words: readonly [program: string, ...string[]]
}

const managers = [
  ['pnpm-lock.yaml', 'pnpm'],
  ['yarn.lock', 'yarn'],
  ['bun.lock', 'bun'],
] as const

/** `manifest` is the path of Myelin's own package.json. */
export function addCommandFor(manifest: string): AddCommand {
  if (cacheFolderOf(manifest) !== undefined)
    throw new CliError(
      'CLI_INPUT',
      'this copy of Myelin lies in the cache of npx, which may be emptied at any time; install Myelin itself first',
    )
  // pnpm keeps packages in further folders of this name.
  const cwd = /^(.*?)[\\/]node_modules[\\/]/s.exec(manifest)?.[1]?.replace(/^$/, '/')
  if (cwd === undefined) throw new CliError('CLI_INPUT', 'in a clone of Myelin, run: npm ci')
  if (!existsSync(join(cwd, 'package.json'))) {
    const prefix = basename(cwd) === 'lib' ? dirname(cwd) : cwd
    return { cwd, words: ['npm', 'install', '--global', '--prefix', prefix] }
  }
  const [, manager] = managers.find(([lock]) => existsSync(join(cwd, lock))) ?? []
  return { cwd, words: manager === undefined ? ['npm', 'install'] : [manager, 'add'] }
}
