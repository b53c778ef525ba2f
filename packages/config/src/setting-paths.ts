// Reads and replaces the values of nested settings by their paths, such as `log.level`.

export function settingAt(settings: unknown, path: string): unknown {
  return path.split('.').reduce((group, name) => Object(group)[name], settings)
}

/** Copies only the groups that change. */
export function withSettings<Settings>(
  settings: Settings,
  values: Iterable<readonly [path: string, value: unknown]>,
): Settings {
  const replaced = (
    group: unknown,
    [name, ...below]: readonly string[],
    value: unknown,
  ): unknown =>
    name === undefined
      ? value
      : { ...Object(group), [name]: replaced(Object(group)[name], below, value) }
  let result: unknown = settings
  for (const [path, value] of values) result = replaced(result, path.split('.'), value)
  return result as Settings
}
