// Programs have had features of their own since 0.2.0. A name that Myelin has taken after that may be
// a program's already, and stays the program's (docs/reference/stability.md#names).

import type { AnyFeature } from '@myelin/feature'
import * as builtIn from '../features.ts'

/** The built-in features of 0.2.0. This list never grows. */
const firstFeatures: readonly string[] = [
  ...['a2a', 'assistants', 'bridges', 'bundles', 'claims', 'cluster', 'dark', 'dashboard'],
  ...['groups', 'htx', 'jobs', 'mix', 'onion', 'training', 'vault'],
]

/** Settings and options of the agent itself that came after 0.2.0. */
export const laterSettings: readonly string[] = ['cipher', 'crypto', 'proxy']
/** The same for its control methods. */
export const laterMethods: readonly string[] = [
  'invite-list',
  'invite-withdraw',
  'outbox-cancel',
  'trust-pin',
]

export interface Displacement {
  readonly original: AnyFeature
  /** What the program has taken, such as `the store "a"`. */
  readonly taken: string
}

/** The declarations that stand in for built-in features which a program's names have turned off. */
export const displaced = new WeakMap<AnyFeature, Displacement>()

const builtIns: ReadonlySet<AnyFeature> = new Set(Object.values(builtIn))

export function originalOf(feature: AnyFeature): AnyFeature {
  return displaced.get(feature)?.original ?? feature
}

export function isBuiltIn(feature: AnyFeature): boolean {
  return builtIns.has(originalOf(feature))
}

export function isLaterBuiltIn(feature: AnyFeature): boolean {
  return isBuiltIn(feature) && !firstFeatures.includes(feature.name)
}

/** Whether one of a program's features has a setting, or a group of settings, of this name. */
export function declaresSetting(own: readonly AnyFeature[], name: string): boolean {
  return own.some((feature) => !isBuiltIn(feature) && Object.hasOwn(feature?.settings ?? {}, name))
}
