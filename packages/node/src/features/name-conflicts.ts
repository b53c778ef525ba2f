// What two features cannot both have, and what is left of a built-in feature that gives way to a program's.

import { type AnyFeature, type FeatureStore, isInStore } from '@myelin/feature'
import { databaseEndings } from '@myelin/storage'
import { declaresSetting, displaced } from './later-names.ts'

/** The names of all message types that a feature declares. */
export function typeNamesOf({ messageTypes = [], reservedTypes = [] }: AnyFeature): string[] {
  return [
    ...messageTypes.map((type) => (typeof type === 'string' ? type : type.name)),
    ...reservedTypes,
  ]
}

export function sharedBy(one: AnyFeature, other: AnyFeature): string | undefined {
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

/**
 * Returns the feature itself, unless one of `own` has one of its names. Its stand-in never opens. It
 * keeps the other names, so that its files are still saved, its types protected and its settings read.
 */
export function givingWay(feature: AnyFeature, own: readonly AnyFeature[]): AnyFeature {
  const settings = Object.entries(feature.settings ?? {})
  const [setting] = settings.find(([name]) => declaresSetting(own, name)) ?? []
  const shared = own.map((one) => sharedBy(feature, one)).find((what) => what !== undefined)
  const taken = shared ?? (setting && `the setting "${setting}"`)
  if (taken === undefined) return feature
  const isFree = (part: Partial<AnyFeature>) =>
    own.every((one) => !sharedBy({ name: '', ...part }, one))
  const { stores = [], messageTypes = [], reservedTypes = [], doorOperations = [] } = feature
  const standIn: AnyFeature = {
    ...feature,
    name: `myelin-${feature.name}`,
    settings: Object.fromEntries(settings.filter(([name]) => !declaresSetting(own, name))),
    stores: stores.filter((one) => isFree({ stores: [one] })),
    messageTypes: messageTypes.filter((one) => isFree({ messageTypes: [one] })),
    reservedTypes: reservedTypes.filter((one) => isFree({ reservedTypes: [one] })),
    doorOperations: doorOperations.filter((one) => isFree({ doorOperations: [one] })),
    // These would read what is the program's.
    ...(setting !== undefined && { relations: [], isConfigured: () => false }),
    ...(!isFree({ stores }) && { restore: () => [] }),
  }
  displaced.set(standIn, { original: feature, taken })
  return standIn
}

/** Whether ending one store deletes the other, also on a file system that ignores case. */
function covers(one: FeatureStore, other: FeatureStore): boolean {
  return databaseEndings.some((ending) =>
    isInStore({ ...one, path: (one.path + ending).toLowerCase() }, other.path.toLowerCase()),
  )
}
