// Finds the folder of a package by its name.

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** The folders that hold the packages of the library. */
export const libraryFolders = ['packages', 'features', 'integrations'] as const

/** Completes a path that begins with a package's name: `vault/src` becomes `features/vault/src`. */
export function packagePath(
  path: string,
  root: string = resolve(import.meta.dirname, '../..'),
): string {
  const [name = ''] = path.split('/')
  const folder = libraryFolders.find((one) => existsSync(join(root, one, name, 'package.json')))
  return `${folder ?? 'packages'}/${path}`
}

/** The entries in `exports` of a workspace that are built. A pattern leads to aliases, which are not. */
export function builtEntries<Places>(
  exports: Readonly<Record<string, Places>>,
): [string, Places][] {
  return Object.entries(exports).filter(([key]) => !key.includes('*'))
}
