// Which tier runs a test. A new file needs no entry: tests in memory are quick unless they are tagged `slow`, and tests with
// sockets or processes belong to the full tier.

import { globSync } from 'node:fs'

/** One end-to-end path for each feature. `npm test` runs these files, without their slow tests. */
export const featurePaths: Readonly<Record<string, string>> = {}

/** Outside the suite: `npm run test:lab -- floods` and so on. */
export const lab: Readonly<Record<string, readonly string[]>> = {}

/** All of them, from the root of the repository, with slashes on every system. */
export function testFiles(): readonly string[] {
  const patterns = [
    '{packages,apps,sdks}/*/test/**/*.test.ts',
    '{examples/*,scripts/test}/*.test.ts',
  ]
  return globSync(patterns)
    .map((path) => path.replaceAll('\\', '/'))
    .sort()
}

export function isInLab(path: string): boolean {
  return Object.values(lab).some((paths) => paths.includes(path))
}

/** Real sockets and processes, or a long computation: the file gets a process of its own. */
export function isApart(path: string): boolean {
  return /\.(?:e2e|sim)\.test\.ts$|^apps\/.*\.fuzz\.test\.ts$/.test(path)
}

export function isQuick(path: string): boolean {
  return !isInLab(path) && (!isApart(path) || Object.values(featurePaths).includes(path))
}
