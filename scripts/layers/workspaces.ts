// Finds the folder of a package by its name.

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'

/** The folders that hold the packages of the library. */
export const libraryFolders = ['packages', 'features', 'integrations', 'runtime'] as const

/** Completes a path that begins with a package's name: `vault/src` becomes `features/vault/src`. */
export function packagePath(
  path: string,
  root: string = resolve(import.meta.dirname, '../..'),
): string {
  const [name = ''] = path.split('/')
  const folder = libraryFolders.find((one) => existsSync(join(root, one, name, 'package.json')))
  return `${folder ?? 'packages'}/${path}`
}
