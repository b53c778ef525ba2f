// What two features cannot both have.

import { type AnyFeature, type FeatureStore, isInStore } from '@myelin/feature'
import { databaseEndings } from '@myelin/storage'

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

/** Whether ending one store deletes the other, also on a file system that ignores case. */
function covers(one: FeatureStore, other: FeatureStore): boolean {
  return databaseEndings.some((ending) =>
    isInStore({ ...one, path: (one.path + ending).toLowerCase() }, other.path.toLowerCase()),
  )
}
