// The list of features that one agent runs: the built-in ones and those of its program, each behind
// those that it needs. Two features can share no name, message type, door operation or store.

import { getFips } from 'node:crypto'
import { type AnyFeature, type FeatureStore, isInStore } from '@myelin/feature'
import * as builtIn from '../features.ts'
import { featureFault, requireComplete } from './declaration-check.ts'

/** What belongs to the agent itself. */
const ownStores =
  /^(?:(?:agent|static|mail|mesh)\.key|(?:backup|certificate|dark|files-in-use|join-tokens|peers|ports|restore-todo|revoked-agents|trust)\.json|home\.db.*|.*\.(?:sock|lock|tmp)|mail|audit|audit-(?:anchor|origin)|keys|peer-certificates|peer-hybrid-keys|replace-static-key|restore-holds|restored-settings|tpm)(?:$|\/)/i
const pathPattern = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/
/** A store, and the files that SQLite keeps beside it. */
export const storeEndings = ['', '-wal', '-shm', '-journal'] as const

/** The built-in features that have run under a FIPS provider. The mode refuses all others. */
const fipsFeatures: readonly string[] = ['claims', 'cluster', 'jobs', 'vault']

export const builtInFeatures: readonly AnyFeature[] = inOrder(Object.values(builtIn))

/** Throws `NODE_FEATURE` for a declaration that is invalid, or that takes what another has. */
export function featureList(own: readonly AnyFeature[] = []): readonly AnyFeature[] {
  if (!Array.isArray(own)) throw featureFault('features must be a list')
  if (own.length === 0) return builtInFeatures
  const features = inOrder([...builtInFeatures, ...own])
  requireApart(features)
  return features
}

/** The names of all message types that a feature declares. */
export function typeNamesOf({ messageTypes = [], reservedTypes = [] }: AnyFeature): string[] {
  return [
    ...messageTypes.map((type) => (typeof type === 'string' ? type : type.name)),
    ...reservedTypes,
  ]
}

/** Whether this process runs in FIPS mode, and the mode refuses the feature. */
export function isOffInFipsMode(feature: AnyFeature): boolean {
  return (
    getFips() === 1 && builtInFeatures.includes(feature) && !fipsFeatures.includes(feature.name)
  )
}

/** Throws `NODE_FEATURE` for a feature that is off in FIPS mode. */
export function refuseIfOffInFipsMode(feature: AnyFeature): void {
  if (isOffInFipsMode(feature)) throw fipsFault(feature)
}

export function fipsFault(feature: AnyFeature): Error {
  return featureFault(
    `the feature "${feature.name}" is not available in FIPS mode; use an ordinary agent for it`,
  )
}

export function requireApart(features: readonly AnyFeature[]): void {
  for (const [at, feature] of features.entries()) {
    const { name, stores = [] } = feature
    // Nothing here could tell whether the pattern of another feature covers the agent's own files.
    const plain = (path: string) =>
      builtInFeatures.includes(feature) ? path.replace('*', '0') : path
    const wrong = stores.find(({ path }) => !pathPattern.test(plain(path)) || ownStores.test(path))
    if (wrong !== undefined)
      throw featureFault(
        `the feature "${name}" cannot have the store "${wrong.path}"; name a file or folder of its own in the home`,
      )
    const vague = stores.find((store) => !isDeclaredWhole(store))
    if (vague !== undefined)
      throw featureFault(
        `the store "${vague.path}" of the feature "${name}" needs "writers", "save" and "restore"; see docs/guides/writing-a-feature.md`,
      )
    for (const other of features.slice(0, at)) {
      const shared = sharedBy(feature, other)
      if (shared !== undefined)
        throw featureFault(
          `the features "${other.name}" and "${name}" both have ${shared}; rename one`,
        )
    }
  }
}

function isDeclaredWhole({ writers, save, restore }: FeatureStore): boolean {
  return (
    ['one', 'own lock', 'several'].includes(writers) &&
    (save === 'copy' || save === 'never' || typeof save === 'function') &&
    ['goes on', 'catches up', 'starts anew'].includes(restore)
  )
}

function sharedBy(one: AnyFeature, other: AnyFeature): string | undefined {
  if (one.name === other.name) return 'this name'
  const type = typeNamesOf(one).find((name) => typeNamesOf(other).includes(name))
  if (type !== undefined) return `the message type "${type}"`
  const operation = one.doorOperations?.find(({ op, flag }) =>
    other.doorOperations?.some((its) => its.op === op && its.flag === flag),
  )
  if (operation !== undefined) return `the door operation ${operation.op}`
  const store = one.stores?.find((mine) =>
    other.stores?.some((its) => covers(its, mine) || covers(mine, its)),
  )
  return store && `the store "${store.path}"`
}

/** Whether ending one store deletes the other, also on a file system that ignores case. */
function covers(one: FeatureStore, other: FeatureStore): boolean {
  return storeEndings.some((ending) =>
    isInStore({ ...one, path: (one.path + ending).toLowerCase() }, other.path.toLowerCase()),
  )
}

function inOrder(features: readonly AnyFeature[]): readonly AnyFeature[] {
  const ordered = new Set<AnyFeature>()
  const add = (feature: AnyFeature, path: readonly AnyFeature[]) => {
    if (ordered.has(feature)) return
    requireComplete(feature)
    if (path.includes(feature)) throw featureFault(`the feature "${feature.name}" needs itself`)
    for (const needed of feature.needs ?? []) add(needed, [...path, feature])
    ordered.add(feature)
  }
  for (const feature of features) add(feature, [])
  return [...ordered]
}
