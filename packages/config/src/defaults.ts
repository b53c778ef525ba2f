// Remembers which values of a configuration nobody has set. A default time limit counts only the time
// without progress, and one that the user has set is fixed, even if it has the same value.

const defaults = new WeakMap<object, ReadonlySet<string>>()

export function noteDefaults(group: object, names: readonly string[]): void {
  defaults.set(group, new Set(names))
}

/** `group` is a part of a loaded configuration, such as `configuration.request`. */
export function isDefault(group: object, name: string): boolean {
  return defaults.get(group)?.has(name) === true
}

/** Returns the value of a setting if the user has set it. */
export function explicitValue<Group extends object, Name extends keyof Group & string>(
  group: Group,
  name: Name,
): Group[Name] | undefined {
  return isDefault(group, name) ? undefined : group[name]
}
