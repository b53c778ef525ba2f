// Finds the place where a copy of Myelin is installed, and the command that adds packages which this copy can load.

import { existsSync, readFileSync, realpathSync } from 'node:fs'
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
  ['package-lock.json', 'npm'],
] as const

/** pnpm's global virtual store, which projects share. */
const sharedStore = /[\\/]v\d+[\\/]links[\\/]/

/**
 * `manifest` is the real path of Myelin's own package.json. With pnpm it does not tell the project,
 * so the search begins at `callers`: the link by which Myelin was called, and the working folder.
 */
export function addCommandFor(manifest: string, callers: readonly string[] = []): AddCommand {
  if (cacheFolderOf(manifest) !== undefined)
    throw new CliError(
      'CLI_INPUT',
      'this copy of Myelin lies in the cache of npx, which may be emptied at any time; install Myelin itself first',
    )
  // pnpm keeps packages in further folders of this name.
  const around = /^(.*?)[\\/]node_modules[\\/]/s.exec(manifest)?.[1]?.replace(/^$/, '/')
  if (around === undefined) throw new CliError('CLI_INPUT', 'in a clone of Myelin, run: npm ci')
  const isUser = (folder: string) =>
    dependsOnMyelin(folder) && myelinOf(folder) === dirname(manifest)
  const cwd = callers.flatMap(foldersUpFrom).find(isUser) ?? around
  const isShared = sharedStore.test(manifest)
  if (existsSync(join(cwd, 'package.json'))) return { cwd, words: wordsIn(cwd, isShared) }
  if (isShared)
    throw new CliError(
      'CLI_INPUT',
      'this copy of Myelin lies in the store of pnpm; run the command in the project that depends on it',
    )
  const prefix = basename(cwd) === 'lib' ? dirname(cwd) : cwd
  return { cwd, words: ['npm', 'install', '--global', '--prefix', prefix] }
}

/** The real folder of the Myelin that a project loads. With pnpm, adding a part changes it. */
export function myelinOf(project: string): string | undefined {
  const link = foldersUpFrom(project)
    .map((one) => join(one, 'node_modules', 'myelin'))
    .find(existsSync)
  return link === undefined ? undefined : realpathSync(link)
}

/** In a workspace, the lock file lies above the project. */
function wordsIn(project: string, isShared: boolean): AddCommand['words'] {
  const [[, manager] = []] = foldersUpFrom(project).flatMap((folder) =>
    managers.filter(([lock]) => existsSync(join(folder, lock))),
  )
  if (manager === undefined || manager === 'npm') return ['npm', 'install']
  if (manager !== 'pnpm') return [manager, 'add']
  const isRoot = existsSync(join(project, 'pnpm-workspace.yaml'))
  return [
    'pnpm',
    'add',
    ...(isRoot ? ['--workspace-root'] : []),
    // The folder of a global installation does not record this setting.
    ...(isShared ? ['--config.enable-global-virtual-store=true'] : []),
  ]
}

function dependsOnMyelin(folder: string): boolean {
  try {
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    return 'myelin' in { ...manifest.dependencies, ...manifest.devDependencies }
  } catch {
    return false
  }
}

function foldersUpFrom(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...foldersUpFrom(dirname(path))]
}
