// What the manifest of the package that contains this module says: that of its own workspace, or of
// the bundled package.

import { readFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'

interface Manifest {
  readonly bundleDependencies?: readonly string[]
}

/** Whether the code of this package is part of the command, as it is in a release. */
export function isBundled(name: string): boolean {
  return ownManifest().bundleDependencies?.includes(name) ?? false
}

export function ownManifestPath(): string {
  return findPackageJSON(import.meta.url) ?? 'package.json'
}

export function ownManifest(): Manifest {
  return JSON.parse(readFileSync(ownManifestPath(), 'utf8')) as Manifest
}
