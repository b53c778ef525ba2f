// Homes inside homes. A store with `holdsHomes` has a home in each of its folders, and every rule of
// saving and restoring applies to that home as it does to the outermost one.

import { type FeatureStore, isInStore } from '@myelin/feature'

export interface FileLocation {
  /** The innermost home of the file, such as `dark/shop/`. Empty for the outermost. */
  readonly home: string
  /** The path in that home. */
  readonly name: string
  readonly store: FeatureStore | undefined
}

/** Takes a path with slashes in the outermost home. */
export function placeOf(path: string, stores: readonly FeatureStore[]): FileLocation {
  for (let home = '', name = path; ; name = path.slice(home.length)) {
    const store = stores.find((one) => isInStore(one, name))
    const end = store?.holdsHomes ? name.indexOf('/', store.path.length + 1) : -1
    if (end < 0) return { home, name, store }
    home += name.slice(0, end + 1)
  }
}

/** Each home comes before the one that holds it, whose features may move it. The last is the outermost. */
export function homesOf(paths: readonly string[], stores: readonly FeatureStore[]): string[] {
  const homes = new Set(['', ...paths.map((path) => placeOf(path, stores).home)])
  const depthOf = (home: string) => home.split('/').length
  return [...homes].sort().sort((one, other) => depthOf(other) - depthOf(one))
}
