// Finds external test suites and data. They are not part of this project, so tests that need them
// are skipped where they are missing, and the test run says so. design/evidence/test-suites.md lists them.

import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

const repositoryRoot = resolve(import.meta.dirname, '../../..')

/**
 * Returns the path of a folder in the shared data (`MYELIN_SHARED`, or `../shared` by default);
 * undefined if it does not exist.
 */
export function sharedPath(path: string): string | undefined {
  const root = process.env.MYELIN_SHARED ?? join(dirname(repositoryRoot), 'shared')
  const found = join(root, path)
  return existsSync(found) ? found : undefined
}

/** Returns the value for the `skip` option of a test: false if the data exists, else the reason. */
export function skipWithout(path: string): string | false {
  return sharedPath(path) === undefined && `the test suite ${path} is missing`
}
