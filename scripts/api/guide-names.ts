// The names that the samples of the manual import, with which the API pages begin.

const guide = /^(?:README\.md|docs\/|spec\/)/
const imports = /\bimport (?:type )?\{([^}]*)\} from ['"](myelin[\w/-]*)['"]/g

/** `pages` has the text of each page by its path. Returns the names by entry point, the most used first. */
export function guideNames(pages: ReadonlyMap<string, string>): Map<string, string[]> {
  const uses = [...pages]
    .filter(([path]) => guide.test(path))
    .flatMap(([, text]) => [...text.matchAll(imports)])
    .flatMap(([, list = '', entry = '']) =>
      Array.from(list.matchAll(/(?:^|,)\s*(?:type )?(\w+)/g), ([, name = '']) => ({ entry, name })),
    )
  const names = new Map<string, string[]>()
  for (const [entry, own] of Map.groupBy(uses, (use) => use.entry)) {
    const byName = [...Map.groupBy(own, ({ name }) => name)]
    byName.sort(([, one], [, other]) => other.length - one.length)
    names.set(
      entry,
      byName.map(([name]) => name),
    )
  }
  return names
}
