// Finds the uses by their place, so that no list names a package.

import { globSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Use } from '@myelin/fixtures/duties/use'

export const repository: string = resolve(import.meta.dirname, '../../../..')

export async function findUses(): Promise<readonly Use[]> {
  const paths = globSync('{packages,features,integrations,runtime}/*/test/duties.ts', {
    cwd: repository,
  }).sort()
  const loading = paths.map((path) => import(pathToFileURL(join(repository, path)).href))
  const modules: readonly { readonly uses: readonly Use[] }[] = await Promise.all(loading)
  return modules.flatMap(({ uses }) => uses)
}
