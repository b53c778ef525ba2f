// The list of features that one agent runs: the built-in ones and those of its program, each behind
// those that it needs. Two features can share no name, message type, door operation or store.

import { getFips } from 'node:crypto'
import type { AnyFeature, FeatureStore } from '@myelin/feature'
import * as builtIn from '../features.ts'
import { featureFault, requireComplete } from './declaration-check.ts'
import { sharedBy } from './name-conflicts.ts'

/** What belongs to the agent itself. */
export const ownStores: RegExp =
  /^(?:myelin-(?:(?:format|requirements|topics)\.json|certificate-\w+|\w+-token)|(?:agent|static|mail|mesh)\.key|(?:backup|certificate|dark|files-in-use|join-tokens|peers|ports|restore-todo|revoked-agents|trust)\.json|home\.db.*|.*\.(?:sock|lock|tmp)|mail|audit|audit-(?:anchor|origin)|keys|peer-certificates|peer-hybrid-keys|replace-static-key|revocation-lists|restore-holds|restored-settings|tpm)(?:$|\/)/i
const pathPattern = /^\w[\w.-]*(?:\/\w[\w.-]*)*$/

/** The built-in features that have run under a FIPS provider. The mode refuses all others. */
const fipsFeatures: readonly string[] = [
  'claims',
  'cluster',
  'datagrams',
  'jobs',
  'mesh',
  'nat',
  'vault',
]

export const builtInFeatures: readonly AnyFeature[] = inOrder(Object.values(builtIn))

export function isBuiltIn(feature: AnyFeature): boolean {
  return builtInFeatures.includes(feature)
}

/** Throws `NODE_FEATURE` for a declaration that is invalid, or that takes what another has. */
export function featureList(own: readonly AnyFeature[] = []): readonly AnyFeature[] {
  if (!Array.isArray(own)) throw featureFault('features must be a list')
  if (own.length === 0) return builtInFeatures
  const features = inOrder([...builtInFeatures, ...own])
  requireApart(features)
  return features
}

/** Whether this process runs in FIPS mode, and the mode refuses the feature. */
export function isOffInFipsMode(feature: AnyFeature): boolean {
  return getFips() === 1 && isBuiltIn(feature) && !fipsFeatures.includes(feature.name)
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
    const plain = (path: string) => (isBuiltIn(feature) ? path.replace('*', '0') : path)
    const wrong = stores.find(({ path }) => !pathPattern.test(plain(path)) || isTaken(path))
    if (wrong !== undefined)
      throw featureFault(
        `the feature "${name}" cannot have the store "${wrong.path}"; name a file or folder of its own in the home`,
      )
    const vague = stores.find((store) => !isDeclaredWhole(store))
    if (vague !== undefined)
      throw featureFault(
        `the store "${vague.path}" of the feature "${name}" needs "writers", "save" and "restore"; see docs/guides/programs/writing-a-feature.md`,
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

/** The key of the door is no store: it is made anew when it is missing or cut short. */
function isTaken(path: string): boolean {
  return ownStores.test(path) || path.toLowerCase() === 'door.key'
}
