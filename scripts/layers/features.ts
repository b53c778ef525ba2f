// Keeps features apart from each other and from the agent. Pure.

import { posix } from 'node:path'

const list = 'runtime/agent/src/features.ts'
const attachedList = 'runtime/node/src/attached-features.ts'
/** The daemon serves the method `nat`, and `explain` and `doctor` print it, so they import its types. */
const showsNat = /^(?:runtime\/daemon|apps\/cli)\//
const natTypes = /^import type .* from '@myelin\/nat'$/gm
const imports = /(?:\bfrom |\bimport\(\s*|^import )'([^']+)'/gm

/**
 * `sources` has the text of each source file by its path, and `entries` the entry points of each
 * package by its name, such as `./feature`. A package with that entry point is a feature.
 */
export function* featureFaults(
  sources: ReadonlyMap<string, string>,
  entries: ReadonlyMap<string, readonly string[]>,
): Generator<string> {
  const isFeature = (name: string) => entries.get(name)?.includes('./feature') === true
  for (const [path, source] of sources) {
    const own = path.slice(0, path.indexOf('/src/') + '/src/'.length)
    const isAgent = /^(?:runtime\/(?:agent|daemon|node)|apps\/cli)\//.test(own)
    // The index of node passes on some names of features, such as the types of an agent's members.
    const mayName =
      path === list ||
      path === attachedList ||
      (posix.basename(path) === 'index.ts' && !/^import /m.test(source))
    const code = showsNat.test(path) ? source.replace(natTypes, '') : source
    for (const [, named = ''] of code.replace(/^ *(?:\*|\/\/).*$/gm, '').matchAll(imports)) {
      if (named.startsWith('.') && !posix.join(posix.dirname(path), named).startsWith(own))
        yield `${path} imports ${named} from the inside of another package`
      const [, name, entry = ''] = /^@myelin\/([^/]+)(.*)/.exec(named) ?? []
      if (name === undefined) continue
      if (!entries.get(name)?.includes(`.${entry}`))
        yield `${path} imports ${named}, which is no entry point`
      if (isAgent && isFeature(name) && !mayName)
        yield `${path} imports the feature ${name}; only ${list} may, so let the feature declare it`
    }
  }
  for (const name of [...entries.keys()].filter(isFeature))
    if (!sources.get(list)?.includes(`'@myelin/${name}/feature'`))
      yield `${list} lacks the feature ${name}`
}
