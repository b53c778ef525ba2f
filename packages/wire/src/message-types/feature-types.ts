// The message and stream types of an agent's own features. Many features register theirs only when
// they are first used, so the registry cannot tell which names are free.

interface Registry {
  get(name: string): unknown
}

/** Those of the parts that every agent has. */
export const ownTypes: ReadonlySet<string> = new Set([
  'mesh-certificate',
  'mesh-gossip',
  'mesh-links',
  'mesh-members',
  'mesh-record',
  'mesh-revocations',
  'mesh-routing',
  'mesh-services',
  'mixed-mail',
  'relay-certificate',
  'relay-keep',
  'relay-mail',
  'relay-record',
  'tunnel',
])

/** Those that the features of one agent declare, by its registry. */
const declared = new WeakMap<object, ReadonlySet<string>>()

export function keepTypesForFeatures(registry: Registry, types: readonly string[]): void {
  declared.set(registry, new Set(types))
}

/** Programs, commands and bridges can neither send nor receive such a type. */
export function isFeatureType(registry: Registry, type: string): boolean {
  return ownTypes.has(type) || declared.get(registry)?.has(type) === true
}

/** Why a program cannot use the type of a feature. */
export function featureTypeProblem(type: string): string {
  return `the type "${type}" belongs to the agent itself; choose another name`
}
