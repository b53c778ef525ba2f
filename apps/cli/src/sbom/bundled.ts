// The packages of others whose code is inside Myelin's own files. No lock file knows them, so the package lists them.

import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { decodeTextFile, ownVersion } from '@myelin/base'
import { ownManifestPath } from '../own-manifest.ts'
import { bundledFile, type Lock, type LockedPackage, nameOf } from './bill-of-materials.ts'

/** Adds them to each copy of Myelin in the lock file. `warn` hears of a copy whose list is not at hand. */
export function withBundled(lock: Lock, folder: string, warn: (text: string) => void): Lock {
  const entries = Object.entries(lock).map(([path, one]) => {
    if ((one.name ?? nameOf(path)) !== 'myelin' || !path.includes('node_modules/') || one.link)
      return [path, one]
    const own = one.version === ownVersion() ? [dirname(ownManifestPath())] : []
    const contains = [join(folder, path), ...own]
      .map((place) => listIn(place, one.version))
      .find((list) => list !== undefined)
    if (contains === undefined)
      warn(`the packages inside myelin ${one.version} are left out; ${path} has no list of them`)
    return [path, { ...one, contains }]
  })
  return Object.fromEntries(entries)
}

function listIn(place: string, version: string | undefined): readonly LockedPackage[] | undefined {
  try {
    const list = JSON.parse(decodeTextFile(readFileSync(join(place, bundledFile))) ?? '')
    return list.version === version ? list.packages : undefined
  } catch {
    return undefined
  }
}
