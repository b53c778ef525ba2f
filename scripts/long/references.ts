// What the source of a test or tool refers to: the files that it imports, starts or reads, and the packages that it uses.
// This reads text and runs nothing. In doubt it finds too much, which costs only time. A file that finds others in a way
// that its text does not show names them in a line such as `// inputs: docs/**/*.md lab/sim`.

import { posix } from 'node:path'
import { importedBy } from '../layers/imports.ts'
import { featureNames, listsOfFeatures } from './feature-names.ts'

export interface References {
  readonly files: readonly string[]
  /** Those of the files that a line `// inputs: …` names. */
  readonly declared: readonly string[]
  /** Folders of optional packages. */
  readonly packages: readonly string[]
}

const comment = /^\s*(?:\/\/|\/\*\*|\* |\*\/|# ).*$| \/\/ [^'"`\n]*$/gm
/** A string that could be a path or a pattern of paths, and whether it is joined to the root of the repository. */
const pathLike = /((?:join|resolve)\(root, )?['"`]((?:[\w.@/*{},-]|\$\{[^}'"`]*\})+)(?=['"`])/g
const hasPaths = /\.(?:[cm]?[jt]s|py|sh|html)$/
const leadingVariable = /^\$\{[^}]*\}\//
const fixtures = /^@myelin\/fixtures\/(.+)/
/** A name of a file, or a pattern of pages, that may be joined to any folder. */
const joinable = /^(?!\.?\/)(?:[^*{]+\.\w+|.*\.md)$/
/** A name that more files have, such as main.ts, does not say which one is meant. */
const namesakesMax = 3

/** The manual, and the kept results of benchmarks, from which it takes its figures. The pages of a plugin are its code. */
export function isDocumentation(path: string): boolean {
  return /^(?!plugins\/).*\.md$|^(?:docs|site|lab\/bench\/results)\//.test(path)
}

/** The words of the lines `// inputs: …`. */
export function declaredInputs(source: string): readonly string[] {
  return source.match(/(?<=^\/\/ inputs: ).+/gm)?.flatMap((line) => line.split(' ')) ?? []
}

export class ReferenceFinder {
  readonly #paths: readonly string[]
  /** Each file alone, and each folder with all files below it. */
  readonly #below = new Map<string, string[]>()
  readonly #byName: ReadonlyMap<string, readonly string[]>
  readonly #found = new Map<string, readonly string[]>()

  constructor(paths: readonly string[]) {
    this.#paths = paths
    this.#byName = Map.groupBy(paths, (path) => posix.basename(path))
    for (const path of paths)
      for (const name of [path, ...foldersOf(path)])
        this.#below.getOrInsertComputed(name, () => []).push(path)
  }

  referencesOf(file: string, source: string): References {
    const code = source.replace(comment, '')
    const strings = hasPaths.test(file) ? [...code.matchAll(pathLike)] : []
    const named = strings.flatMap(([, root, text = '']) => pathsFor(text, file, root !== undefined))
    const folders = new Set([
      ...foldersOf(file),
      ...named.filter((path) => (this.#below.get(path)?.length ?? 0) > 1),
    ])
    const imports = new Set(importedBy(code))
    const joined = [...new Set(strings.map(([, , text = '']) => patternOf(text)))]
      .filter((name) => joinable.test(name) && !imports.has(name))
      .flatMap((name) => [
        ...folders.values().map((folder) => posix.join(folder, name)),
        ...this.#namesakes(name),
      ])
    const declared = this.#filesFor(declaredInputs(source))
    // A folder above the file is only where it looks from.
    const isAbove = (path: string): boolean => path === '.' || file.startsWith(`${path}/`)
    const files = [
      ...declared,
      ...this.#filesFor([...named, ...joined].filter((one) => !isAbove(one))),
    ]
    const hasAll = listsOfFeatures.test(code)
    const packages = [...featureNames].filter(([, names]) => hasAll || names.test(code))
    return { files: [...new Set(files)], declared, packages: packages.map(([folder]) => folder) }
  }

  #filesFor(patterns: readonly string[]): readonly string[] {
    return patterns.flatMap((one) => this.#found.getOrInsertComputed(one, () => this.#find(one)))
  }

  #namesakes(name: string): readonly string[] {
    const all = this.#byName.get(posix.basename(name))?.filter((path) => path.endsWith(`/${name}`))
    return all !== undefined && all.length <= namesakesMax ? all : []
  }

  #find(pattern: string): readonly string[] {
    const glob = /[*{]/.test(pattern) ? globOf(pattern) : undefined
    const folder = glob ? /^([^*{]*)\//.exec(pattern)?.[1] : pattern
    const below = folder === undefined ? this.#paths : (this.#below.get(folder) ?? [])
    const files = glob ? below.filter((path) => glob.test(path)) : below
    // Whoever names a folder of code does not mean its README.
    const isForDocumentation = isDocumentation(pattern) || isDocumentation(`${pattern}/`)
    return files.filter((file) => isForDocumentation || !isDocumentation(file))
  }
}

/** Where a string leads from the folder of its file, and from the root. */
function pathsFor(text: string, file: string, isFromRoot: boolean): readonly string[] {
  const fixture = fixtures.exec(text)?.[1]
  if (fixture !== undefined) return [`lab/fixtures/${fixture}.ts`]
  const path = patternOf(text)
  if (!/\w|^\.\./.test(path)) return []
  // A single word, such as 'site' or 'lab', is mostly the name of an agent.
  const mayBeFromRoot = isFromRoot || (text.includes('/') && !/^(?:\*|\.\.?\/)/.test(path))
  const folders = [posix.dirname(file), ...(mayBeFromRoot ? ['.'] : [])]
  return folders.map((folder) => posix.join(folder, path).replace(/\/$/, ''))
}

function patternOf(text: string): string {
  return text.replace(leadingVariable, '').replace(/\$\{[^}]*\}/g, '*')
}

/** From its own up to the root. */
function foldersOf(path: string): readonly string[] {
  const folder = posix.dirname(path)
  return folder === '.' ? [folder] : [folder, ...foldersOf(folder)]
}

/** `path.matchesGlob` compiles its pattern for each path, which would take seconds here. */
function globOf(pattern: string): RegExp {
  const source = pattern.replace(/\*\*\/|\*\*|\{[^{}]*\}|\W/g, (part) => {
    if (part.length > 2 && part.startsWith('{'))
      return `(?:${RegExp.escape(part.slice(1, -1)).replaceAll('\\x2c', '|')})`
    return { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*' }[part] ?? RegExp.escape(part)
  })
  return new RegExp(`^${source}(?:/|$)`)
}
